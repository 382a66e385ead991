package stats

import (
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// seriesArgs selects the statistics of a webhook or a tenant. The times are those of a statsRange.
type seriesArgs struct {
	Owner             uint32
	Since, Last, Step int64
}

func (s statsRange) of(owner uint32) seriesArgs { return seriesArgs{owner, s.since, s.last, s.step} }

// series has counters by the start of their step.
type series map[int64]partitionstate.Counters

func (s series) add(step int64, c partitionstate.Counters) {
	if s[step] == nil {
		s[step] = partitionstate.Counters{}
	}
	s[step].Add(c)
}

type webhookPart struct {
	Steps   series
	Pending partitionstate.PendingSummary
}

var webhookQuery = query.Define("stats.webhook", func(s query.Source, args seriesArgs) (webhookPart, error) {
	buckets, err := partitionstate.Stats(s, args.Owner, args.Since, args.Last)
	if err != nil {
		return webhookPart{}, err
	}

	steps := series{}
	for _, bucket := range buckets {
		steps.add(bucket.Start-bucket.Start%args.Step, bucket.Counters)
	}
	pending, err := partitionstate.SummarizePending(s, args.Owner)
	return webhookPart{steps, pending}, err
})

var totalsQuery = query.Define("stats.totals", func(s query.Source, args seriesArgs) (*partitionstate.Totals, error) {
	return partitionstate.ReadTotals(s, args.Owner, args.Since, args.Last, args.Step)
})
