package partition

import (
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

const (
	unsentInterval = time.Second
	lateInterval   = 5 * time.Second
	// surveyTime is how long one round reads. The rest waits for the next round.
	surveyTime = 100 * time.Millisecond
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
			err = p.countUnsent(p.localReader(), time.Now().Add(surveyTime))
		case <-late.C:
			err = p.findLate(p.localReader(), time.Now().Add(surveyTime))
		}

		if err != nil && !failing && !p.released.Load() {
			p.opt.Logger.Warn("failed to look for unsent events and late deliveries", "partition", p.ID, "error", err)
		}
		failing = err != nil
	}
}

// backlogAge is what the last reading found out about a webhook's oldest pending delivery.
type backlogAge struct {
	since int64 // when its event was accepted, unix ms; 0: not read yet
	late  bool
}

// findLate reads the age of the backlogs that may be late. A backlog is read when it has lasted for one round, and
// then not before it can have become late.
func (p *Partition) findLate(r state.Reader, deadline time.Time) error {
	limit := p.opt.Clock.Now().Add(-relay.LateAfter).UnixMilli()
	before := p.backlogAges()

	ages := map[uint32]backlogAge{}
	for webhook, n := range p.deliveries.byWebhook(relay.AllWebhooks) { // in random order, so each gets its turn
		if n.Pending == 0 {
			continue
		}

		age, lasts := before[webhook]
		if lasts && age.since < limit && time.Now().Before(deadline) {
			oldest, err := partitionstate.SummarizePending(r, webhook)
			if err != nil {
				return err
			}
			age = backlogAge{since: oldest.Since, late: oldest.Since != 0 && oldest.Since < limit}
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
