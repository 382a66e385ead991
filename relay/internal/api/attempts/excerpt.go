package attempts

import (
	"context"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/secrets"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/query"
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

// LoadExcerpts returns the ResponseExcerpt for each of some attempts.
func LoadExcerpts(r *web.Request, keys []query.Key[DetailsKey]) ([]*string, error) {
	excerpts := make([]*string, len(keys))
	ctx := context.Background()
	err := responseLoader.Load(ctx, r.Node.Partitions, keys, func(i int, d StoredDetails) (bool, error) {
		details, err := d.Decode()
		excerpts[i] = ResponseExcerpt(r, keys[i].Key.Webhook, details)
		return true, err
	})
	return excerpts, err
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
