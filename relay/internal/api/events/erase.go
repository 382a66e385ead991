package events

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/reference"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/eventtypes"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// erasureTime is how long a request starts further steps of an erasure. The last step must end before a client gives
// up, which is after 30 s by default.
const erasureTime = 10 * time.Second

// erasureJSON is the result of one request that erases or counts the events with a reference.
type erasureJSON struct {
	DryRun      bool            `json:"dry_run"`
	Events      int             `json:"events"`
	ByEvent     map[string]int  `json:"by_event"`
	ByField     map[string]int  `json:"by_field"`
	OtherFields map[string]int  `json:"other_fields,omitempty"`
	Deliveries  []cancelledJSON `json:"deliveries,omitempty"`
	NotSearched []string        `json:"types_without_references"`
	NextCursor  *string         `json:"next_cursor"`
}

// cancelledJSON counts the deliveries of one event type to one webhook that an erasure cancels.
type cancelledJSON struct {
	WebhookID   string `json:"webhook_id"`
	WebhookName string `json:"webhook_name"`
	Event       string `json:"event"`
	Waiting     int    `json:"waiting"`
	Failed      int    `json:"failed"`
}

var warnErasureIncomplete = relay.Warning{
	Code:    "erasure_incomplete",
	Message: "the request has done only a part of the work; send it again with cursor set to next_cursor",
}

// EraseReference erases or counts the events with a reference. An admin's request also selects in the deleted tenants
// of the same name. The value is personal data, so it must not appear in the audit record, the response or an error.
func (h Handler) EraseReference() error {
	q, err := h.readErasure()
	if err != nil {
		return err
	}

	notSearched := []string{}
	if !q.Anywhere {
		notSearched, err = h.typesWithoutReferences(q.Tenants)
		if err != nil {
			return err
		}
	}

	if !q.CountOnly && q.Cursor == nil {
		if err := h.RecordAudit("", web.Detail("field", q.Field), web.Detail("anywhere", q.Anywhere)); err != nil {
			return err
		}
	}

	total, err := h.takeErasureSteps(q)
	if err != nil {
		return err
	}

	result := &erasureJSON{
		DryRun:      q.CountOnly,
		Events:      total.Events,
		ByEvent:     total.ByType,
		ByField:     total.ByField,
		OtherFields: total.OtherFields,
		Deliveries:  h.cancelledBy(total),
		NotSearched: notSearched,
	}
	if total.Next == nil {
		return h.Succeed(200, result)
	}

	cursor := h.Node.Keyring.CursorCodec().Append(nil, h.Tenant, erasurePurpose(q), total.Next...)
	result.NextCursor = new(string(cursor))
	return h.Succeed(200, result, warnErasureIncomplete)
}

// takeErasureSteps returns the sum of the steps that fit into one request.
func (h Handler) takeErasureSteps(q partitionstate.ReferenceErasure) (*partitionstate.ErasureStep, error) {
	total := partitionstate.NewErasureStep()
	for began := time.Now(); ; q.Cursor = total.Next {
		step, err := h.Partitions.EraseReference(context.Background(), q)
		if err != nil {
			return nil, err
		}

		total.Append(step)
		if total.Next == nil || time.Since(began) >= erasureTime {
			return total, nil
		}
	}
}

// cancelledBy returns the deliveries that a step cancels, sorted. It leaves out those to deleted webhooks.
func (h Handler) cancelledBy(step *partitionstate.ErasureStep) (all []cancelledJSON) {
	for kind, count := range step.Cancelled {
		if w := h.Node.Registry.Webhook(kind.Webhook); w != nil {
			all = append(all, cancelledJSON{w.ID, w.Name, kind.Type, count.Waiting, count.Failed})
		}
	}

	slices.SortFunc(all, func(a, b cancelledJSON) int {
		return cmp.Or(cmp.Compare(a.WebhookID, b.WebhookID), cmp.Compare(a.Event, b.Event))
	})
	return all
}

// erasurePurpose binds a cursor to its erasure, because the cursor of a count or of another value would skip events.
// The cursor has only an encrypted checksum of the result.
func erasurePurpose(q partitionstate.ReferenceErasure) string {
	purpose := fmt.Sprintf("erase %q %q %t %d", q.Value, q.Field, q.CountOnly, q.Tenants)
	if q.Anywhere {
		purpose += " anywhere"
	}
	return purpose
}

func (h Handler) readErasure() (q partitionstate.ReferenceErasure, err error) {
	q.Tenants = []uint32{h.Tenant}
	for _, t := range h.Principal.Deleted {
		q.Tenants = append(q.Tenants, t.Ordinal)
	}
	slices.Sort(q.Tenants)
	q.Tenants = slices.Compact(q.Tenants)
	q.Fields = func(tenant uint32) map[string][]string { return h.Node.Inbound.References(h.Node.Types, tenant) }

	body, _, err := h.Body()
	if err != nil {
		return q, err
	}

	var cursor string
	err = decode.Fields(body, func(key string, raw []byte) error {
		switch key {
		case "ref":
			return decode.String(raw, key, &q.Value, web.SmallBody)
		case "dry_run":
			return decode.Bool(raw, key, &q.CountOnly)
		case "anywhere":
			return decode.Bool(raw, key, &q.Anywhere)
		case "field":
			return h.readErasureField(raw, &q)
		case "cursor":
			return decode.OptionalString(raw, key, &cursor, web.SmallBody)
		}
		return decode.UnknownField(key, "ref", "field", "anywhere", "dry_run", "cursor")
	})
	if err != nil {
		return q, err
	}
	if q.Anywhere && q.Field != "" {
		return q, relay.Invalid("field", "can't be combined with anywhere, which searches all fields; remove one of them")
	}
	if q.Field == "" && strings.Contains(q.Value, "@") {
		q.Anywhere = true // unlike a number, an e-mail address means the same person in every field
	}
	if strings.TrimSpace(q.Value) == "0" {
		return q, relay.Invalid("ref", "must not be 0, which shops use for all guests; use the guest's e-mail address")
	}
	if err := reference.CheckValue(q.Value); err != nil || cursor == "" {
		return q, err
	}

	positions, ok := h.Node.Keyring.CursorCodec().Read(cursor, h.Tenant, erasurePurpose(q))
	if !ok {
		return q, relay.Invalid("cursor", "is not the next_cursor of the same request; start again without cursor")
	}
	q.Cursor = positions
	return q, nil
}

// readErasureField refuses a field that no type has, because a misspelled one would report success and erase nothing.
func (h Handler) readErasureField(raw []byte, q *partitionstate.ReferenceErasure) error {
	if err := decode.String(raw, "field", &q.Field, web.SmallBody); err != nil {
		return err
	}

	for _, tenant := range q.Tenants {
		for eventType, references := range q.Fields(tenant) {
			if len(reference.Named(eventType, references, q.Field)) > 0 {
				return nil
			}
		}
	}
	return relay.Invalid("field", "is not a reference of any event type; GET /api/event-types lists the references")
}

// typesWithoutReferences returns the types of the tenants' stored events that no reference can find, sorted. It leaves
// out system events, which contain no data of other events.
func (h Handler) typesWithoutReferences(tenants []uint32) ([]string, error) {
	names := []string{}
	for _, tenant := range tenants {
		references := h.Node.Types.References(tenant)
		covered := func(name string) bool { return len(references[name]) > 0 || relay.Reserved(name) }

		results, err := eventtypes.StoredQuery.Complete(context.Background(), h.Node.Partitions, tenant)
		if err != nil {
			return nil, err
		}
		for stored := range results.Values {
			names = append(names, slices.DeleteFunc(stored, covered)...)
		}
	}

	slices.Sort(names)
	return slices.Compact(names), nil
}

// EraseData deletes the data of every event that the request selects. The events themselves remain. An admin's request
// also selects in the deleted tenants of the same name.
func (h Handler) EraseData() error {
	var found []Found
	var incomplete error
	for _, t := range append(h.Principal.Deleted, h.Principal.Tenant) {
		more, err := h.eventsToErase(t.Ordinal)
		if e, ok := relay.AsError(err); !ok || e.Code != relay.CodeNotFound {
			found, incomplete = append(found, more...), cmp.Or(incomplete, err)
		}
	}
	if len(found) == 0 {
		return h.withReach(cmp.Or(incomplete, errNoEvent()))
	}
	if err := h.RecordAudit(h.PathID); err != nil {
		return err
	}
	for _, f := range found {
		if err := h.Partitions.Erase(context.Background(), f.partition, f.Event.Sequence); err != nil {
			return err
		}
	}
	if incomplete != nil {
		return incomplete
	}
	return h.Succeed(200, map[string]string{"id": h.PathID})
}

// eventsToErase returns a tenant's events with the id in the path, or only the one that ?ordering_key= selects. If some
// partitions cannot be read, it returns an error and the events of the others.
func (h Handler) eventsToErase(tenant uint32) (found []Found, err error) {
	lookup := h.lookupInPath(tenant)
	if lookup.Keyed {
		f, err := lookUpEvent(h.Partitions, lookup)
		if err != nil {
			return nil, err
		}
		return []Found{f}, nil
	}

	results, err := sameIDQuery.All(context.Background(), h.Partitions, lookup)
	for _, part := range results.Parts {
		for _, e := range part.Value {
			found = append(found, Found{storedEvent: storedEvent{Event: e}, partition: part.Partition})
		}
	}
	if len(found) == 0 {
		return nil, cmp.Or(err, errNotFoundWith(results.Warnings))
	}

	// Start with the events that still have their data, so that a repeated request continues where the first one
	// failed.
	slices.SortStableFunc(found, func(a, b Found) int { return cmp.Compare(a.Event.ErasedAt, b.Event.ErasedAt) })
	if len(results.Warnings) > 0 {
		err = relay.TryAgain(1,
			"the event's data is erased, but another event with this id may be on nodes that are down; "+
				"send the DELETE again, or add the event's ordering_key")
	}
	return found, err
}
