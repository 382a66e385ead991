package events

import (
	"math"
	"regexp"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/reference"
	"github.com/omnisales/edgerelay/relay/internal/api/attempts"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// A customer's list has the events that went to its webhooks. Other events that name the customer are left out,
// because the tenant's filters and channels may have kept them from it.

// limitToCustomer narrows the filter to the webhooks of the customer who has sent the request.
func (f *eventFilter) limitToCustomer(r *web.Request) error {
	if len(r.QueryArgs().Peek("text")) > 0 { // a search could confirm a guess of data that a plugin has removed
		const message = "this key can't search the data of events; use ref, event_id, event, since or until"
		return &relay.Error{Code: relay.CodeForbidden, Field: "text", Message: message}
	}

	f.Viewer = r.Principal.Customer
	f.AnyWebhook = []uint32{}
	for _, w := range r.Node.Registry.OfCustomer(r.Tenant, r.Principal.Customer, 0, math.MaxInt) {
		f.AnyWebhook = append(f.AnyWebhook, w.Ordinal)
	}
	if f.Webhook != 0 && !slices.Contains(f.AnyWebhook, f.Webhook) {
		return web.ErrNoWebhookID
	}
	return nil
}

// customerSearch is a customer's search by reference. It leaves out rows of the customer's list, and reads only the
// data that these rows show, and the request bodies that the customer's logs show.
//
// The value decides nothing else, or the end of a page or the time that it takes would confirm a guess of data that the
// customer was not sent. So the partitions never get the value, and bodies are rebuilt even if the event lacks it.
type customerSearch struct {
	spellings []reference.Value
	fields    map[string][]string // by event type
	anywhere  *regexp.Regexp      // the customer can't know the references, so a whole value in any field counts too
	word      *regexp.Regexp      // plugins can make any format, so a whole word in a body counts
	bodies    *attempts.SentBodies
}

func newCustomerSearch(wanted *partitionstate.Reference, bodies *attempts.SentBodies) *customerSearch {
	value := regexp.QuoteMeta(strings.ToValidUTF8(strings.TrimPrefix(wanted.Value, "#"), "?"))

	// In JSON, a word can follow an escaped line end, and the name of a field is not a value.
	const before = `(^|[^\pL\pN_.@-]|\\[nrt])`
	const after = `\.?($|[^\pL\pN_.@"-]|"($|[^:]))`

	return &customerSearch{
		spellings: append(reference.OtherSpellings(wanted.Value), reference.NewValue(wanted.Value)),
		fields:    wanted.Fields,
		anywhere:  regexp.MustCompile(`(?i)":"?#?` + value + `"?[,}]`),
		word:      regexp.MustCompile(`(?i)` + before + value + after),
		bodies:    bodies,
	}
}

// finds reports whether a result of customerEvent has the reference.
func (s *customerSearch) finds(shown *relay.Event) bool {
	return s.anywhere.Match(shown.Data) || slices.ContainsFunc(s.spellings, func(v reference.Value) bool {
		return v.FieldIn(s.fields[shown.Type], shown.Data) != ""
	})
}

// findSent returns the body with the reference that one of an event's last attempts has sent, or "".
func (s *customerSearch) findSent(webhooks *registry.Registry, l *listed, loaded listedEvent) (string, error) {
	for _, d := range l.Deliveries {
		last, attempted := loaded.Last[d.Webhook]
		w := webhooks.Webhook(d.Webhook)
		if !attempted || w == nil {
			continue
		}

		body, err := s.bodies.Of(w, loaded.Event, last)
		if err != nil || s.word.MatchString(body) {
			return body, err
		}
	}
	return "", nil
}

// customerDeliveries returns the deliveries of an event that the customer may see.
func customerDeliveries(
	webhooks *registry.Registry, customer string, e *relay.Event, all []partitionstate.Delivery,
) []partitionstate.Delivery {
	return slices.DeleteFunc(all, func(d partitionstate.Delivery) bool {
		w := webhooks.Webhook(d.Webhook)
		own := w != nil && w.Customer == customer
		unfiltered := d.State != relay.Succeeded && e.FilterFailed(d.Webhook)
		return !own || unfiltered || mayBeDropped(webhooks, w, e, d.State) || !webhooks.Offers(w, e.Type)
	})
}

// mayBeDropped reports whether a delivery was dropped, or might have been if it had reached the webhook's plugins. A
// superseded delivery also names a later event, which a plugin that was removed since may have dropped.
func mayBeDropped(webhooks *registry.Registry, w *relay.Webhook, e *relay.Event, state relay.State) bool {
	if state == relay.Superseded {
		return attempts.HasOrHadPlugins(webhooks, w, e)
	}
	return state == relay.Filtered
}

// customerEvent returns an event as the customer may see it. It has data only if one of the customer's deliveries has
// passed no plugins.
func (h Handler) customerEvent(e *relay.Event, deliveries []partitionstate.Delivery) *relay.Event {
	shown := &relay.Event{
		Tenant:     e.Tenant,
		ID:         e.ID,
		Type:       e.Type,
		Customer:   e.Customer,
		CreatedAt:  e.CreatedAt,
		AcceptedAt: e.AcceptedAt,
		ErasedAt:   e.ErasedAt,
	}

	unchanged := func(d partitionstate.Delivery) bool {
		w := h.Node.Registry.Webhook(d.Webhook)
		return w != nil && attempts.SeesPayload(h.Request, w, e)
	}
	if slices.ContainsFunc(deliveries, unchanged) {
		shown.Data = e.Data
		shown.OrderingKey = e.OrderingKey
	}
	return shown
}
