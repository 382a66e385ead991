package partition

import (
	"cmp"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

const (
	unsentInterval = time.Second
	lateInterval   = 5 * time.Second
	// ageInterval is how often the age of a backlog is read if nothing suggests that it has changed.
	ageInterval = time.Minute
	// surveyTime is how long all partitions together read in one round. The rest waits for the next round.
	surveyTime = 250 * time.Millisecond
)

// survey finds the unsent events and the late deliveries of the local replica, until the partition stops. So requests
// read nothing for these figures, and every replica has them when it becomes the leader.
func (p *Partition) survey() {
	stopWatching := p.opt.Registry.Watch(p.unsent.webhookChanged)
	defer stopWatching()

	unsent := time.NewTicker(unsentInterval)
	defer unsent.Stop()
	late := time.NewTicker(lateInterval)
	defer late.Stop()

	for failing := false; ; {
		var err error
		select {
		case <-p.stop:
			return
		case <-unsent.C:
			err = p.countUnsent(p.localReader(), p.surveyDeadline())
		case <-late.C:
			err = p.findLate(p.localReader())
		}

		if err != nil && !failing && !p.released.Load() {
			p.opt.Logger.Warn("failed to look for unsent events and late deliveries", "partition", p.ID, "error", err)
		}
		failing = err != nil
	}
}

func (p *Partition) surveyDeadline() time.Time {
	partitions := max(1, len(p.partitions.All()))
	return time.Now().Add(surveyTime / time.Duration(partitions))
}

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

// findLate updates the ages of the backlogs that have lasted for a round.
func (p *Partition) findLate(r state.Reader) error {
	now := p.opt.Clock.Now().UnixMilli()
	limit := now - relay.LateAfter.Milliseconds()
	before := p.backlogAges()
	counts := p.deliveries.byWebhook(relay.AllWebhooks)
	deadline := p.surveyDeadline()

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
				age.since = p.replayedAt.Load()
			}
		case age.outdated(n.Pending, limit) && time.Now().Before(deadline):
			oldest, err := partitionstate.SummarizePending(r, webhook)
			if err != nil {
				return err
			}

			since := min(now, max(age.since, cmp.Or(oldest.Since, now)))
			age = backlogAge{since: since, late: since < limit, pending: n.Pending, readAt: time.Now()}
		}
		ages[webhook] = age
	}

	p.ages.Store(&ages)
	return nil
}

func (p *Partition) backlogAges() map[uint32]backlogAge {
	if ages := p.ages.Load(); ages != nil {
		return *ages
	}
	return nil
}

// surveyedCounts returns the numbers of deliveries of some webhooks, with the results of survey.
func (p *Partition) surveyedCounts(webhooks relay.WebhookSet) map[uint32]relay.DeliveryCounts {
	all := p.deliveries.byWebhook(webhooks)
	for webhook, age := range relay.Among(webhooks, p.backlogAges()) {
		if age.late && all[webhook].Pending > 0 {
			all[webhook] = all[webhook].Plus(relay.DeliveryCounts{LateSince: age.since})
		}
	}

	for webhook, n := range relay.Among(webhooks, p.unsent.byWebhook()) {
		all[webhook] = all[webhook].Plus(relay.DeliveryCounts{Unsent: n})
	}
	return all
}
