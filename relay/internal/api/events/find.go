package events

import (
	"context"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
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

// Find returns the event that the field event_id selects.
func (e *Ref) Find(partitions Finder, tenant uint32) (Found, error) {
	f, err := lookUpEvent(partitions, tenant, e.id, e.key, e.keyed)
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

// Found is an event with its partition.
type Found struct {
	Event     *relay.Event
	partition int
	reader    state.Reader
	warnings  []relay.Warning // about data that may be missing in reader
}

// find returns the event in the path. If there are several events with this id, ?ordering_key= selects one.
func (h Handler) find() (Found, error) {
	query := h.QueryArgs()
	return lookUpEvent(h.Partitions, h.Tenant, h.PathID, string(query.Peek("ordering_key")), query.Has("ordering_key"))
}

// lookUpEvent searches the partition that the event hashes to, then all others.
func lookUpEvent(partitions Finder, tenant uint32, id, key string, keyed bool) (f Found, err error) {
	search := func(partition int, reader state.Reader) (bool, error) {
		sequences, err := partitionstate.FindEvents(reader, tenant, id)
		if err != nil {
			return false, err
		}
		for _, sequence := range sequences {
			e, err := partitionstate.LoadEvent(reader, sequence)
			if err != nil {
				return false, err
			}
			if e != nil && (!keyed || e.OrderingKey == key) {
				f = Found{Event: e, partition: partition, reader: reader}
				return true, nil
			}
		}
		return false, nil
	}
	warnings, err := partitions.FindEvent(context.Background(), tenant, key, id, search)
	if err == nil && f.Event == nil {
		err = errNoEvent()
	}
	f.warnings = warnings
	return f, err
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
	return &relay.Error{Code: relay.CodeConflict, Field: "event_id", Message: why}
}
