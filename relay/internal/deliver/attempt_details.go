package deliver

import (
	"bytes"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/sender"
	"github.com/omnisales/edgerelay/relay/internal/ratelimit"
	"github.com/omnisales/edgerelay/relay/internal/share"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// keepDetails adds the captured details to the outcome, as far as the limits allow, and otherwise the start of the
// response. If the delivery uses another plugin revision than the event (reresolved), it keeps at least that revision,
// because only the details record it.
//
// The details never have the response to several events. It may quote any of them, and erasing one would not find it.
func (w *worker) keepDetails(o *relay.Outcome, dl *delivery, webhook *sender.Webhook, r *attemptResult) {
	e, size, shared := w.engine, 0, o.Batch.Shared()
	o.Proof.Response = r.toBatch
	switch {
	case shared && o.Error == "" && dl.chain.ChainResult == nil && !dl.reresolved:
		return
	case shared: // the log finds the failed attempts of an event by their details, however empty
		size = 64
	case r.sent:
		size = w.buffers.DetailsSize()
	}
	if dl.chain.ChainResult != nil {
		size += stepsSize(dl.chain.Steps)
	}

	routine := o.State == relay.Succeeded && (!dl.reresolved || dl.moved)
	kept := e.takeDetails(dl, size, routine)
	if !kept && !dl.reresolved {
		o.OmitItemResult()
	}

	if !shared && r.Answered() && (!kept || !r.sent) {
		o.Proof.Response = w.responseStart(dl, webhook)
	}

	// An erasure finds attempts by their details, so an error that may quote the event needs some.
	if kept || dl.reresolved || o.MayQuoteEvent() {
		details := w.details(dl, webhook, r, kept && !shared)
		if !kept {
			details.Plugins = withoutLogs(details.Plugins)
		}
		o.Details = encodeDetails(details)
	}
}

// responseStart returns the start of the last response, or nil if it had no body.
func (w *worker) responseStart(dl *delivery, webhook *sender.Webhook) *relay.ResponseStart {
	return w.buffers.ResponseStart(webhook, func() destination.Masker { return w.engine.maskerOf(dl, webhook) })
}

// responseToBatch is responseStart for a request with several events. It returns nil for other requests.
func (w *worker) responseToBatch(webhook *sender.Webhook, attempts []attempt, r *attemptResult) *relay.ResponseStart {
	if len(attempts) == 1 || !r.Answered() {
		return nil
	}

	// The events may have run different revisions of the plugins, with different secrets in their configs.
	start := w.buffers.ResponseStart(webhook, func() destination.Masker {
		masker := w.engine.maskerOf(attempts[0].dl, webhook)
		for i, a := range attempts[1:] {
			if a.dl.revision != attempts[i].dl.revision {
				masker = masker.With(w.engine.earlierSecrets(a.dl, webhook)...)
			}
		}
		return masker
	})
	if start == nil {
		return nil
	}

	shared := &relay.ResponseStart{Body: start.Body, Truncated: start.Truncated, Batch: make([]uint64, len(attempts))}
	for i, a := range attempts {
		shared.Batch[i] = a.dl.sequence
	}
	return shared
}

// detailBytesPerMinute is how many bytes of details a node stores per minute, unless Options.DetailBytesPerSecond needs
// more.
const detailBytesPerMinute = 256 << 20

// detailsWindow counts the details that were kept in the current minute. Guarded by Engine.mu.
type detailsWindow struct {
	minute time.Time
	bytes  share.Pool
}

// takeDetails counts details, and reports whether they fit into the share of their owner. Those of a routine success
// must also fit into the webhook's budget, and leave half of the share to failures.
func (e *Engine) takeDetails(dl *delivery, size int, routine bool) bool {
	now, owner, perSecond := e.opt.Now(), dl.slot.owner, e.opt.DetailBytesPerSecond
	limit := share.Limit{Total: max(detailBytesPerMinute, 8*60*perSecond), Rule: share.Half}
	if routine && !dl.lane.detailsBudget.take(size, perSecond, now) {
		return false
	}

	e.mu.Lock()
	defer e.mu.Unlock()
	if minute := now.Truncate(time.Minute); !minute.Equal(e.details.minute) {
		e.details = detailsWindow{minute: minute}
	}
	used := e.details.bytes.Usage(owner)
	if s := limit.Share(owner, used); routine && s.Used+size > s.Free-size {
		return false
	}
	if who, exceeds := limit.Exceeds(owner, used, size); exceeds {
		e.opt.Refusals.Note(who, relay.ResourceDetails)
		return false
	}
	e.details.bytes.Add(owner, size)
	return true
}

// details returns the details of an attempt, with or without those of its response.
func (w *worker) details(dl *delivery, webhook *sender.Webhook, r *attemptResult, response bool) *relay.AttemptDetails {
	v, masker := &relay.AttemptDetails{}, w.engine.maskerOf(dl, webhook)
	if r.sent && response {
		v = w.buffers.Details(masker)
	}
	if v.ContentType = r.contentType; r.method != "POST" {
		v.Method = r.method
	}
	if dl.chain.ChainResult != nil {
		v.Plugins, v.Revision = masker.Steps(dl.chain.Steps), dl.revision
	}
	v.Masked = true
	return v
}

// maskerOf returns the Masker of a delivery, whose plugins may have configs that the webhook no longer has.
func (e *Engine) maskerOf(dl *delivery, w *sender.Webhook) destination.Masker {
	if dl.chain.ChainResult == nil {
		return w.Masker
	}
	return w.Masker.With(e.earlierSecrets(dl, w)...)
}

// earlierSecrets returns the values of the configs that a delivery's plugins have and the webhook no longer has.
func (e *Engine) earlierSecrets(dl *delivery, w *sender.Webhook) (earlier []string) {
	for _, p := range e.opt.Registry.Chain(w.Ordinal, dl.revision) {
		if !slices.ContainsFunc(w.Plugins, func(u relay.ChainEntry) bool { return bytes.Equal(u.Config, p.Use.Config) }) {
			earlier = append(earlier, destination.ConfigValues(p.Use.Config)...)
		}
	}
	return earlier
}

func withoutLogs(steps []relay.PluginStep) []relay.PluginStep {
	steps = slices.Clone(steps)
	for i := range steps {
		steps[i].Logs = nil
	}
	return steps
}

// stepsSize estimates the size of the steps in the attempt's details, in bytes.
func stepsSize(steps []relay.PluginStep) (size int) {
	for i := range steps {
		size += 128 + len(steps[i].Reason)
		for _, l := range steps[i].Logs {
			size += 32 + len(l.Message)
		}
	}
	return size
}

func encodeDetails(v *relay.AttemptDetails) []byte {
	b, _ := json.Marshal(v) // cannot fail: it has only strings and numbers
	return b
}

// detailsBudget limits the bytes of details per second. It saves up the bytes of one second.
type detailsBudget struct {
	mu     sync.Mutex
	bucket ratelimit.Bucket
}

// take counts details if they fit into the budget, and reports whether they did.
func (b *detailsBudget) take(size, perSecond int, now time.Time) bool {
	if perSecond <= 0 {
		return false
	}
	cost := ratelimit.Cost(size, float64(perSecond))

	b.mu.Lock()
	defer b.mu.Unlock()
	return b.bucket.Take(cost, time.Second, now) == 0
}
