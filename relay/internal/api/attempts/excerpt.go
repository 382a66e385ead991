package attempts

import (
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/secrets"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// maxExcerpt is the maximum length of a response's excerpt, in characters.
const maxExcerpt = 300

// ResponseExcerpt returns the start of the response body of an attempt to a webhook, or nil if it has no text.
func ResponseExcerpt(r *web.Request, webhook uint32, v *relay.AttemptDetails) *string {
	if v == nil {
		return nil
	}
	secrets.MaskStored(r.Node.Keyring, r.Node.Registry.Webhook(webhook), v)
	contentType := ""
	for _, h := range v.ResponseHeaders {
		if strings.EqualFold(h[0], "Content-Type") {
			contentType = h[1]
		}
	}
	text, ok := web.TextOf(v.ResponseBody, contentType)
	if text = strings.TrimSpace(text); !ok || text == "" {
		return nil
	}
	return new(FirstCharacters(text, maxExcerpt))
}

// FailureExcerpt returns the start of the response to a failure's last attempt, or nil if it is not stored.
func FailureExcerpt(r *web.Request, reader state.Reader, f *relay.Failure) (*string, error) {
	if f.StatusCode == 0 || f.State != relay.Dead {
		return nil, nil // there was no response, or newer attempts may have another one
	}
	newest, err := partitionstate.LatestDetails(reader, f.Sequence)
	if err != nil || newest[f.Webhook] == 0 {
		return nil, err
	}
	details, err := DetailsAt(reader, newest[f.Webhook])
	return ResponseExcerpt(r, f.Webhook, details), err
}

// FirstCharacters returns at most limit characters of a text.
func FirstCharacters(text string, limit int) string {
	for i := range text {
		if limit--; limit < 0 {
			return text[:i]
		}
	}
	return text
}
