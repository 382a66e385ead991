package cluster

import (
	"bytes"

	"github.com/omnisales/edgerelay/cluster/compression"
)

// Compressible is a StateMachine whose data travels compressed. Only bytes to which it assigns an owner are compressed.
// Its methods may be called from any goroutine. The machine of relay/internal/replica/partition implements it.
type Compressible interface {
	// EntrySpans returns the owners of an entry's bytes, or nil if there are none.
	EntrySpans(data []byte) compression.Spans
	// RowOwners returns a function that is called for the rows of a state, in the order of their keys.
	RowOwners(state View) RowOwner
}

// RowOwner returns the owner of a row's key and value.
type RowOwner func(key, value []byte) (compression.Owner, error)

// minCompressed is the size from which entries and calls are compressed. A smaller one would save at most one packet,
// and a sync writes a whole page anyway.
const minCompressed = 2 << 10

// CompressCalls makes Call compress the requests of a method. spansOf returns the owners of a request's bytes.
func (n *Node) CompressCalls(method uint8, spansOf func(request []byte) compression.Spans) {
	n.callSpans[method].Store(&spansOf)
}

// compressRequest returns the block that replaces the request of a call, or nil.
func (n *Node) compressRequest(method uint8, request []byte) []byte {
	spansOf := n.callSpans[method].Load()
	if spansOf == nil {
		return nil
	}
	return compress(request, *spansOf, MaxCall)
}

// compressEntry returns the block that other nodes get instead of an entry's data, or nil.
func (g *Group) compressEntry(data []byte) []byte {
	machine, ok := g.machine.(Compressible)
	if !ok {
		return nil
	}
	return compress(data, machine.EntrySpans, MaxEntry)
}

// compress returns data as a block. It returns nil if the data is small, is larger than limit, has no owner, or
// does not shrink.
func compress(data []byte, spansOf func([]byte) compression.Spans, limit int) []byte {
	if len(data) < minCompressed || len(data) > limit {
		return nil
	}
	spans := spansOf(data)
	if len(spans) == 0 {
		return nil
	}

	buf := entryBuffers.Get().(*[]byte)
	defer entryBuffers.Put(buf)

	*buf = compression.Append((*buf)[:0], data, spans)
	if len(*buf) >= len(data) {
		return nil
	}
	return bytes.Clone(*buf)
}
