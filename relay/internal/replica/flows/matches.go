package flows

import (
	"cmp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// matchBudget is how many rows a partition reads in a round. Under a higher load, the newest events are a sample.
const matchBudget = 1000

// matches says whether the events of one type have matched a subscription. Times are in unix ms.
type matches struct {
	LastMatched int64

	Unmatched   int
	First, Last int64 // of the unmatched events
	// The labels of the last unmatched event. They are never stored, because an erasure would not find them.
	Channels []string
	Customer string
}

func (m matches) plus(o matches) matches {
	if o.Last > m.Last {
		m, o = o, m
	}

	m.LastMatched = max(m.LastMatched, o.LastMatched)
	m.Unmatched += o.Unmatched
	m.First = min(m.First, cmp.Or(o.First, m.First))
	return m
}

type matchesArgs struct {
	After map[int]uint64 // the last sequence that was read, by partition
	Since int64          // unix ms
}

type matchesPart struct {
	Newest   uint64
	ByTenant map[uint32]map[string]matches
}

var matchesQuery = query.Define("flows.matches", func(s query.Source, args matchesArgs) (_ matchesPart, err error) {
	part := matchesPart{Newest: args.After[s.Index()], ByTenant: map[uint32]map[string]matches{}}
	for e := range partitionstate.EventsAfter(s, part.Newest, matchBudget, &err) {
		part.Newest = max(part.Newest, e.Sequence)
		if e.AcceptedAt < args.Since {
			break
		}
		if relay.Reserved(e.Type) {
			continue
		}

		// An event that a filter has refused has no targets either, but that is the filter's job.
		m := matches{LastMatched: e.AcceptedAt}
		if len(e.Targets) == 0 && len(s.Registry().Match(nil, e.Tenant, e.Type, e.Channels, e.Customer)) == 0 {
			m = matches{Unmatched: 1, First: e.AcceptedAt, Last: e.AcceptedAt, Channels: e.Channels, Customer: e.Customer}
		}

		if part.ByTenant[e.Tenant] == nil {
			part.ByTenant[e.Tenant] = map[string]matches{}
		}
		byType := part.ByTenant[e.Tenant]
		byType[e.Type] = byType[e.Type].plus(m)
	}
	return part, err
})

var typesQuery = query.Define("flows.types", func(s query.Source, tenant uint32) ([]string, error) {
	return partitionstate.StoredTypes(s, tenant)
})
