package flows

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// ownersPerQuery keeps each answer small.
const ownersPerQuery = 50

type countsArgs struct {
	Owners  []owner
	Periods []window // don't overlap
	// Certain leaves out pending deliveries that a plugin may still drop.
	Certain bool
}

type countsPart struct {
	Since  int64               // unix ms; earlier statistics are missing
	ByType []map[string]series // for each owner
}

var countsQuery = query.Define("flows.counts", func(s query.Source, args countsArgs) (countsPart, error) {
	start, err := partitionstate.LoadTotalsStart(s)
	part := countsPart{Since: start.Since}

	for _, o := range args.Owners {
		weight := weightOfWanted
		if args.Certain {
			if w := s.Registry().Webhook(o.Webhook); w != nil && len(s.Registry().Effective(w).Plugins) > 0 {
				weight = weightOfSent
			}
		}

		byType := map[string]series{}
		add := func(bucket int, c partitionstate.Counter, n int) {
			if byType[c.Type] == nil {
				byType[c.Type] = series{}
			}
			byType[c.Type][bucket] += n * weight(c)
		}

		for _, p := range args.Periods {
			err = cmp.Or(err, partitionstate.CountsByType(s, o.Tenant, o.Webhook, p.From, p.End, add))
		}
		part.ByType = append(part.ByType, byType)
	}
	return part, err
})

// weightOfWanted counts a tenant's events, or a webhook's deliveries that no plugin has dropped.
func weightOfWanted(c partitionstate.Counter) int {
	switch {
	case c.Kind != partitionstate.CountTypeState:
		return 1
	case relay.State(c.Arg) == relay.Filtered:
		return -1
	}
	return 0
}

// weightOfSent counts the deliveries that have ended without being dropped.
func weightOfSent(c partitionstate.Counter) int {
	if c.Kind == partitionstate.CountTypeState && relay.State(c.Arg) != relay.Filtered {
		return 1
	}
	return 0
}

// statistics has the sums of all partitions. System events are left out.
type statistics struct {
	flows     map[flow]series
	firstKept int // bucket
}

// readStatistics fails unless every partition answers with current data.
func readStatistics(ctx context.Context, c query.Cluster, args countsArgs) (statistics, error) {
	stats := statistics{flows: map[flow]series{}}
	for owners := range slices.Chunk(args.Owners, ownersPerQuery) {
		parts, err := countsQuery.Complete(ctx, c, countsArgs{owners, args.Periods, args.Certain})
		if err != nil {
			return statistics{}, err
		}

		for part := range parts.Values {
			stats.firstKept = max(stats.firstKept, bucketOf(time.UnixMilli(part.Since)))
			for i, byType := range part.ByType {
				stats.add(owners[i], byType)
			}
		}
	}
	return stats, nil
}

func (s statistics) add(o owner, byType map[string]series) {
	for name, counts := range byType {
		if relay.Reserved(name) {
			continue
		}

		for bucket, n := range s.flows[flow{o, name}] {
			counts[bucket] += n
		}
		s.flows[flow{o, name}] = counts
	}
}
