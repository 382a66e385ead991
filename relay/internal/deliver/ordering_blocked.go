package deliver

import (
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/health"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// noteFailed records that the active delivery of a queue waits for a retry. at is when it first failed, or an
// earlier time if that was before this leader term (unix ms).
func (q *orderQueue) noteFailed(at int64) {
	if q.failed != q.head {
		q.failed, q.failedAt = q.head, time.UnixMilli(at)
	}
}

// failingHead is the active delivery of an ordering key that has been failing for a while.
type failingHead struct {
	partition     partitionstate.Leader
	webhook       uint32
	key, sequence uint64
	since         time.Time
	holdsUp       bool // deliveries wait behind it in memory
}

// blockedKeys returns for each webhook the ordering key that has been blocked longest in the partitions that this node
// leads. A key is blocked if deliveries wait behind one that has been failing for health.FailingFor.
func (e *Engine) blockedKeys(webhooks relay.WebhookSet) map[uint32][]relay.Obstacle {
	heads, all := e.failingHeads(webhooks), map[uint32][]relay.Obstacle{}
	slices.SortFunc(heads, func(a, b failingHead) int { return a.since.Compare(b.since) })
	for _, h := range heads {
		if _, found := all[h.webhook]; found {
			continue
		}
		event, err := h.blockingEvent()
		if err != nil {
			e.opt.Logger.Debug("failed to read which event blocks an ordering key", "error", err)
		} else if event != nil {
			all[h.webhook] = []relay.Obstacle{{
				Wait: relay.WaitKeyBlocked, OrderingKey: event.OrderingKey, EventID: event.ID, Since: h.since.UnixMilli(),
			}}
		}
	}
	return all
}

func (e *Engine) failingHeads(webhooks relay.WebhookSet) (all []failingHead) {
	e.mu.Lock()
	defer e.mu.Unlock()
	before := e.opt.Now().Add(-health.FailingFor)
	for d := range e.leading {
		for _, l := range relay.Among(webhooks, d.lanes) {
			if l.ordering == nil {
				continue
			}
			for _, q := range l.ordering.byKey {
				if q.headHasFailed() && q.failedAt.Before(before) && (q.hasRows || q.waiting.Len() > 0) {
					holdsUp := q.waiting.Len() > 0
					all = append(all, failingHead{d.partition, l.webhook, q.key, q.head, q.failedAt, holdsUp})
				}
			}
		}
	}
	return all
}

// blockingEvent returns the event of the delivery, or nil if no other delivery waits behind it.
func (h *failingHead) blockingEvent() (*relay.Event, error) {
	if !h.holdsUp {
		if rows, err := partitionstate.ReadOrderingGroup(h.partition.Reader(), h.webhook, h.key, 2); len(rows) < 2 {
			return nil, err
		}
	}
	return partitionstate.LoadHeader(h.partition.Reader(), h.sequence)
}
