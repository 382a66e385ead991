package webhooks

import (
	"cmp"
	"encoding/json"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/filter"
	"github.com/omnisales/edgerelay/relay/internal/deliver/render"
)

// readBatch reads the setting batch; null means no batches. A field that is left out gets its default. A
// customer can change only the limits, because with an envelope it could send any text with the tenant's credentials.
func (in *Input) readBatch(raw []byte) error {
	b := relay.DefaultBatch
	byCustomer := in.Principal.Customer != ""
	if was := in.Webhook.Batch; was != nil && byCustomer {
		b.Format = was.Format
		b.Body = was.Body
		b.Path = was.Path
		b.ItemSuccess = was.ItemSuccess
		b.ItemGiveUp = was.ItemGiveUp
	}

	if string(raw) == "null" {
		if b != relay.DefaultBatch {
			return relay.Invalid("batch", "can't be turned off here, because the sender has set it up for your receiver")
		}
		in.Webhook.Batch = nil
		return nil
	}

	in.Webhook.Batch = &b
	err := readParts(raw, "batch", &b, func(key string, raw []byte) error {
		if byCustomer && !strings.HasPrefix(key, "max_") {
			return relay.Invalid("batch."+key, "can't be set here; leave it out")
		}

		switch name := "batch." + key; {
		case key == "body" && (raw[0] == '{' || raw[0] == '['):
			return relay.Invalid(name, `must be a string; in YAML, put it in single quotes: '{"records":{items}}'`)
		case key == "item_success":
			return readRule(raw, name, &b.ItemSuccess, filter.CompileItemRule)
		case key == "item_give_up":
			return readRule(raw, name, &b.ItemGiveUp, filter.CompileItemRule)
		}
		return readPart(raw, "batch", key, &b)
	})
	if err != nil {
		return err
	}

	return cmp.Or(checkEnvelope(&b), checkBatchPath(&b))
}

// checkBatchPath returns an error if the path is not valid, or if two batches could get the same one.
func checkBatchPath(b *relay.Batch) error {
	const example = ", as in /{date}/{time}-{id}.ndjson"
	sample := render.BatchPath(b, "batch_0", time.Time{})
	clean, valid := relay.CleanPath(sample, false)

	switch {
	case b.Path == "":
	case strings.ContainsAny(sample, "{}"):
		return relay.Invalid("batch.path", "has an unknown placeholder; use only {date}, {time} and {id}"+example)
	case !strings.Contains(b.Path, relay.BatchID):
		return relay.Invalid("batch.path", "must contain {id}, or batches would overwrite each other; add it"+example)
	case !valid || clean != sample:
		return relay.Invalid("batch.path", `must start with "/" or "?", be percent-encoded, and have no "//" or ".."`)
	}
	return nil
}

// checkEnvelope returns an error if no receiver could read the bodies of a batch.
func checkEnvelope(b *relay.Batch) error {
	const example = `, as in {"records":{items}}`
	sample := render.Batch(b, []byte(`{"id":1}`))

	switch {
	case b.Body == "":
	case strings.Count(b.Body, relay.BatchItems) != 1:
		return relay.Invalid("batch.body", "must contain {items} exactly once"+example)
	case b.Format != relay.BatchLines && !json.Valid(sample):
		return relay.Invalid("batch.body", "must be JSON with {items} in place of an array"+example+
			"; for other text, set batch.format to lines")
	case render.BatchOverhead(b) >= b.MaxBytes:
		return relay.Invalid("batch.body", "leaves no room for events; shorten it, or raise batch.max_bytes")
	}
	return nil
}

// warnBatch warns about an envelope or a rule for items that is probably not what its author means.
func (in *Input) warnBatch() {
	b := in.Webhook.Batch
	if b == nil || in.Principal.Customer != "" {
		return
	}

	compact := strings.Join(strings.Fields(b.Body), "")
	if b.Format != relay.BatchLines && strings.Contains(compact, "["+relay.BatchItems+"]") {
		in.warn("nested_array", "batch.body",
			"batch.body sends an array in an array, because {items} has brackets of its own; remove those around it")
	}

	if rule, err := filter.CompileItemRule(b.ItemSuccess); err == nil && !rule.ReadsItem() {
		in.warn("same_for_all_items", "batch.item_success", "batch.item_success has the same result for all events "+
			"of a batch; use index or item, as in body[index].ok")
	}
}

// onlyLimits returns the setting batch as a customer sees it. b may be nil.
func onlyLimits(b *relay.Batch) *relay.Batch {
	if b == nil {
		return nil
	}
	return &relay.Batch{MaxEvents: b.MaxEvents, MaxBytes: b.MaxBytes, MaxWaitMs: b.MaxWaitMs}
}

// checkBatch returns an error if the webhook has batches but sends messages for people, which can't be joined.
func (in *Input) checkBatch() error {
	w := in.Webhook
	if w.Batch == nil || w.Format == "" {
		return nil
	}
	return relay.Invalid("batch", "can't be used with the format "+w.Format+"; turn batches off (batch: null), or set format to json")
}
