package webhooks

import (
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/destination"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
)

// readBatch reads the limits of batches; null means no batches. A limit that is left out gets its default.
func (in *Input) readBatch(raw []byte) error {
	if string(raw) == "null" {
		in.Webhook.Batch = nil
		return nil
	}

	b := relay.DefaultBatch
	in.Webhook.Batch = &b
	return decode.Members(raw, "batch", func(key string, raw []byte) error {
		switch name := "batch." + key; key {
		case "max_events":
			return readInt(raw, name, &b.MaxEvents)
		case "max_bytes":
			return readInt(raw, name, &b.MaxBytes)
		case "max_wait_ms":
			return readInt(raw, name, &b.MaxWaitMs)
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
