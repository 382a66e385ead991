package webhooks

import (
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/destination"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
)

// readBatch reads the limits of batches; null means no batches. A limit that is left out gets its default.
func readBatch(raw []byte) (*relay.Batch, error) {
	if string(raw) == "null" {
		return nil, nil
	}
	b := relay.DefaultBatch
	return &b, decode.Members(raw, "batch", func(key string, raw []byte) error {
		switch name := "batch." + key; key {
		case "max_events":
			return decode.Int(raw, name, &b.MaxEvents, 1, 1000)
		case "max_bytes":
			return decode.Int(raw, name, &b.MaxBytes, 1<<10, 1<<20)
		case "max_wait_ms":
			return decode.Int(raw, name, &b.MaxWaitMs, 0, 30_000)
		default:
			return decode.UnknownField(name, "batch.max_events", "batch.max_bytes", "batch.max_wait_ms")
		}
	})
}

// checkBatch returns an error if the webhook has batches but sends messages for people, which can't be joined.
func (in *Input) checkBatch() error {
	w := in.Webhook
	if w.Batch == nil || w.Format == "" {
		return nil
	}
	if _, mails := destination.MailAddress(w.URL); mails {
		return relay.Invalid("batch", "can't be used with a mailto: URL; turn batches off (batch: null), or use an HTTP URL")
	}
	return relay.Invalid("batch", "can't be used with the format "+w.Format+"; turn batches off (batch: null), or set format to json")
}
