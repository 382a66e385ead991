package deliver

import (
	"slices"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/render"
	"github.com/omnisales/edgerelay/relay/internal/deliver/sender"
)

// batch is one request for several deliveries of a lane. It takes one slot of each limit. Its newest delivery holds
// these slots, so that the batch can wait for a plugin chain as a single delivery does. Only the worker that has this
// delivery uses the batch.
type batch struct {
	maxEvents, maxBytes int
	opened              time.Time
	lastQueued          time.Time // when the newest delivery was queued

	attempts []attempt       // that the request is for
	webhook  *sender.Webhook // the newest version that one of them has used
	request  render.Request  // of the first one
	size     int             // of the body
	counted  int             // in Engine.batchBytes
	ranChain bool
}

// includes reports whether the newest delivery is part of the request.
func (b *batch) includes(dl *delivery) bool {
	return len(b.attempts) > 0 && b.attempts[len(b.attempts)-1].dl == dl
}

// add adds an attempt if it fits, and reports whether it did. The first one always fits.
func (b *batch) add(a attempt, webhook *sender.Webhook) bool {
	chain := a.dl.chain.ChainResult
	r, inArray := webhook.Request(a.dl.payload, chain), render.InArray(webhook.Webhook, chain)
	switch {
	case len(b.attempts) == 0:
		if b.request = r; !inArray {
			b.maxEvents = 1
		}
	case !inArray || b.size+len(r.Body)+1 > b.maxBytes || !r.Matches(&b.request):
		return false
	}
	b.attempts, b.webhook, b.size = append(b.attempts, a), webhook, b.size+len(r.Body)+1
	return true
}

// deliverBatch is deliver for the newest delivery of a batch. It runs the plugins of one delivery after the other, and
// sends the batch when no more can join it.
func (w *worker) deliverBatch(dl *delivery) *delivery {
	e, l, b := w.engine, dl.lane, dl.batch
	for {
		o, ready := w.prepare(dl)
		if o == nil {
			return nil
		}
		a := attempt{dl, o}
		fits := w.offer(a, ready)
		e.mu.Lock()
		if fits {
			if next := l.nextInBatch(dl); next != nil {
				e.mu.Unlock()
				dl = next
				continue
			}
		} else if !l.putBack(dl) {
			e.mu.Unlock()
			a.postpone()
			w.report(o, dl)
			e.mu.Lock()
		}
		dl = l.sealBatch(dl)
		e.mu.Unlock()
		w.sendBatch(b)
		return dl
	}
}

// offer adds an attempt to its batch, or ends it if it needs no request. It returns false if the attempt doesn't fit.
// webhook is as returned by prepare.
func (w *worker) offer(a attempt, webhook *sender.Webhook) (fits bool) {
	b, chain := a.dl.batch, a.dl.chain.ChainResult
	switch b.ranChain = b.ranChain || chain != nil; {
	case webhook == nil:
	case chain != nil && chain.Verdict != relay.ChainDeliver:
		w.complete(webhook, a)
	default:
		if chain == &w.chainResult { // the next chain needs other memory
			a.dl.chain.ChainResult, w.chainResult = new(w.chainResult), relay.ChainResult{}
		}
		return b.add(a, webhook)
	}
	w.report(a.o, a.dl)
	return true
}

// sendBatch makes the request of a batch and records the outcomes.
func (w *worker) sendBatch(b *batch) {
	send := b.attempts
	if b.ranChain && len(send) > 0 { // the first ones have waited for the plugins of the others
		l := send[0].dl.lane
		current, slotExpired := w.engine.opt.Registry.Webhook(l.webhook), l.endpoint.limits.SlotExpired()
		send = slices.DeleteFunc(slices.Clone(send), func(a attempt) bool {
			if slotExpired {
				a.postpone()
			}
			return w.prevented(a, current, true) || slotExpired
		})
	}
	if len(send) > 0 {
		w.complete(b.webhook, send...)
	}
	for _, a := range b.attempts {
		w.report(a.o, a.dl)
	}
}

// join turns the message of the first attempt into that of all of them.
func join(m *sender.Message, webhook *sender.Webhook, attempts []attempt) {
	ids, bodies := make([]string, len(attempts)), make([][]byte, len(attempts))
	for i, a := range attempts {
		ids[i], bodies[i] = a.dl.id, webhook.Request(a.dl.payload, a.dl.chain.ChainResult).Body
		m.Attempt = max(m.Attempt, a.o.Attempt)
	}
	sent := relay.NewSentBatch(webhook.Webhook, ids...)
	for i, a := range attempts {
		a.o.Batch, a.o.LaterInBatch = sent, i > 0
	}
	m.Body, m.BatchSize = render.Array(bodies...), sent.Size
	m.EventID, m.EventType, m.OrderingKey = sent.ID, relay.BatchEventType, ""
	if sent.Shared() {
		m.Trace = nil
	}
}

// mayBlameOneEvent reports whether a batch may have failed because of one of its events, so that a delivery must be
// tried alone. That is assumed for an error such as 500 only if the delivery has used up its attempts.
func mayBlameOneEvent(r *attemptResult, usedUp bool) bool {
	const notAboutEvents = relay.ClassUnavailable | relay.ClassOverloaded | relay.ClassGone
	return r.Class.Has(relay.ClassFinal) ||
		r.StatusCode != 0 && r.Class&notAboutEvents == 0 && (usedUp || r.Class.Has(relay.ClassRejected))
}

// retryAlone retries a delivery at once, in a request of its own. The failed batch does not use up an attempt.
func (w *worker) retryAlone(o *relay.Outcome, dl *delivery, r *attemptResult) {
	code, _, _ := strings.Cut(o.Error, ": ")
	if o.Error = code + ": the batch failed, so this event is sent alone next"; o.StatusCode == 413 {
		o.Error += "; lower batch.max_bytes, or raise the receiver's limit"
	}
	o.State, o.Probe, o.NextAt = relay.Retrying, true, dl.lane.d.clock.now().Add(r.pause).UnixMilli()
	w.engine.stats.retried.Add(1)
	w.engine.mu.Lock()
	defer w.engine.mu.Unlock()
	b := &dl.lane.batching
	if b.alone == nil {
		b.alone = map[uint64]bool{}
	}
	b.alone[dl.sequence] = true
}
