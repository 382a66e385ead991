package events

import (
	"context"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/query"
)

// Ref selects an event in a request body, by its id and, if several events have this id, by its ordering key.
type Ref struct {
	id, key       string
	Single, keyed bool // whether id and key were given
}

// Read reads the field event_id or ordering_key.
func (e *Ref) Read(name string, raw []byte) error {
	if name == "event_id" {
		e.Single = true
		return decode.String(raw, name, &e.id, 128)
	}
	e.keyed = true
	return decode.String(raw, name, &e.key, 128)
}

// Check validates the combination of the fields.
func (e *Ref) Check() error {
	if e.keyed && !e.Single {
		return relay.Invalid("ordering_key", "is only allowed with event_id; leave it out")
	}
	return nil
}

// TakeOrderingKey removes the field ordering_key and returns its value.
func (e *Ref) TakeOrderingKey() string {
	key := e.key
	e.key = ""
	e.keyed = false
	return key
}

// Find returns the event that the field event_id selects.
func (e *Ref) Find(partitions Finder, tenant uint32) (Found, error) {
	f, err := lookUpEvent(partitions, eventLookup{Tenant: tenant, ID: e.id, OrderingKey: e.key, Keyed: e.keyed})
	if e, ok := relay.AsError(err); ok {
		named := *e // other requests may have the same error
		named.Field = "event_id"
		err = &named
	}
	return f, err
}

func errNoEvent() error {
	return relay.NotFound("no such event; it was never published to this tenant, or is past its retention")
}

// withReach adds to errNoEvent how far back events are stored. It returns other errors unchanged.
func (h Handler) withReach(err error) error {
	if e, ok := relay.AsError(err); !ok || e.Code != relay.CodeNotFound {
		return err
	}

	since, known := h.StoredSince(web.OfIDs)
	switch {
	case !known:
		return err
	case since == 0:
		return relay.NotFound("no such event; this tenant has no recent events, and older ones are no longer stored")
	}

	wholeSeconds := (since + 999) / 1000
	return relay.NotFound("no such event; it was not published to this tenant after " + relay.FormatTime(wholeSeconds) +
		", and older events are not stored")
}

// Found is an event with its partition.
type Found struct {
	storedEvent
	partition int
	warnings  []relay.Warning // if the partition may lack its newest data
}

// lookupInPath selects the event in the path. If there are several with this id, ?ordering_key= selects one.
func (h Handler) lookupInPath(tenant uint32) eventLookup {
	args := h.QueryArgs()
	key := string(args.Peek("ordering_key"))
	return eventLookup{Tenant: tenant, ID: h.PathID, OrderingKey: key, Keyed: args.Has("ordering_key")}
}

// lookUpEvent first asks the partitions that the event hashes to, so that the state of the others does not matter if it
// is there. An event with an ordering key is elsewhere if the key is not given.
func lookUpEvent(partitions Finder, q eventLookup) (Found, error) {
	var warnings []relay.Warning
	for _, indexes := range [][]int{partitions.HashedTo(q.Tenant, q.OrderingKey, q.ID), nil} {
		scope := query.Scope{Partitions: indexes, Wait: query.FullWait}
		results, err := findQuery.In(context.Background(), partitions, q, scope)
		if err != nil {
			return Found{}, err
		}

		warnings = results.Warnings
		for _, part := range slices.Backward(results.Parts) {
			if part.Value == nil {
				continue
			}
			if !part.Stale {
				warnings = nil
			}
			return Found{*part.Value, part.Partition, warnings}, nil
		}
	}
	return Found{}, errNotFoundWith(warnings)
}

// errNotFoundWith returns the error for an event that no partition has returned.
func errNotFoundWith(warnings []relay.Warning) error {
	if len(warnings) == 0 {
		return errNoEvent()
	}
	message := "not found, but " + warnings[0].Message
	return relay.TryAgain(1, message)
}

// CheckHasData returns an error if the data of an event was deleted.
func CheckHasData(e *relay.Event) error {
	why := ""
	switch {
	case e.ErasedAt != 0:
		why = "the event's data was erased; publish the event again with a new id"
	case e.Data == nil:
		why = "the event's data was deleted early to free disk space; publish the event again with a new id"
	default:
		return nil
	}
	return relay.FieldConflict("event_id", why)
}
