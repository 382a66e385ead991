package api

import (
	"strings"

	"github.com/omnisales/edgerelay/relay"
)

// maxExcerpt is the maximum length of a response's excerpt, in characters.
const maxExcerpt = 300

// responseExcerpt returns the start of an attempt's response body, or nil if it has no text.
func responseExcerpt(v *relay.AttemptDetails) *string {
	if v == nil {
		return nil
	}
	contentType := ""
	for _, h := range v.ResponseHeaders {
		if strings.EqualFold(h[0], "Content-Type") {
			contentType = h[1]
		}
	}
	text, ok := textOf(v.ResponseBody, contentType)
	if text = strings.TrimSpace(text); !ok || text == "" {
		return nil
	}
	return new(firstCharacters(text, maxExcerpt))
}
