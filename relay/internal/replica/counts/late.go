package counts

import (
	"cmp"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// ageInterval is how often the age of a backlog is read if nothing suggests that it has changed.
const ageInterval = time.Minute

// backlogAge is what the last reading found out about a webhook's pending deliveries.
type backlogAge struct {
	// None has waited since before this time (unix ms). So if an older event turns up later, it was replayed.
	since   int64
	late    bool
	pending int
	readAt  time.Time
}

// outdated reports whether a backlog must be read again. Deliveries from before limit are late.
func (a backlogAge) outdated(pending int, limit int64) bool {
	mayHaveBecomeLate := !a.late && a.since < limit
	mayHaveCaughtUp := a.late && pending != a.pending
	return mayHaveBecomeLate || mayHaveCaughtUp || time.Since(a.readAt) >= ageInterval
}

// FindLate updates the ages of the backlogs that have lasted for a round. It reads until the deadline.
func (c *Counts) FindLate(r state.Reader, deadline time.Time) error {
	now := c.opt.Now().UnixMilli()
	limit := now - concern.LateAfter.Milliseconds()
	before := c.backlogAges()
	counts := c.deliveries.byWebhook(relay.AllWebhooks)

	ages := map[uint32]backlogAge{}
	for webhook, n := range counts { // in random order, so each gets its turn
		if n.Pending == 0 {
			continue
		}

		age, lasts := before[webhook]
		switch {
		case !lasts:
			age.readAt = time.Now()
			if before != nil { // the backlog has begun since the last round
				age.since = c.replayedAt.Load()
			}
		case age.outdated(n.Pending, limit) && time.Now().Before(deadline):
			oldest, err := partitionstate.SummarizePending(r, webhook)
			if err != nil {
				return err
			}

			due := oldest.DueSince(c.opt.Registry.Webhook(webhook), now)
			since := min(now, max(age.since, cmp.Or(due, now)))
			age = backlogAge{since: since, late: since < limit, pending: n.Pending, readAt: time.Now()}
		}
		ages[webhook] = age
	}

	c.ages.Store(&ages)
	return nil
}

func (c *Counts) backlogAges() map[uint32]backlogAge {
	if ages := c.ages.Load(); ages != nil {
		return *ages
	}
	return nil
}
