package partitionstate

import (
	"encoding/binary"

	"github.com/omnisales/edgerelay/relay"
)

// The index of events refers to blocks of 256 sequences, not to single events. For each tenant, event type and webhook
// there is one row per block that contains such an event. So the index costs a few bytes per event, and a search reads
// only blocks with at least one candidate.
const blockBits = 8

// BlockOf returns the block of an event.
func BlockOf(sequence uint64) uint64 { return sequence >> blockBits }

// blockSpan returns the first and the last sequence of a block.
func blockSpan(block uint64) (first, last uint64) {
	return block << blockBits, block<<blockBits | (1<<blockBits - 1)
}

// Kinds of index rows. The row of a webhook needs no tenant, because ordinals are unique across tenants.
const (
	indexTenant  byte = 'a' // tenant u32
	indexType    byte = 't' // tenant u32, type, NUL
	indexWebhook byte = 'w' // webhook u32
)

// indexTerm is a property by which events are found.
type indexTerm struct {
	kind   byte
	number uint32 // ordinal of the tenant or webhook
	name   string // event type
}

// key returns the key of the term's row for a block.
func (i indexTerm) key(block uint64) []byte {
	b := append(make([]byte, 0, 16+len(i.name)), tableIndex, i.kind)
	b = binary.BigEndian.AppendUint32(b, i.number)
	if i.kind == indexType {
		b = append(append(b, i.name...), 0)
	}
	return binary.BigEndian.AppendUint64(b, block)
}

// eachIndexTerm calls fn for each term by which the event can be found.
func eachIndexTerm(e *relay.Event, fn func(indexTerm)) {
	fn(indexTerm{indexTenant, e.Tenant, ""})
	fn(indexTerm{indexType, e.Tenant, e.Type})
	for _, t := range e.Targets {
		fn(indexTerm{indexWebhook, t.Webhook, ""})
	}
}

// indexCache remembers which rows of the newest block were written, so that each is written once. It only saves writes:
// a replica that starts without it ends up with the same rows.
type indexCache struct {
	block    uint64
	webhooks map[uint32]bool
	others   map[indexTerm]bool
}

// isNew reports whether a row of a block may be missing. The next call for the same row returns false.
func (i *indexCache) isNew(block uint64, x indexTerm) bool {
	if i.webhooks == nil || i.block != block {
		*i = indexCache{block, map[uint32]bool{}, map[indexTerm]bool{}}
	}
	if x.kind == indexWebhook { // with many targets, most terms are webhooks: this map is cheaper
		if i.webhooks[x.number] {
			return false
		}
		i.webhooks[x.number] = true
		return true
	}
	if i.others[x] {
		return false
	}
	i.others[x] = true
	return true
}

// index adds an event to the index.
func (a *applier) index(e *relay.Event) {
	block := BlockOf(e.Sequence)
	eachIndexTerm(e, func(x indexTerm) {
		if a.fsm.block.isNew(block, x) {
			a.set(x.key(block), nil)
		}
	})
}

// unindex deletes the index rows to which no remaining event belongs. deleted must be ascending.
func (a *applier) unindex(deleted []*relay.Event) {
	a.unindexReferences(deleted...)
	for _, e := range deleted {
		a.forgetErasedID(e)
	}

	a.fsm.block = indexCache{}
	for len(deleted) > 0 {
		block := BlockOf(deleted[0].Sequence)
		first, last := blockSpan(block)
		n := 0
		for n < len(deleted) && deleted[n].Sequence <= last {
			n++
		}
		keep := map[indexTerm]bool{} // also rows that were deleted already
		for _, e := range a.headers(first, last) {
			eachIndexTerm(e, func(x indexTerm) { keep[x] = true })
		}
		for _, e := range deleted[:n] {
			eachIndexTerm(e, func(x indexTerm) {
				if !keep[x] {
					keep[x] = true
					a.delete(x.key(block))
				}
			})
		}
		deleted = deleted[n:]
	}
}
