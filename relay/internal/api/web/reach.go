package web

import (
	"context"
	"math"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// Reach returns how far back the events reach that the request's key may see.
func (r *Request) Reach(scope query.Scope) (partitionstate.Reach, []relay.Warning, error) {
	results, err := horizonsQuery.In(context.Background(), r.Node.Partitions, struct{}{}, scope)
	var all partitionstate.Horizons
	for part := range results.Values {
		all.Add(part)
	}
	if err != nil || r.Principal.Role.OfCluster() {
		return all.Reach(), results.Warnings, err
	}

	// The times are moved to the sender's own events, so that they reveal none of another tenant or customer.
	args := tenantReach{Tenant: r.Tenant, Customer: r.Principal.Customer, Reach: all.Reach()}
	moved, err := tenantReachQuery.In(context.Background(), r.Node.Partitions, args, query.Scope{})

	own := partitionstate.Reach{Shortened: args.Shortened}
	for part := range moved.Values {
		own.DataSince = relay.Earliest(own.DataSince, part.DataSince)
		own.IDsSince = relay.Earliest(own.IDsSince, part.IDsSince)
	}
	return own, results.Warnings, err
}

// Depth is the part of events that a search needs. A full disk deletes their data earlier than the rest.
type Depth int

// The values of Depth.
const (
	OfIDs Depth = iota + 1
	OfData
)

// StoredSince returns a time, in unix ms, after which no accepted event is missing, or 0 if there are no such events.
// known is false if a partition can't be read, because that one may have deleted more. It is meant for the end of
// a search, so it doesn't wait for the partitions again.
func (r *Request) StoredSince(depth Depth) (since int64, known bool) {
	reach, warnings, err := r.Reach(query.Scope{})
	if err != nil || len(warnings) > 0 {
		return 0, false
	}

	since = reach.IDsSince
	if depth == OfData {
		since = reach.DataSince
	}

	now := r.Node.Now()
	switch {
	case since == 0 && reach.Shortened: // recent events may have been deleted, up to this moment
		return now.UnixMilli(), true
	case since == 0:
		return 0, true
	}

	// Partitions expire independently, so the oldest event of one says nothing about the others beyond the retention.
	return max(since, now.Add(-r.Node.Retention()).UnixMilli()), true
}

var horizonsQuery = query.Define("stats.horizons", func(s query.Source, _ struct{}) (partitionstate.Horizons, error) {
	return partitionstate.LoadHorizons(s)
})

type tenantReach struct {
	Tenant   uint32
	Customer string `json:",omitempty"`
	partitionstate.Reach
}

// tenantReachQuery moves the times of a reach to the next events of the tenant, or of a customer's webhooks.
var tenantReachQuery = query.Define("stats.tenant_reach", moveToTenant)

func moveToTenant(s query.Source, r tenantReach) (_ tenantReach, err error) {
	r.DataSince, err = r.firstEvent(s, r.DataSince)
	if err == nil {
		r.IDsSince, err = r.firstEvent(s, r.IDsSince)
	}
	return r, err
}

func (r *tenantReach) firstEvent(s query.Source, since int64) (first int64, _ error) {
	if r.Customer == "" {
		return partitionstate.FirstOfTenant(s, r.Tenant, since)
	}

	for _, w := range s.Registry().OfCustomer(r.Tenant, r.Customer, 0, math.MaxInt) {
		at, err := partitionstate.FirstOfWebhook(s, w.Ordinal, since)
		if err != nil {
			return 0, err
		}
		first = relay.Earliest(first, at)
	}
	return first, nil
}
