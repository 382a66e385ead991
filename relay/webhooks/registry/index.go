package registry

import (
	"encoding/binary"
	"hash/maphash"
	"slices"
)

// index finds webhooks by a text that belongs to a tenant. It stores digests instead of texts, and no pointer for a
// text with a single webhook, so that a hundred thousand channels cost the garbage collector nothing.
type index struct {
	seeds [2]maphash.Seed
	one   map[digest]uint32
	many  map[digest][]uint32 // ascending
}

// digest identifies a text. Its seeds are secret, so nobody can construct collisions. Among a million texts, a
// collision happens on one node in 10²⁶.
type digest [2]uint64

func newIndex() index {
	return index{seeds: [2]maphash.Seed{maphash.MakeSeed(), maphash.MakeSeed()}, one: map[digest]uint32{}, many: map[digest][]uint32{}}
}

// Kinds of texts.
const (
	byID byte = iota
	byPattern
	byCustomer // customer, NUL, pattern
	byOwner    // customer, or "" for the tenant
)

// appendKey appends the key of a text, or the start of it.
func appendKey(b []byte, tenant uint32, kind byte, text string) []byte {
	return append(append(binary.LittleEndian.AppendUint32(b, tenant), kind), text...)
}

func (i *index) digest(key []byte) digest {
	return digest{maphash.Bytes(i.seeds[0], key), maphash.Bytes(i.seeds[1], key)}
}

// find returns the webhooks of a key, ascending. If there is only one, the result uses buffer as its memory.
func (i *index) find(key []byte, buffer *[1]uint32) []uint32 {
	p := i.digest(key)
	if ordinal, ok := i.one[p]; ok {
		buffer[0] = ordinal
		return buffer[:]
	}
	return i.many[p]
}

func (i *index) add(key []byte, ordinal uint32) {
	p := i.digest(key)
	first, single := i.one[p]
	switch list := i.many[p]; {
	case single && first != ordinal:
		delete(i.one, p)
		i.many[p] = insertSorted([]uint32{first}, ordinal)
	case list != nil:
		i.many[p] = insertSorted(list, ordinal)
	default:
		i.one[p] = ordinal
	}
}

func (i *index) drop(key []byte, ordinal uint32) {
	p := i.digest(key)
	if first, single := i.one[p]; single && first == ordinal {
		delete(i.one, p)
		return
	}
	if list := removeSorted(i.many[p], ordinal); len(list) == 1 {
		delete(i.many, p)
		i.one[p] = list[0]
	} else if len(list) > 1 {
		i.many[p] = list
	}
}

func insertSorted(list []uint32, v uint32) []uint32 {
	at, found := slices.BinarySearch(list, v)
	if found {
		return list
	}
	return slices.Insert(list, at, v)
}

func removeSorted(list []uint32, v uint32) []uint32 {
	if at, found := slices.BinarySearch(list, v); found {
		return slices.Delete(list, at, at+1)
	}
	return list
}
