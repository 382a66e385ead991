package api

import (
	"strings"

	"github.com/omnisales/edgerelay/relay"
)

// maxExcerpt is the maximum length of a response's excerpt, in characters.
const maxExcerpt = 300

// responseExcerpt returns the start of the response body of an attempt to a webhook, or nil if it has no text.
func (r *request) responseExcerpt(webhook uint32, v *relay.AttemptDetails) *string {
	if v == nil {
		return nil
	}
	maskStored(r.opt.Keyring, r.opt.Registry.Webhook(webhook), v)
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
