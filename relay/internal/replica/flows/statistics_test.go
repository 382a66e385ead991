package flows

import (
	"context"
	"errors"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// remotePartitions answers a query with fixed results, which it encodes as another node would.
type remotePartitions struct {
	parts    []countsPart
	warnings []relay.Warning
}

func (p remotePartitions) Run(_ context.Context, q query.Runner, _ any, _ query.Scope) (query.Results[any], error) {
	results := query.Results[any]{Coverage: query.Coverage{Warnings: p.warnings}}
	for _, part := range p.parts {
		encoded, _ := query.Encode(part)
		value, err := q.DecodeResult(encoded)
		if err != nil {
			return results, err
		}
		results.Parts = append(results.Parts, query.Part[any]{Value: value})
	}
	return results, nil
}

func TestStatisticsAreThoseOfAllPartitionsOrNone(t *testing.T) {
	args := countsArgs{Owners: []owner{{Tenant: 1}}}
	partitions := remotePartitions{parts: []countsPart{
		{ByType: []map[string]series{{"order": {1: 1, 2: 10}}}},
		{ByType: []map[string]series{{"order": {2: 100, 3: 1000}}}},
	}}

	stats, err := readStatistics(t.Context(), partitions, args)
	if got := stats.flows[flow{args.Owners[0], "order"}]; err != nil || got.sum(window{1, 4}) != 1111 {
		t.Errorf("got %v, %v", got, err)
	}

	partitions.warnings = []relay.Warning{{Code: "partition_unavailable"}}
	if _, err := readStatistics(t.Context(), partitions, args); !errors.Is(err, query.ErrIncomplete) {
		t.Errorf("got %v while a partition is missing", err)
	}
}

func TestSupersededDeliveryCountsAsTraffic(t *testing.T) {
	created := partitionstate.Counter{Kind: partitionstate.CountType}
	ended := partitionstate.Counter{Kind: partitionstate.CountTypeState, Arg: uint32(relay.Superseded)}

	for i, weight := range []func(partitionstate.Counter) int{weightOfWanted, weightOfSent} {
		if got := weight(created) + weight(ended); got != 1 {
			t.Errorf("weight %d: it counts %d times", i, got)
		}
	}
}
