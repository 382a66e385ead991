package deliver

import (
	"slices"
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
	part                int   // suspect.part of all its deliveries
	attemptAt           int64 // the time that its first chain has read, unix ms; 0: none has
	opened              time.Time
	lastQueued          time.Time // when the newest delivery was queued
	owner               relay.Owner

	attempts []attempt       // that the request is for
	webhook  *sender.Webhook // the version that they have used
	request  render.Request  // of the first one
	size     int             // of the body
	memory   int             // for the body and its events, which may be larger than what plugins make of them
	counted  int             // how much of it is in Engine.batchBytes
}

// includes reports whether the newest delivery is part of the request.
func (b *batch) includes(dl *delivery) bool {
	return len(b.attempts) > 0 && b.attempts[len(b.attempts)-1].dl == dl
}

// add adds an attempt if it fits, and reports whether it did. The first one always fits.
func (b *batch) add(a attempt, webhook *sender.Webhook) bool {
	chain := a.dl.chain.ChainResult
	r := webhook.Request(a.dl.payload, chain)
	isItem := render.InBatch(webhook.Webhook, chain)

	switch {
	case len(b.attempts) == 0:
		b.request = r
		b.webhook = webhook
		if !isItem {
			b.maxEvents = 1
		}
	case !isItem, webhook.Version != b.webhook.Version, b.size+len(r.Body)+1 > b.maxBytes, !r.Matches(&b.request):
		return false
	}

	if b.attemptAt == 0 && chain != nil && chain.UsesAttemptAt {
		b.attemptAt = a.dl.chain.AttemptAt
	}
	b.attempts = append(b.attempts, a)
	b.size += len(r.Body) + 1
	b.memory += len(r.Body) + len(a.dl.payload)
	return true
}

// timeOfBatch returns the attempt time that earlier chains of the delivery's batch have read, or 0. With different
// times in a header or path, the events could not share a request.
func (dl *delivery) timeOfBatch() int64 {
	if dl.batch == nil || dl.refreshed {
		return 0
	}
	return dl.batch.attemptAt
}

// deliverBatch is deliver for the newest delivery of a batch. It runs the plugins of one delivery after the other, and
// sends the batch when no more can join it.
func (w *worker) deliverBatch(dl *delivery) *delivery {
	l, b := dl.lane, dl.batch
	for {
		o, ready := w.prepare(dl)
		if o == nil {
			return nil
		}

		a := attempt{dl, o}
		next, step := l.continueBatch(dl, w.offer(a, ready))
		if step == batchGrows {
			dl = next
			continue
		}

		if step == batchLeavesOver {
			a.postpone()
			w.report(o, dl)
			next = l.sealAfterReport(dl)
		}
		w.sendBatch(l, b)
		return next
	}
}

// batchStep is what follows after a delivery was offered to its batch.
type batchStep uint8

const (
	batchGrows      batchStep = iota // another delivery joins it
	batchIsSealed                    // it can be sent
	batchLeavesOver                  // the delivery doesn't fit in the batch, and can't return to the queue
)

// continueBatch returns the next delivery of a batch that grows, or the result of sealBatch.
func (l *lane) continueBatch(dl *delivery, fits bool) (*delivery, batchStep) {
	l.d.engine.mu.Lock()
	defer l.d.engine.mu.Unlock()

	if fits {
		if next := l.nextInBatch(dl); next != nil {
			return next, batchGrows
		}
	} else if !l.putBack(dl) {
		return nil, batchLeavesOver
	}
	return l.sealBatch(dl), batchIsSealed
}

func (l *lane) sealAfterReport(dl *delivery) *delivery {
	l.d.engine.mu.Lock()
	defer l.d.engine.mu.Unlock()
	return l.sealBatch(dl)
}

// offer adds an attempt to its batch, or ends it if it needs no request. It returns false if the attempt doesn't fit.
// webhook is as returned by prepare.
func (w *worker) offer(a attempt, webhook *sender.Webhook) (fits bool) {
	switch chain := a.dl.chain.ChainResult; {
	case webhook == nil:
	case !a.dl.chainAllowsRequest():
		w.complete(webhook, a)
	default:
		if chain == &w.chainResult { // the next chain needs other memory
			a.dl.chain.ChainResult, w.chainResult = new(w.chainResult), relay.ChainResult{}
		}
		return a.dl.batch.add(a, webhook)
	}
	w.report(a.o, a.dl)
	return true
}

// sendBatch makes the request of a batch and records the outcomes.
func (w *worker) sendBatch(l *lane, b *batch) {
	// The first deliveries may have waited long for the plugins of the others.
	current := w.engine.opt.Registry.Webhook(l.webhook)
	outdated := current != nil && b.webhook != nil && current.Version != b.webhook.Version ||
		l.endpoint.limits.SlotExpired()
	send := slices.DeleteFunc(slices.Clone(b.attempts), func(a attempt) bool {
		if outdated {
			a.postpone()
		}
		return w.prevented(a, current, true) || outdated
	})
	if len(send) > 0 {
		w.complete(b.webhook, send...)
	} else {
		l.endpoint.limits.ReturnPermit(b.opened)
	}
	for _, a := range b.attempts {
		w.report(a.o, a.dl)
	}
}

// join turns the message of the first attempt into that of all of them.
func join(m *sender.Message, webhook *sender.Webhook, attempts []attempt, now time.Time) {
	members := make([]relay.BatchMember, len(attempts))
	bodies := make([][]byte, len(attempts))
	for i, a := range attempts {
		members[i] = relay.BatchMember{ID: a.dl.id, OrderingKey: a.dl.orderingKey, AcceptedAt: a.dl.acceptedAt}
		bodies[i] = webhook.Request(a.dl.payload, a.dl.chain.ChainResult).Body
		m.Attempt = max(m.Attempt, a.o.Attempt)
	}

	sent := relay.NewSentBatch(webhook.Webhook, members...)
	for _, a := range attempts {
		a.o.Batch = sent
	}

	m.Body = render.Batch(webhook.Batch, bodies...)
	m.BatchSize = sent.Size
	m.EventID, m.EventType, m.OrderingKey = sent.ID, relay.BatchEventType, ""
	if sent.Shared() {
		m.Trace, m.Time = nil, now // the first chain may have run long ago
	}
	m.Path = relay.JoinPath(m.Path, render.BatchPath(render.BatchOf(webhook.Webhook), sent.ID, m.Time))
}
