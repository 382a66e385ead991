package partitionstate

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// The index of references has a row for each hash in an event's header. The rows are divided into generations of
// consecutive events, so that new rows land among those of the newest generation only. DESIGN.md has the reasons.
const (
	generationBits = 18
	generationMask = 1<<generationBits - 1
)

// keyGeneration returns the start of the rows in the generation of an event. The newest generation sorts first, next
// to the other rows that are being written.
func keyGeneration(sequence uint64) []byte {
	key := append(make([]byte, 0, 12), tableReference)
	return binary.BigEndian.AppendUint32(key, ^uint32(sequence>>generationBits))
}

func keyReference(hash uint32, sequence uint64) []byte {
	offset := sequence & generationMask
	key := binary.BigEndian.AppendUint32(keyGeneration(sequence), hash)
	return append(key, byte(offset>>16), byte(offset>>8), byte(offset))
}

func sequenceOfReference(key []byte) uint64 {
	return uint64(^be32(key[1:]))<<generationBits | uint64(be32(key[8:])&generationMask)
}

// generationSpan returns the key range of the generation of an event.
func generationSpan(sequence uint64) [2][]byte {
	return [2][]byte{keyGeneration(sequence), nextKey(keyReference(1<<32-1, sequence|generationMask))}
}

// indexedType says that all events of a tenant's type, from a sequence on, are indexed by the same fields. A type has
// no row if its newest event is not indexed.
type indexedType struct {
	fields uint32 // reference.Fingerprint
	from   uint64
}

func keyIndexedType(tenant uint32, name string) []byte {
	return state.KeyByName(tableIndexedType, tenant, name)
}

func (i indexedType) encode() []byte {
	return codec.AppendUints([]byte{0}, uint64(i.fields), i.from)
}

func decodeIndexedType(v []byte) (indexedType, error) {
	d := codec.NewRow(v)
	row := indexedType{fields: d.Uint32(), from: d.Uint()}
	return row, d.End()
}

// maxCachedTypes limits FSM.indexedFields.
const maxCachedTypes = 1 << 15

// indexReferences adds a new event to the index of references.
func (a *applier) indexReferences(e *relay.Event) {
	for _, hash := range e.References {
		a.set(keyReference(hash, e.Sequence), nil)
	}

	cache := a.fsm.indexedFields
	term := indexTerm{indexType, e.Tenant, e.Type}
	if fields, ok := cache[term]; ok && fields == e.IndexedFields {
		return
	}
	if len(cache) >= maxCachedTypes {
		clear(cache)
	}
	cache[term] = e.IndexedFields

	key := keyIndexedType(e.Tenant, e.Type)
	row, _, err := state.Load(a, key, decodeIndexedType)
	a.setErr(err)
	switch e.IndexedFields {
	case row.fields:
	case 0:
		a.delete(key)
	default:
		a.set(key, indexedType{e.IndexedFields, e.Sequence}.encode())
	}
}

// unindexReferences deletes the rows of events in the order of their keys, which is cheaper for the storage.
func (a *applier) unindexReferences(events ...*relay.Event) {
	var keys [][]byte
	for _, e := range events {
		for _, hash := range e.References {
			keys = append(keys, keyReference(hash, e.Sequence))
		}
	}

	slices.SortFunc(keys, bytes.Compare)
	for _, key := range keys {
		a.delete(key)
	}
}

// appendReferences appends the part of an event's header that has its references.
func appendReferences(b []byte, e *relay.Event) []byte {
	b = binary.BigEndian.AppendUint32(b, e.IndexedFields)
	b = binary.AppendUvarint(b, uint64(len(e.References)))
	for _, hash := range e.References {
		b = binary.BigEndian.AppendUint32(b, hash)
	}
	return b
}

func readReferences(d *codec.Reader, e *relay.Event) {
	e.IndexedFields = readFixed32(d)
	n := d.Count()
	onlyInherited := e.Cause != nil && n > 0
	if e.IndexedFields == 0 && !onlyInherited {
		d.Fail()
	}

	if n > 0 {
		e.References = make([]uint32, n)
		for i := range e.References {
			e.References[i] = readFixed32(d)
		}
	}
}

func readFixed32(d *codec.Reader) uint32 {
	if b := d.Take(4); b != nil {
		return be32(b)
	}
	return 0
}
