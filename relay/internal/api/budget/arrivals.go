package budget

import (
	"cmp"
	"os"
	"slices"
	"sync"
	"time"
)

const (
	// MaxPiece is the largest piece of a body that a request takes at once.
	MaxPiece = 256 << 10
	// pieceTime is how long a piece may take to arrive while others wait. A batch of 8 MiB that is this slow would miss
	// its time limit anyway.
	pieceTime = 2 * time.Second
	// checkEvery is how often slow bodies are looked for while others wait.
	checkEvery = pieceTime / 4
)

// arrivals counts the bodies that are being read, and those that wait to be processed.
type arrivals struct {
	total int
	part  int // for one sender
	// reserve is what large bodies leave of the total and of each part, for small ones.
	reserve int

	mu       sync.Mutex
	used     int
	usedBy   map[Sender]int
	reading  map[*arrival]time.Time // since when each has its current piece
	waiting  []*arrival
	checking bool // a call of check is scheduled
}

// arrival is one body. arrivals.mu guards the fields below interrupt.
type arrival struct {
	from      Sender
	interrupt func()

	held        int
	piece       int           // what it takes next
	rest        int           // the most that it still needs, with piece
	granted     chan struct{} // is closed when a piece that it waits for is taken
	interrupted bool
}

// newArrivals gives each sender a third, so that a tenant and those outside of it together leave a third to others.
func newArrivals(total int) arrivals {
	return arrivals{
		total:   total,
		part:    total / 3,
		reserve: total / 32,
		usedBy:  map[Sender]int{},
		reading: map[*arrival]time.Time{},
	}
}

// Take waits until the next piece of the body may be read. rest is the most that is still to come, with this piece.
// The error is ErrFull, or os.ErrDeadlineExceeded if the previous piece was too slow.
func (c *Claim) Take(piece, rest int) error {
	a := &c.budget.arrivals
	granted, err := a.ask(&c.body, piece, rest)
	if granted == nil {
		return err
	}

	began := time.Now()
	select {
	case <-granted:
	case <-time.After(MaxWait - c.waited):
		a.leave(&c.body)
		err = ErrFull
	}
	c.waited += time.Since(began)
	return err
}

// Arrived says that the body is complete, so it is not interrupted any more.
func (c *Claim) Arrived() {
	a := &c.budget.arrivals
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.reading, &c.body)
}

// ask takes a piece, or returns a channel that is closed once it has been taken.
func (a *arrivals) ask(b *arrival, piece, rest int) (granted <-chan struct{}, _ error) {
	a.mu.Lock()
	defer a.mu.Unlock()

	if b.interrupted {
		return nil, os.ErrDeadlineExceeded
	}
	delete(a.reading, b)

	// A body that is larger than a part counts as a whole part, because it could never be read otherwise.
	b.rest = min(rest, a.part-a.reserve-b.held)
	b.piece = min(piece, b.rest)
	if a.fits(b) {
		a.grant(b)
		return nil, nil
	}

	b.granted = make(chan struct{})
	a.waiting = append(a.waiting, b)
	a.checkLater()
	return b.granted, nil
}

// fits reports whether a body can take its next piece. All of its rest must be free, so that the body that has taken
// the last piece can always finish. Otherwise incomplete bodies could fill the budget, and wait for each other.
func (a *arrivals) fits(b *arrival) bool {
	return b.rest == 0 || a.fitsPart(b) && a.used+a.needs(b) <= a.total
}

func (a *arrivals) fitsPart(b *arrival) bool { return a.usedBy[b.from]+a.needs(b) <= a.part }

func (a *arrivals) needs(b *arrival) int {
	if b.held+b.rest <= SmallBody {
		return b.rest
	}
	return b.rest + a.reserve
}

func (a *arrivals) grant(b *arrival) {
	b.held += b.piece
	a.add(b.from, b.piece)
	a.reading[b] = time.Now()
}

func (a *arrivals) add(from Sender, bytes int) {
	a.used += bytes
	a.usedBy[from] += bytes
	if a.usedBy[from] == 0 {
		delete(a.usedBy, from)
	}
}

// leave returns the bytes of a body, and passes them on.
func (a *arrivals) leave(b *arrival) {
	a.mu.Lock()
	defer a.mu.Unlock()

	delete(a.reading, b)
	a.waiting = slices.DeleteFunc(a.waiting, func(w *arrival) bool { return w == b })
	if b.held == 0 {
		return
	}

	a.add(b.from, -b.held)
	b.held = 0
	a.wake(asManyAsCanFinish)
}

// wakePolicy says how many waiting bodies get their next piece.
type wakePolicy int

const (
	// asManyAsCanFinish keeps the other bodies from taking the rest of those that go first.
	asManyAsCanFinish wakePolicy = iota
	// allThatFit keeps a body that went first, but doesn't arrive, from holding up the others.
	allThatFit
)

// wake grants pieces. The sender that has least goes first, with the body that lacks least.
func (a *arrivals) wake(policy wakePolicy) {
	slices.SortStableFunc(a.waiting, func(x, y *arrival) int {
		return cmp.Or(cmp.Compare(a.usedBy[x.from], a.usedBy[y.from]), cmp.Compare(x.rest, y.rest))
	})

	var left []*arrival
	for _, w := range a.waiting {
		if !a.fits(w) {
			left = append(left, w)
			continue
		}

		a.grant(w)
		close(w.granted)
		if policy == asManyAsCanFinish {
			a.add(w.from, w.rest-w.piece)
			defer a.add(w.from, w.piece-w.rest)
		}
	}
	a.waiting = left
}

func (a *arrivals) checkLater() {
	if !a.checking && len(a.waiting) > 0 {
		a.checking = true
		time.AfterFunc(checkEvery, a.check)
	}
}

func (a *arrivals) check() {
	a.mu.Lock()
	defer a.mu.Unlock()

	a.wake(allThatFit)
	a.interruptSlow()
	a.checking = false
	a.checkLater()
}

// interruptSlow ends the slow bodies whose memory others wait for.
func (a *arrivals) interruptSlow() {
	fullParts := map[Sender]bool{}
	allFull := false
	for _, w := range a.waiting {
		if a.fitsPart(w) {
			allFull = true
		} else {
			fullParts[w.from] = true
		}
	}

	for b, since := range a.reading {
		if time.Since(since) >= pieceTime && (allFull || fullParts[b.from]) {
			delete(a.reading, b)
			b.interrupted = true
			b.interrupt()
		}
	}
}
