package source

import (
	"hash/maphash"
	"math"
	"slices"
	"time"
)

const (
	// pageRows is how many rows one statement of a sweep looks at.
	pageRows = 5000
	// maxSeen is about how many rows one pass notes for the next.
	maxSeen = 50_000
	// deferTime is the least time for which the rows of a customer with too many pending deliveries are passed over.
	deferTime = 5 * time.Second
	// deferPasses extends deferTime to the time of this many passes, so that a large backlog causes little load.
	deferPasses = 10
	// restPasses is the least rest after a pass, as a multiple of its time. It leaves the database time for the store.
	restPasses = 2
)

// sweep finds the rows that can be published while customers are deferred: those of other customers that are not behind
// a waiting row of their ordering key. The table has no index for that, so the sweep passes over it in pages.
//
// Pages are read at different times, and a transaction can commit rows on both sides of the cursor in between. So a row
// with a key is published only by the pass after the one that saw it. That pass began after the row's commit, and
// therefore meets all earlier rows of the key.
//
// At the end of the table, a pass keeps looking for new rows. When the sweep is over, the reader starts with the lowest
// row again. That gives the deferred customers another try, and finds the rows that were committed behind the cursor.
type sweep struct {
	deferred   map[string]bool // customers
	endsAt     time.Time       // zero until a pass has reached the end of the table
	ready      []rowHead       // of the last page, to be published before the next is read
	seenBefore map[rowID]bool  // seen of the previous pass

	// The current pass.
	cursor     int64
	blocked    keyFilter       // keys that wait for a deferred customer
	seen       map[rowID]bool  // rows that wait for the next pass
	seenKeys   map[string]bool // their keys
	readTime   time.Duration   // spent on pages
	nextPassAt time.Time       // zero until this pass has gone as far as it can
}

// newSweep returns a sweep whose first pass can already publish the given rows.
func newSweep(seen []rowHead) *sweep {
	s := &sweep{deferred: map[string]bool{}, seen: map[rowID]bool{}}
	for _, head := range seen {
		s.seen[head.rowID] = true
	}

	s.startPass()
	return s
}

func (s *sweep) startPass() {
	s.cursor = math.MinInt64
	s.blocked.reset()
	s.seenBefore = s.seen
	s.seen = map[rowID]bool{}
	s.seenKeys = map[string]bool{}
	s.readTime = 0
	s.nextPassAt = time.Time{}
}

// resting reports whether the pass has gone as far as it can, and its rows are published.
func (s *sweep) resting() bool { return !s.nextPassAt.IsZero() && len(s.ready) == 0 }

// rested reports whether another pass may start.
func (s *sweep) rested() bool { return s.resting() && !time.Now().Before(s.nextPassAt) }

// over reports whether it is time to try the deferred customers again.
func (s *sweep) over() bool { return s.rested() && !s.endsAt.IsZero() && time.Now().After(s.endsAt) }

// advance reads a page, unless rows are ready. readPage returns the rows after a position, and whether there are more.
func (s *sweep) advance(readPage func(after int64) (page []rowHead, more bool, err error)) error {
	if s.rested() && len(s.seen) > 0 {
		s.startPass()
	}
	if len(s.ready) > 0 || len(s.seen) >= maxSeen {
		return nil
	}

	began := time.Now()
	page, more, err := readPage(s.cursor)
	if err != nil {
		return err
	}
	s.readTime += time.Since(began)

	for _, head := range page {
		s.classify(head)
		s.cursor = head.position
	}

	if s.nextPassAt.IsZero() && (!more || len(s.seen) >= maxSeen) {
		s.nextPassAt = time.Now().Add(restPasses * s.readTime)
	}
	if s.endsAt.IsZero() && !more {
		s.endsAt = time.Now().Add(max(deferTime, deferPasses*s.readTime))
	}
	return nil
}

func (s *sweep) classify(head rowHead) {
	switch {
	case s.deferred[head.customer]:
		s.blocked.add(head.key)
	case head.key == "":
		s.ready = append(s.ready, head)
	case s.blocked.mayHave(head.key):
	case s.seenBefore[head.rowID] && !s.seenKeys[head.key]:
		s.ready = append(s.ready, head)
	default:
		s.seen[head.rowID] = true
		s.seenKeys[head.key] = true
	}
}

// settle takes the outcomes of the first ready rows, or of the batch that caused the sweep. rows must not be empty.
func (s *sweep) settle(rows []*row) {
	waits := map[rowID]bool{}
	deferredRows := map[rowID]bool{} // an UPDATE may have changed their customer since the page was read
	deferredKeys := map[string]bool{}
	for _, r := range rows {
		waits[r.rowID] = r.waits()
		deferredRows[r.rowID] = r.outcome == deferred

		// A row that is behind a deferred one of its key says nothing about its own customer.
		if e := &r.event; r.outcome == deferred && !deferredKeys[e.OrderingKey] && e.Customer != "" {
			s.deferred[e.Customer] = true
			deferredKeys[e.OrderingKey] = e.OrderingKey != ""
		}
	}

	last := rows[len(rows)-1].position
	s.ready = slices.DeleteFunc(s.ready, func(head rowHead) bool { return head.position <= last && !waits[head.rowID] })

	// s.blocked can't decide this, because it also has the keys of later rows in the page.
	blockedKeys := map[string]bool{}
	var stillReady []rowHead
	for _, head := range s.ready {
		if deferredRows[head.rowID] || s.deferred[head.customer] || blockedKeys[head.key] {
			blockedKeys[head.key] = head.key != ""
			s.blocked.add(head.key)
		} else {
			stillReady = append(stillReady, head)
		}
	}
	s.ready = stillReady
}

// keyFilter is a Bloom filter, so that any number of keys fits into the reader's memory. With a million keys, it takes
// one other key in 1,500 for one of them. That only delays the key, because each pass has another seed.
type keyFilter struct {
	seed maphash.Seed
	bits [filterBits / 8]byte
}

const filterBits = 1 << 25

func (f *keyFilter) reset() {
	f.seed = maphash.MakeSeed()
	clear(f.bits[:])
}

func (f *keyFilter) bitsOf(key string) [3]uint64 {
	hash := maphash.String(f.seed, key)
	step := hash >> 32
	return [3]uint64{hash % filterBits, (hash + step) % filterBits, (hash + 2*step) % filterBits}
}

func (f *keyFilter) add(key string) {
	for _, bit := range f.bitsOf(key) {
		f.bits[bit/8] |= 1 << (bit % 8)
	}
}

func (f *keyFilter) mayHave(key string) bool {
	for _, bit := range f.bitsOf(key) {
		if f.bits[bit/8]&(1<<(bit%8)) == 0 {
			return false
		}
	}
	return true
}
