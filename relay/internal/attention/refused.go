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
	"github.com/omnisales/edgerelay/relay/health/remedy"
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

// addRefused adds a concern for each count of refused events, and for each shop that is shut out.
func (r *review) addRefused() error {
	refused, err := r.RefusedOf(r.Tenant, r.Operator)
	shutOut := r.findShutOut(refused)
	blocking := r.findBlocking(refused)

	for _, count := range refused {
		reason := refusalReasons[count.Reason]
		last := TimeInText(count.Last)
		if count.Sender != "" {
			last += " through " + count.Sender
		}

		c := concern.Concern{
			Key:      concern.Key{Tenant: shownTenant(count), Kind: concern.KindRefused, Subject: count.Reason},
			Severity: concern.SeverityProblem,
			Count:    count.Count,
			Text:     eventsWere(count.Count) + " refused, the last at " + last + ": " + uncapitalized(reason.text),
			Link:     reason.page,
			Remedy:   "Remove the cause, and send the events again.",
			Unowned:  count.Tenant == noTenant,
		}
		if c.Unowned {
			c.Subject += " (no tenant)"
		}
		if name, isInbound := strings.CutPrefix(count.Sender, inboundSender); isInbound {
			c.Link = inboundPage + "/" + name
		}

		switch {
		case count.Reason == reasonSignature && len(shutOut[count.Tenant]) > 0:
			r.addShutOut(count, shutOut[count.Tenant])
			continue
		case count.Reason == reasonPlugin:
			c.Refused = count.Count
			c.Remedy = "Correct the plugin. The events " + relay.InboundFailed + " name the requests. " +
				"Send those again that the provider doesn't repeat."
		case count.Reason != reasonSignature && (reason.counts == countLong || blocking[count]):
			c.Refused = count.Count
		case c.Unowned && goesOn(count), count.Reason == reasonUnknownEndpoint && count.Count >= manyRefusals:
			c.Severity = concern.SeverityWarning
		case count.Reason == reasonSignature && count.Count >= manyRefusals:
			c.Severity = concern.SeverityNotice
			c.Remedy = "If they came from your provider, send them again from there."
		default:
			c.Severity = concern.SeverityNotice
			c.Remedy = ""
		}

		if c.Severity != concern.SeverityNotice {
			c.Command = r.commandForRefused()
		}
		r.add(c)
	}
	return err
}

func (r *review) commandForRefused() string {
	return "When that is settled, run " + remedy.Command(r.tenant, "events refused --dismiss")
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

func (r *review) addShutOut(count concern.RefusedEvents, endpoints []string) {
	first := len(r.concerns)
	for _, name := range endpoints {
		r.add(concern.Concern{
			Key:      concern.Key{Tenant: count.Tenant, Kind: concern.KindInbound, Subject: name},
			Severity: concern.SeverityProblem,
			Count:    count.Count,
			Text: "The inbound endpoint " + name + " refuses all requests: " +
				uncapitalized(refusalReasons[count.Reason].text),
			Detail:  "In all, " + eventsWere(count.Count) + " refused for this reason.",
			Command: r.commandForRefused(),
			Link:    inboundPage + "/" + name,
			Remedy: "Set the secret that the provider shows, and check that the provider still sends. " +
				"Some providers don't repeat refused requests, so send these again from there.",
		})
	}

	r.concerns[first].Refused = count.Count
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
