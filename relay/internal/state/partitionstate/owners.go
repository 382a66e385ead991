package partitionstate

import (
	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/cluster/compression"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// This file decides which bytes are compressed together between nodes. An event belongs to its tenant. Nothing else
// has an owner, because attempts and failures have the answers of receivers, which may contain secrets.

// CommandSpans returns the owners of a message that ends with a command, which begins at the offset start. It returns
// nil unless the command accepts events. Packs have no owner, because they are compressed already.
func CommandSpans(message []byte, start int) (spans compression.Spans) {
	d, _, ok := acceptBody(message[start:])
	if !ok {
		return nil
	}

	// The bytes before the first event are only numbers, so they can be part of its span.
	d.Sint() // Stamp
	for range d.Count() {
		e := readNewEvent(&d).Event
		spans.Add(len(message)-len(d.Rest()), ownerOfEvent(e.Tenant, e.Type))
	}

	if d.Malformed() {
		return nil
	}
	return spans
}

// RowOwners finds the owners of the rows of a state that doesn't change.
type RowOwners struct {
	state  state.Reader
	bodies map[uint64]compression.Owner // by sequence
}

// NewRowOwners returns the owners of the rows of r.
func NewRowOwners(r state.Reader) *RowOwners {
	return &RowOwners{state: r, bodies: map[uint64]compression.Owner{}}
}

// Of returns the owner of a row. It is fastest if it is called in the order of the keys.
func (o *RowOwners) Of(key, value []byte) (compression.Owner, error) {
	// A replica with a malformed key must still be able to send its state.
	const sequenceEnd, tenantEnd = 1 + 8, 1 + 4

	switch {
	case len(key) == sequenceEnd && key[0] == tableBody && !isPack(value):
		return o.ofBody(be64(key[1:]))
	case len(key) == sequenceEnd && key[0] == tableEvent:
		return ownerOfHeader(value), nil
	case len(key) > tenantEnd && key[0] == tableID:
		return compression.Owner(be32(key[1:])), nil
	}
	return compression.NoOwner, nil
}

// headersAhead is how many headers are read at once. A lookup for each body would cost as much as its compression.
const headersAhead = 1024

func (o *RowOwners) ofBody(sequence uint64) (compression.Owner, error) {
	if owner, ok := o.bodies[sequence]; ok {
		return owner, nil
	}

	clear(o.bodies)
	lower := state.KeyByNumber(tableEvent, sequence)
	upper := state.KeyByNumber(tableEvent, sequence+headersAhead)
	err := o.state.Scan(lower, upper, false, func(key, header []byte) bool {
		o.bodies[be64(key[1:])] = ownerOfHeader(header)
		return true
	})
	return o.bodies[sequence], err
}

func ownerOfHeader(header []byte) compression.Owner {
	d := codec.NewReader(header)
	_, tenant := readHeaderStart(&d)
	d.Bytes() // ID
	return ownerOfEvent(tenant, d.String())
}

// ownerOfEvent returns no owner for a system event, because it contains the URL of a webhook and errors of a receiver.
func ownerOfEvent(tenant uint32, eventType string) compression.Owner {
	if relay.Reserved(eventType) {
		return compression.NoOwner
	}
	return compression.Owner(tenant)
}
