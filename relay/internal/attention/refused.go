package attention

import (
	"context"
	"maps"
	"math"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/inbound"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// Inbound knows the inbound endpoints and their last requests.
type Inbound struct {
	Endpoints *inbound.Endpoints
	// Requests returns the last requests of all nodes, newest first. metadata.Group.InboundRequests implements it.
	Requests func(ids []string, limit int) map[string][]inbound.Record
	Types    *catalogue.Types
}

// Refusals that anybody can cause, or that publishers repeat, need attention only if they go on for longer than a
// failover takes, while nothing is accepted.
const (
	manyRefusals = 10
	refusalsLast = 3 * time.Minute
)

func goesOn(r concern.RefusedEvents) bool {
	isLong := r.RunSince != 0 && r.Last-r.RunSince >= refusalsLast.Milliseconds()
	return isLong && r.Count >= manyRefusals && refusalReasons[r.Reason].counts == countShort
}

// refusedConcerns returns a concern for each count of refused events, and for each shop that is shut out.
func (j *Judge) refusedConcerns(tenant uint32) (all []concern.Concern, _ error) {
	refused, err := j.RefusedOf(tenant, true)
	shutOut := j.findShutOut(refused)
	blocking := j.findBlocking(refused)

	for _, r := range refused {
		reason := refusalReasons[r.Reason]
		last := TimeInText(r.Last)
		if r.Sender != "" {
			last += " through " + r.Sender
		}

		c := concern.Concern{
			ConcernKey: concern.ConcernKey{Tenant: shownTenant(r), Kind: KindRefused, Subject: r.Reason},
			Severity:   concern.SeverityProblem,
			Count:      r.Count,
			Text:       eventsWere(r.Count) + " refused, the last at " + last + ": " + uncapitalized(reason.text),
			Link:       reason.page,
			Remedy:     "Remove the cause, and send the events again.",
			Unowned:    r.Tenant == noTenant,
		}
		if c.Unowned {
			c.Subject += " (no tenant)"
		}
		if name, isInbound := strings.CutPrefix(r.Sender, inboundSender); isInbound {
			c.Link = inboundPage + "/" + name
		}

		switch {
		case r.Reason == reasonSignature && len(shutOut[r.Tenant]) > 0:
			all = append(all, shutOutConcerns(r, shutOut[r.Tenant])...)
			continue
		case r.Reason == reasonPlugin:
			c.Refused = r.Count
			c.Remedy = "Correct the plugin. The events " + relay.InboundFailed + " name the requests. " +
				"Send those again that the provider doesn't repeat."
		case r.Reason != reasonSignature && (reason.counts == countLong || blocking[r]):
			c.Refused = r.Count
		case c.Unowned && goesOn(r), r.Reason == reasonUnknownEndpoint && r.Count >= manyRefusals:
			c.Severity = concern.SeverityWarning
		case r.Reason == reasonSignature && r.Count >= manyRefusals:
			c.Severity = concern.SeverityNotice
			c.Remedy = "If they came from your provider, send them again from there."
		default:
			c.Severity = concern.SeverityNotice
			c.Remedy = ""
		}
		all = append(all, c)
	}
	return all, err
}

// findBlocking returns the refusals that go on while nothing is accepted.
func (j *Judge) findBlocking(refused []concern.RefusedEvents) map[concern.RefusedEvents]bool {
	var lasting []concern.RefusedEvents
	for _, r := range refused {
		if goesOn(r) {
			lasting = append(lasting, r)
		}
	}
	if len(lasting) == 0 {
		return nil
	}

	// A partition that doesn't answer accepts nothing either.
	results, _ := acceptedQuery.All(context.Background(), j.Queries, lasting)
	blocking := map[concern.RefusedEvents]bool{}
	for i, r := range lasting {
		var sum accepted
		for part := range results.Values {
			sum.Before = sum.Before || part[i].Before
			sum.Lately = sum.Lately || part[i].Lately
		}

		// Requests without a tenant are a stranger's, unless they have taken the place of accepted ones.
		blocking[r] = !sum.Lately && (sum.Before || r.Tenant != noTenant)
	}
	return blocking
}

func shutOutConcerns(r concern.RefusedEvents, endpoints []string) (all []concern.Concern) {
	for _, name := range endpoints {
		all = append(all, concern.Concern{
			ConcernKey: concern.ConcernKey{Tenant: r.Tenant, Kind: KindInbound, Subject: name},
			Severity:   concern.SeverityProblem,
			Count:      r.Count,
			Text: "The inbound endpoint " + name + " refuses all requests: " +
				uncapitalized(refusalReasons[r.Reason].text),
			Detail: "In all, " + eventsWere(r.Count) + " refused for this reason.",
			Link:   inboundPage + "/" + name,
			Remedy: "Set the secret that the provider shows, and check that the provider still sends. " +
				"Some providers don't repeat refused requests, so send these again from there.",
		})
	}

	all[0].Refused = r.Count
	return all
}

// findShutOut returns the names of the endpoints that refuse the signatures of their own provider, by tenant.
func (j *Judge) findShutOut(refused []concern.RefusedEvents) map[uint32][]string {
	var ids []string
	countedSince := map[uint32]time.Time{}
	for _, r := range refused {
		if r.Reason != reasonSignature {
			continue
		}

		countedSince[r.Tenant] = time.UnixMilli(r.Since)
		for _, e := range j.Inbound.Endpoints.Of(r.Tenant) {
			ids = append(ids, e.ID)
		}
	}
	if len(ids) == 0 {
		return nil
	}

	names := map[uint32][]string{}
	requests := j.Inbound.Requests(ids, math.MaxInt32)
	for _, id := range ids {
		e := j.Inbound.Endpoints.ByID(id)
		if e == nil {
			continue
		}

		hasWorked := j.Inbound.Types.CountOwn(e.Tenant, e.Name+".") > 0 // its first event adds a type
		if inbound.ShutsOut(requests[id], hasWorked, countedSince[e.Tenant], j.Now()) {
			names[e.Tenant] = append(names[e.Tenant], e.Name)
		}
	}
	return names
}

// accepted tells whether events were accepted just before a run of refusals, and in or after its last minutes.
type accepted struct{ Before, Lately bool }

var acceptedQuery = query.Define("problems.accepted",
	func(s query.Source, runs []concern.RefusedEvents) (_ []accepted, err error) {
		all := make([]accepted, len(runs))
		for i, r := range runs {
			tenant := r.Tenant
			lately := r.Last - refusalsLast.Milliseconds()
			if tenant == noTenant { // a stranger who has come all day is no alarm at night
				tenant = partitionstate.AllTenants
				lately = min(lately, r.RunSince+partitionstate.StatsBucketMS)
			}

			all[i].Before, err = hasAccepted(s, tenant, r.RunSince-refusalsLast.Milliseconds(), r.RunSince)
			if err == nil {
				all[i].Lately, err = hasAccepted(s, tenant, lately, r.Ends)
			}
			if err != nil {
				return nil, err
			}
		}
		return all, nil
	})

// hasAccepted reports whether the statistics of a time, in unix ms, have other events than system events.
func hasAccepted(s query.Source, tenant uint32, from, to int64) (bool, error) {
	totals, err := partitionstate.ReadTotals(s, tenant, from, to, partitionstate.StatsBucketMS)
	if err != nil {
		return false, err
	}

	maps.DeleteFunc(totals.ByEvent, func(eventType string, _ int64) bool { return relay.Reserved(eventType) })
	return len(totals.ByEvent) > 0, nil
}
