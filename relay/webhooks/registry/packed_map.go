package registry

import (
	"encoding/binary"
	"reflect"
	"slices"
	"sync/atomic"
)

// packedMap stores one value per ordinal in packed form, several to a page, so that the garbage collector sees a few
// thousand pointer-free objects instead of a hundred thousand structs. Recently used values are also cached unpacked.
// Returned values are immutable. All methods except cached require Registry.mu.
type packedMap[T any] struct {
	pages map[uint32][]byte // by ordinal / pageSize
	cache [cacheSlots]atomic.Pointer[cacheEntry[T]]
}

type cacheEntry[T any] struct {
	ordinal uint32
	value   *T
}

const (
	// pageSize is the number of ordinals per page. A lookup scans the page.
	pageSize = 32
	// cacheSlots is the size of the cache. If a node has no higher ordinal, every value stays cached, at about 1 KB
	// each.
	cacheSlots = 4096
)

// cached returns a value if it is in the cache, otherwise nil.
func (p *packedMap[T]) cached(ordinal uint32) *T {
	if h := p.cache[ordinal%cacheSlots].Load(); h != nil && h.ordinal == ordinal {
		return h.value
	}
	return nil
}

// get returns a value and caches it, or returns nil if there is none.
func (p *packedMap[T]) get(ordinal uint32) *T {
	v := p.cached(ordinal)
	if v == nil {
		if v = p.peek(ordinal); v != nil {
			p.cache[ordinal%cacheSlots].Store(&cacheEntry[T]{ordinal, v})
		}
	}
	return v
}

// peek is get without caching, for callers that read many values.
func (p *packedMap[T]) peek(ordinal uint32) *T {
	if v := p.cached(ordinal); v != nil {
		return v
	}
	page := p.pages[ordinal/pageSize]
	from, to := findRecord(page, ordinal)
	if from == to {
		return nil
	}
	v, f := new(T), packedReader(page[from+recordHead:to])
	f.read(reflect.ValueOf(v).Elem())
	return v
}

// put adds a value, or replaces the ordinal's.
func (p *packedMap[T]) put(ordinal uint32, v *T) {
	p.drop(ordinal)
	page := p.pages[ordinal/pageSize]
	at := len(page)
	page = packValue(append(page, byte(ordinal%pageSize), 0, 0, 0, 0), reflect.ValueOf(v).Elem())
	binary.LittleEndian.PutUint32(page[at+1:], uint32(len(page)-at))
	p.pages[ordinal/pageSize] = page
	p.cache[ordinal%cacheSlots].Store(&cacheEntry[T]{ordinal, v})
}

func (p *packedMap[T]) drop(ordinal uint32) {
	if p.cached(ordinal) != nil {
		p.cache[ordinal%cacheSlots].Store(nil)
	}
	page := p.pages[ordinal/pageSize]
	from, to := findRecord(page, ordinal)
	switch {
	case from == to:
	case to-from == len(page):
		delete(p.pages, ordinal/pageSize)
	default:
		p.pages[ordinal/pageSize] = slices.Delete(page, from, to)
	}
}

func (p *packedMap[T]) clear() {
	p.pages = map[uint32][]byte{}
	for i := range p.cache {
		p.cache[i].Store(nil)
	}
}

// each calls fn for every ordinal, in any order.
func (p *packedMap[T]) each(fn func(ordinal uint32, v *T)) {
	for number, page := range p.pages {
		for at := 0; at < len(page); at += recordSize(page[at:]) {
			ordinal := number*pageSize + uint32(page[at])
			fn(ordinal, p.peek(ordinal))
		}
	}
}

// A record in a page has the ordinal's index in the page (1 byte), the size of the record (4 bytes) and the packed
// value.
const recordHead = 5

func recordSize(record []byte) int { return int(binary.LittleEndian.Uint32(record[1:])) }

// findRecord returns the range of an ordinal's record in a page. If there is none, from equals to.
func findRecord(page []byte, ordinal uint32) (from, to int) {
	for at := 0; at < len(page); at += recordSize(page[at:]) {
		if page[at] == byte(ordinal%pageSize) {
			return at, at + recordSize(page[at:])
		}
	}
	return 0, 0
}
