package partition

import (
	"maps"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
)

// These queries read what each replica counts in memory. Their callers show a figure beside other data, so they leave
// out partitions that can't be read.

// countsWait is shorter than query.FullWait, so that webhooks can be managed quickly while a partition has no leader.
const countsWait = peer.LeaderWait / 2

var countsQuery = query.Define("counts",
	func(s query.Source, set relay.WebhookSet) (map[uint32]relay.DeliveryCounts, error) {
		return Of(s).Counts.Of(set), nil
	})

// DeliveryCounts counts the unfinished and the failed deliveries of some webhooks. It has no webhook without any.
func (e *Events) DeliveryCounts(webhooks relay.WebhookSet) map[uint32]relay.DeliveryCounts {
	results, _ := countsQuery.In(e.ctx, e, webhooks, query.Scope{Wait: countsWait})

	all := map[uint32]relay.DeliveryCounts{}
	for part := range results.Values {
		for webhook, n := range part {
			all[webhook] = all[webhook].Plus(n)
		}
	}
	return all
}

var failedAtQuery = query.Define("counts.failed_at", func(s query.Source, _ struct{}) (map[uint32]int64, error) {
	return Of(s).Counts.LastFailures(relay.AllWebhooks), nil
})

// LastFailures returns when a delivery of each webhook last failed, in unix ms, for webhooks of all tenants. Failed
// system events don't count.
func (e *Events) LastFailures() map[uint32]int64 {
	results, _ := failedAtQuery.In(e.ctx, e, struct{}{}, query.Scope{})

	all := map[uint32]int64{}
	for part := range results.Values {
		for webhook, at := range part {
			all[webhook] = max(all[webhook], at)
		}
	}
	return all
}

// streaksPart has the fields of concern.Streaks in one partition, by webhook.
type streaksPart struct {
	Attempts, Filter map[uint32]concern.Streak
	Leaderless       []uint32
}

var streaksQuery = query.Define("counts.streaks", func(s query.Source, set relay.WebhookSet) (streaksPart, error) {
	p := Of(s)

	part := streaksPart{Attempts: map[uint32]concern.Streak{}, Filter: map[uint32]concern.Streak{}}
	for webhook, own := range p.Counts.Streaks(set) {
		part.Attempts[webhook] = own.Attempts
		part.Filter[webhook] = own.Filter
	}

	if _, ok := p.Leader(); !ok {
		for webhook, n := range p.Counts.Deliveries(set) {
			if n.Pending > 0 {
				part.Leaderless = append(part.Leaderless, webhook)
			}
		}
	}
	return part, nil
})

var succeededAtQuery = query.Define("counts.succeeded_at",
	func(s query.Source, webhooks []uint32) (map[uint32]int64, error) {
		p := Of(s)

		all := map[uint32]int64{}
		for _, webhook := range webhooks {
			all[webhook] = p.Counts.SucceededAt(s, webhook)
		}
		return all, nil
	})

// Streaks returns what has gone wrong for some webhooks since their last success in any partition. Healthy webhooks
// cost nothing, unless they are in also.
func (e *Events) Streaks(webhooks relay.WebhookSet, also []uint32) map[uint32]concern.Streaks {
	streaks, _ := streaksQuery.In(e.ctx, e, webhooks, query.Scope{})

	all := map[uint32]concern.Streaks{}
	for _, webhook := range also {
		all[webhook] = concern.Streaks{}
	}
	for part := range streaks.Values {
		for webhook := range part.Attempts {
			all[webhook] = concern.Streaks{Leaderless: all[webhook].Leaderless}
		}
		for _, webhook := range part.Leaderless {
			all[webhook] = concern.Streaks{Leaderless: true}
		}
	}
	if len(all) == 0 {
		return all
	}

	successes, _ := succeededAtQuery.In(e.ctx, e, slices.Collect(maps.Keys(all)), query.Scope{})
	succeededIn := map[int]map[uint32]int64{}
	for _, part := range successes.Parts {
		succeededIn[part.Partition] = part.Value
	}

	for webhook, s := range all {
		for part := range successes.Values {
			s.SucceededAt = max(s.SucceededAt, part[webhook])
		}
		for _, part := range streaks.Parts {
			attempts := part.Value.Attempts[webhook]
			filter := part.Value.Filter[webhook]
			if succeededIn[part.Partition][webhook] < s.SucceededAt { // within a partition, the order of the log decides
				attempts = attempts.After(s.SucceededAt)
				filter = filter.After(s.SucceededAt)
			}
			s.Attempts.Add(attempts)
			s.Filter.Add(filter)
		}
		all[webhook] = s
	}
	return all
}
