package destination

import (
	"errors"
	"mime"
	"unicode/utf8"

	"github.com/omnisales/edgerelay/relay"
)

// CheckResult returns an error if a webhook's kind of receiver can't take the result of its plugins. It reads only the
// webhook's URL and batch.
func CheckResult(w *relay.Webhook, chain *relay.ChainResult) error {
	if w.Batch != nil && w.Batch.Path != "" && !w.Batch.Takes(chain) { // all such requests would have the same path
		return errors.New("with batch.path, a raw body must not be empty, and batch.format must be lines")
	}
	if w.Batch != nil && chain.Method == relay.MethodGet {
		return errors.New("a plugin set the method GET, which sends no body; turn batches off")
	}

	kind := KindOf(w.URL)
	needsRequest := chain.Path != "" || chain.Method != "" && !kind.IsTombstone(chain.Method)
	if needsRequest && !kind.Requests {
		return errors.New("a plugin set a method or a path, but " + kind.URLName() + " has neither; remove that call")
	}
	if kind.Format != Mail.Format || chain.ContentType == "" {
		return nil
	}

	mediaType, _, _ := mime.ParseMediaType(chain.ContentType)
	if mediaType != "text/plain" || !utf8.Valid(chain.Body) {
		return errors.New("a raw body for " + kind.URLName() + " must be text/plain in UTF-8")
	}
	return nil
}
