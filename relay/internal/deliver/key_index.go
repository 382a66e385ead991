package deliver

import (
	"cmp"
	"iter"
	"slices"
)

// keyIndex finds the unread events of an ordering key. The lanes of a partition share it, so a burst takes about ten
// bytes for each event with a key, however many webhooks get it. Only Dispatcher.run uses it.
type keyIndex struct {
	// An entry has the event's place in its chunk, followed by the low bits of its ordering group. Each bucket is
	// ascending.
	buckets map[keyBucket][]uint64
	entries int
	kept    int // entries after the last sweep
}

// keyBucket is a chunk of consecutive sequences and the highest bits of ordering groups.
type keyBucket struct {
	chunk uint64
	hash  uint8
}

const (
	// A lookup reads one bucket of each chunk, so it sees one of 256 entries. Chunks keep inserts cheap if one key has
	// most events.
	chunkBits = 16
	groupBits = 64 - chunkBits
	groupMask = 1<<groupBits - 1
)

func bucketOf(sequence, orderingGroup uint64) keyBucket {
	return keyBucket{chunk: sequence >> chunkBits, hash: uint8(orderingGroup >> 56)}
}

func (b keyBucket) sequenceOf(entry uint64) uint64 { return b.chunk<<chunkBits | entry>>groupBits }

// add adds an event, unless the index has it.
func (x *keyIndex) add(sequence, orderingGroup uint64) {
	if x.buckets == nil {
		x.buckets = map[keyBucket][]uint64{}
	}

	b := bucketOf(sequence, orderingGroup)
	entry := sequence<<groupBits | orderingGroup&groupMask
	if at, found := slices.BinarySearch(x.buckets[b], entry); !found {
		x.buckets[b] = slices.Insert(x.buckets[b], at, entry)
		x.entries++
	}
}

// between returns the events of an ordering group with from <= sequence < to, the newest first.
func (x *keyIndex) between(orderingGroup, from, to uint64) iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		for end := to; end > from; end = (end - 1) >> chunkBits << chunkBits {
			b := bucketOf(end-1, orderingGroup)
			n, _ := slices.BinarySearchFunc(x.buckets[b], to, func(entry, to uint64) int {
				return cmp.Compare(b.sequenceOf(entry), to)
			})

			for _, entry := range slices.Backward(x.buckets[b][:n]) {
				sequence := b.sequenceOf(entry)
				if sequence < from || (entry^orderingGroup)&groupMask == 0 && !yield(sequence) {
					return
				}
			}
		}
	}
}

// hasDoubled reports whether a sweep would cost no more than the entries that were added since the last one.
func (x *keyIndex) hasDoubled() bool { return x.entries > 2*x.kept }

// sweep removes the events that are not needed.
func (x *keyIndex) sweep(needed func(sequence uint64) bool) {
	x.entries = 0
	for b, entries := range x.buckets {
		entries = slices.DeleteFunc(entries, func(entry uint64) bool { return !needed(b.sequenceOf(entry)) })
		x.entries += len(entries)

		switch {
		case len(entries) == 0:
			delete(x.buckets, b)
		case len(entries) < cap(entries)/2:
			x.buckets[b] = slices.Clone(entries)
		default:
			x.buckets[b] = entries
		}
	}
	x.kept = x.entries
}
