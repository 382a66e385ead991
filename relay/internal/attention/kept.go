package attention

import (
	"context"
	"slices"

	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/health/remedy"
	"github.com/omnisales/edgerelay/relay/internal/inbound"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

var keptQuery = query.Define("inbound.kept_counts",
	func(s query.Source, tenant uint32) ([]partitionstate.KeptCount, error) {
		return partitionstate.KeptCounts(s, tenant)
	})

// CountKept returns how many requests some inbound endpoints of a tenant keep, by their ids. It leaves out partitions
// that don't answer.
func CountKept(c query.Cluster, tenant uint32, endpoints []*inbound.Endpoint) (map[string]int, error) {
	if !slices.ContainsFunc(endpoints, func(e *inbound.Endpoint) bool { return e.KeptKey != nil }) {
		return nil, nil
	}

	counts := map[string]int{}
	results, err := keptQuery.All(context.Background(), c, tenant)
	for part := range results.Values {
		for _, count := range part {
			counts[count.Endpoint] += count.Requests
		}
	}
	return counts, err
}

// addKept adds a concern for each inbound endpoint that keeps requests.
func (r *review) addKept() error {
	endpoints := r.Inbound.Endpoints.Of(r.Tenant)
	if r.Tenant == partitionstate.AllTenants {
		endpoints = r.Inbound.Endpoints.All()
	}

	counts, err := CountKept(r.Queries, r.Tenant, endpoints)
	for _, e := range endpoints {
		n := counts[e.ID]
		if n == 0 {
			continue
		}

		requests := Counted(n, "request", "requests")
		r.add(concern.Concern{
			Attention: concern.Attention{Refused: n},
			Key:       concern.Key{Tenant: e.Tenant, Kind: concern.KindKept, Subject: e.Name},
			Severity:  concern.SeverityProblem,
			Count:     n,
			Text:      "The inbound endpoint " + e.Name + " keeps " + requests + " that could not become events.",
			Detail:    "The plugin has failed, or an event is too large. They reach no webhook until they are retried.",
			Link:      inboundPage + "/" + e.Name,
			Remedy:    "Correct or attach a plugin. Then retry the requests, for example on the endpoint's page.",
			Command:   "To retry them, run " + remedy.Command(r.tenant, "inbound retry", e.Name),
		})
	}
	return err
}
