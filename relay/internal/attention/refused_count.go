package attention

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/inbound"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// RefusedStore keeps the counts of refused events for the whole cluster. outages.Refused implements it.
type RefusedStore interface {
	Add(concern.RefusedEvents)
	// Collect makes the next List include what other nodes have just counted.
	Collect()
	List(firstTenant, lastTenant uint32) ([]concern.RefusedEvents, error)
	Dismiss(ctx context.Context, tenants []uint32) error
}

// How long refused events count after the last of them.
const (
	countLong  = 24 * time.Hour
	countShort = 15 * time.Minute // if publishers try again, or if anybody can cause the refusal
)

// inboundSender is followed by an endpoint's name in concern.RefusedEvents.Sender.
const inboundSender = "the inbound endpoint "

// noTenant stands for the tenant of a request without a known key.
const noTenant = 0

const (
	reasonSignature       = "signature"
	reasonPlugin          = "plugin"
	reasonUnknownEndpoint = "unknown_endpoint"
)

// refusalReasons describes the values of concern.RefusedEvents.Reason.
var refusalReasons = map[string]struct {
	counts time.Duration
	page   string
	text   string // one sentence
}{
	"data":          {countLong, typesPage, "The data does not match the schema of the event type, or is not valid."},
	"event_type":    {countLong, typesPage, "The event type is missing or unknown."},
	"invalid":       {countLong, eventsPage, "The request is not a valid event."},
	"too_large":     {countLong, eventsPage, "The event or its batch is too large."},
	"id_conflict":   {countLong, eventsPage, "A different event has the same id."},
	"key":           {countLong, keysPage, "The API key has expired, was revoked or may not publish here."},
	reasonSignature: {countLong, inboundPage, "The signature is missing or wrong, or the endpoint has no secret."},
	"not_stored":    {countLong, inboundPage, "The event could not be stored, and its provider may not send it again."},
	reasonPlugin:    {countLong, inboundPage, "The plugin of an inbound endpoint failed."},
	"unknown_key":   {countShort, keysPage, "The API key or its tenant is missing or unknown, perhaps from a stranger."},
	"overloaded":    {countShort, problemsPage, "A limit was reached, but publishers that try again lose nothing."},
	"unavailable":   {countShort, eventsPage, "The cluster was unavailable, but publishers can try again."},

	reasonUnknownEndpoint: {countShort, inboundPage,
		"No inbound endpoint has this URL, but a shop may still use that of a deleted one."},
}

func reasonOf(e *relay.Error) string {
	switch e.Code {
	case relay.CodeTooLarge, relay.CodeIDConflict, relay.CodeOverloaded:
		return e.Code
	case string(inbound.PluginFailed):
		return reasonPlugin
	case relay.CodeUnauthorized, relay.CodeForbidden:
		return "key"
	case relay.CodeUnavailable, relay.CodeMetaUnavailable, relay.CodeOutcomeUnknown, relay.CodeInternal:
		return "unavailable"
	}

	switch {
	case e.Field == "event":
		return "event_type"
	case strings.HasPrefix(e.Field, "data"):
		return "data"
	}
	return "invalid"
}

// CountRefused counts an event that a request could not publish. key is that of the request, or nil. A batch that is
// refused as a whole counts as one.
func (j *Judge) CountRefused(tenant uint32, key *relay.Key, err error) {
	e, ok := relay.AsError(err)
	if !ok {
		e = &relay.Error{Code: relay.CodeInternal}
	}

	sender := ""
	if key != nil && !key.Role.OfCluster() {
		if key.Role == relay.RoleCustomer { // a portal link belongs to no publisher
			return
		}
		tenant = key.Tenant
		sender = "the key " + key.Name
	}

	reason := reasonOf(e)
	if tenant == noTenant && reason != "unavailable" {
		reason = "unknown_key"
	}
	j.countRefused(tenant, reason, sender)
}

// CountRefusedInbound counts a request that an inbound endpoint has answered with an error code, or with
// inbound.PluginFailed. e is nil if there is no such endpoint.
func (j *Judge) CountRefusedInbound(e *inbound.Endpoint, code string) {
	if e == nil {
		j.countRefused(noTenant, reasonUnknownEndpoint, "")
		return
	}

	reason := reasonOf(&relay.Error{Code: code})
	switch reason {
	case "key":
		reason = reasonSignature
	case "overloaded", "unavailable":
		if !e.ProviderRepeats() {
			reason = "not_stored"
		}
	}
	j.countRefused(e.Tenant, reason, inboundSender+e.Name)
}

func (j *Judge) countRefused(tenant uint32, reason, sender string) {
	now := j.Now()
	j.Refused.Add(concern.RefusedEvents{
		Tenant:   tenant,
		Reason:   reason,
		Sender:   sender,
		Count:    1,
		Since:    now.UnixMilli(),
		Last:     now.UnixMilli(),
		RunSince: now.UnixMilli(),
		Ends:     now.Add(refusalReasons[reason].counts).UnixMilli(),
	})
}

// seesUnknown reports whether a reader sees the refusals without a tenant. They are shown with those of the default
// tenant, but may come from the publishers of any other.
func (j *Judge) seesUnknown(tenant uint32, operator bool) bool {
	hasDefault := tenant == relay.DefaultTenant.Ordinal || tenant == partitionstate.AllTenants
	return hasDefault && (operator || j.KeyStore.OneTenant())
}

func shownTenant(r concern.RefusedEvents) uint32 {
	return cmp.Or(r.Tenant, relay.DefaultTenant.Ordinal)
}

// RefusedOf returns the refused events that still count, the most frequent reason first.
func (j *Judge) RefusedOf(tenant uint32, operator bool) (open []concern.RefusedEvents, _ error) {
	first := tenant
	switch {
	case j.seesUnknown(tenant, operator):
		first = noTenant
	case tenant == partitionstate.AllTenants:
		first = relay.DefaultTenant.Ordinal
	}

	all, err := j.Refused.List(first, tenant)
	for _, r := range all {
		owner, exists := j.KeyStore.TenantByName(j.KeyStore.TenantName(shownTenant(r)))
		if exists && owner.Ordinal == shownTenant(r) && j.Now().UnixMilli() < r.Ends {
			open = append(open, r)
		}
	}

	slices.SortFunc(open, func(a, b concern.RefusedEvents) int {
		return cmp.Or(b.Count-a.Count, cmp.Compare(a.Reason, b.Reason))
	})
	return open, err
}

// DescribeRefused says why events were refused, and who has sent the last one.
func DescribeRefused(r concern.RefusedEvents) string {
	text := refusalReasons[r.Reason].text
	if r.Sender != "" {
		text += " The last came through " + r.Sender + "."
	}
	return text
}

// DismissRefused ends the counts of refused events that a reader of a tenant sees.
func (j *Judge) DismissRefused(ctx context.Context, tenant uint32, operator bool) error {
	tenants := []uint32{tenant}
	if j.seesUnknown(tenant, operator) {
		tenants = append(tenants, noTenant)
	}
	return j.Refused.Dismiss(ctx, tenants)
}
