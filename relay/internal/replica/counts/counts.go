// Package counts keeps the figures that a replica of a partition derives from its log and state: pending and failed
// deliveries, streaks of errors, late deliveries and unsent events. The figures are only in memory.
package counts

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/share"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// Options configure Counts. All are required except Refusals and MaxPending.
type Options struct {
	Registry   *registry.Registry
	Now        func() time.Time
	Refusals   *share.Refusals
	MaxPending int // pending deliveries over all tenants; 0: no limit
	// LimitByDisk returns how many of MaxPending deliveries the free disk space allows now.
	LimitByDisk func(maxPending int) int
	// Fatal receives the error of a count in the background.
	Fatal func(error)
}

// Counts has the figures of one replica. Calls of Applied, Reset and Close must not overlap. One goroutine calls
// CountUnsent and FindLate. Any goroutine may read figures and reserve deliveries.
type Counts struct {
	opt Options

	deliveries deliveryCounter
	streaks    streakCounter
	oldest     oldestPending
	unsent     *unsentCounter
	ages       atomic.Pointer[map[uint32]backlogAge] // by webhook; FindLate replaces the map
	replayedAt atomic.Int64                          // when a delivery was last queued again, unix ms

	cancelRecount context.CancelFunc // nil: there was no count in the background
	recounting    sync.WaitGroup
	closed        bool
}

// New returns empty counts. Call Reset before the first entry is applied.
func New(opt Options) *Counts { return &Counts{opt: opt, unsent: newUnsentCounter()} }

// Applied adds the effects of a log entry.
func (c *Counts) Applied(r *partitionstate.Result) {
	for _, d := range r.Resent {
		c.oldest.searchFrom(d.Sequence)
		c.replayedAt.Store(r.Time)
	}

	c.unsent.applied(r)
	c.streaks.applied(r, c.opt.Registry)
	c.deliveries.applied(r, c.opt.Registry, c.opt.Now())
}

// WebhookChanged makes CountUnsent count the events of a webhook again, or with 0 those of all webhooks.
func (c *Counts) WebhookChanged(webhook uint32) { c.unsent.webhookChanged(webhook) }

// Of returns the numbers of deliveries of some webhooks, with the results of FindLate and CountUnsent.
func (c *Counts) Of(webhooks relay.WebhookSet) map[uint32]relay.DeliveryCounts {
	all := c.deliveries.byWebhook(webhooks)
	for webhook, age := range relay.Among(webhooks, c.backlogAges()) {
		if age.late && all[webhook].Pending > 0 {
			all[webhook] = all[webhook].Plus(relay.DeliveryCounts{LateSince: age.since})
		}
	}

	for webhook, n := range relay.Among(webhooks, c.unsent.byWebhook()) {
		all[webhook] = all[webhook].Plus(relay.DeliveryCounts{Unsent: n})
	}
	return all
}

// HasUnsent reports whether any event counts as unsent.
func (c *Counts) HasUnsent() bool { return len(c.unsent.byWebhook()) > 0 }

// Deliveries is Of with only the numbers of pending and failed deliveries.
func (c *Counts) Deliveries(webhooks relay.WebhookSet) map[uint32]relay.DeliveryCounts {
	return c.deliveries.byWebhook(webhooks)
}

// Pending returns the number of all pending deliveries.
func (c *Counts) Pending() int { return c.deliveries.total() }

// Streaks returns the streaks of those webhooks that have errors.
func (c *Counts) Streaks(webhooks relay.WebhookSet) map[uint32]concern.Streaks {
	return c.streaks.among(webhooks)
}
