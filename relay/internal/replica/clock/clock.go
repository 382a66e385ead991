// Package clock gives a node the time that its cluster agrees on.
//
// The clock of one machine can be wrong by days. The damage cannot be undone: retention deletes events early, and
// receivers refuse signatures. So a node compares its machine's clock with those of the other nodes. If most nodes
// agree on another time, Now returns that time. Between two comparisons Now ignores a jump and measures elapsed time.
//
// A single node has no other clock to compare with, so it follows its machine's clock. But Expiry, the time by which
// data is deleted, follows a jump ahead only after a day, or when an operator confirms the time.
package clock

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// MaxOffset is how far a machine's clock may be from the agreed time. Beyond it, the node leads nothing and deletes
// nothing. Below it, Now corrects the time, and nothing else changes.
const MaxOffset = time.Minute

// State is what a node knows about its machine's clock.
type State int

const (
	// Starting: the clock was not compared yet.
	Starting State = iota
	// Alone: there is no other node to compare the clock with.
	Alone
	// Agreed: most nodes agree on a time, and this machine's clock shows it too.
	Agreed
	// Off: most nodes agree on a time, and this machine's clock shows another.
	Off
	// Disputed: no majority of the nodes agrees on a time.
	Disputed
	// Unconfirmed: the clock of a single node has jumped ahead. No data is deleted by the new time yet.
	Unconfirmed
)

// String returns the state as the API shows it.
func (s State) String() string {
	return [...]string{"starting", "alone", "agreed", "off", "disputed", "unconfirmed"}[s]
}

// Clock is safe for concurrent use.
type Clock struct {
	machine   func() (now time.Time, elapsed time.Duration)
	reference atomic.Pointer[reference]

	mu    sync.Mutex // guards changes of reference and trust
	trust trust
	write func([]byte) error // stores the record; nil: it is not stored
	saved time.Duration      // elapsed time of the last write
}

// reference is the agreed time, as last compared. Now adds the elapsed time to it. A stored value is immutable.
type reference struct {
	state  State
	origin int64 // the agreed time at which the Clock was created, unix ns
}

// New returns a Clock that reads a machine's clock with machine, or with time.Now if machine is nil.
func New(machine func() time.Time) *Clock {
	began := time.Now()
	c := &Clock{machine: func() (time.Time, time.Duration) {
		now := time.Now()
		return now, now.Sub(began)
	}}
	if machine != nil {
		c.machine = func() (time.Time, time.Duration) { return machine(), time.Since(began) }
	}
	origin, _ := c.read()
	c.reference.Store(&reference{Starting, origin})
	c.trust.origin = origin
	return c
}

// read returns the time at which the Clock was created, according to what the machine's clock shows now. It changes
// when the machine's clock is set.
func (c *Clock) read() (origin int64, elapsed time.Duration) {
	now, elapsed := c.machine()
	return now.UnixNano() - int64(elapsed), elapsed
}

// Machine returns the time that the machine's clock shows.
func (c *Clock) Machine() time.Time {
	now, _ := c.machine()
	return now
}

// Now returns the time that the nodes agree on.
func (c *Clock) Now() time.Time {
	now, elapsed := c.machine()
	s := c.reference.Load()
	if s.state <= Alone || near(now.UnixNano()-int64(elapsed)-s.origin, relay.MaxClockSkew) {
		return now
	}
	return time.Unix(0, s.origin+int64(elapsed))
}

// near reports whether a difference in ns is within a limit.
func near(ns int64, limit time.Duration) bool { return time.Duration(ns).Abs() <= limit }

// Started reports whether the machine's clock has been compared.
func (c *Clock) Started() bool { return c.reference.Load().state != Starting }

// State returns what is known about the machine's clock. A clock that has just jumped is disputed until it is compared.
func (c *Clock) State() State {
	s := c.reference.Load()
	switch origin, _ := c.read(); {
	case s.state == Agreed && !near(origin-s.origin, MaxOffset):
		return Disputed
	case s.state == Alone && c.Unconfirmed() > 0:
		return Unconfirmed
	}
	return s.state
}

// Tick follows the small corrections that NTP makes, and reports whether the machine's clock has jumped since it was
// compared. The node calls it every second.
func (c *Clock) Tick() (jumped bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	origin, elapsed := c.read()
	switch s := c.reference.Load(); {
	case s.state <= Alone:
		c.reference.Store(&reference{s.state, origin})
		if c.trust.update(origin, elapsed) || elapsed-c.saved > saveEvery {
			c.save(origin, elapsed)
		}
	case !near(origin-s.origin, relay.MaxClockSkew):
		jumped = s.state != Off
	case s.state == Off: // the clock was set to the right time
		jumped = true
	default:
		c.reference.Store(&reference{s.state, origin})
	}
	return jumped
}

// Compare compares the machine's clock with those of other nodes. others has how far each is ahead of Now. nodes is the
// number of all nodes, including this one and those that did not answer.
func (c *Clock) Compare(others []time.Duration, nodes int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	origin, elapsed := c.read()
	s := *c.reference.Load()
	if s.state <= Alone { // until now, Now returned the machine's time
		s.origin = origin
	}
	own := time.Duration(origin - s.origin)
	ahead, sure := agreed(append(slices.Clone(others), own), nodes)
	switch {
	case nodes <= 1:
		s = reference{Alone, origin}
	case !sure:
		if s.state == Starting { // there is no earlier agreed time to continue from
			s.origin += int64(ahead)
		}
		s.state = Disputed
	case (own - ahead).Abs() <= relay.MaxClockSkew:
		s = reference{Agreed, origin}
	default:
		if ahead.Abs() > relay.MaxClockSkew/4 { // a smaller difference may be the time that the responses took
			s.origin += int64(ahead)
		}
		if s.state = Agreed; (own - ahead).Abs() > MaxOffset {
			s.state = Off
		}
	}
	c.reference.Store(&s)
	if s.state == Agreed || s.state == Off {
		if c.trust.update(s.origin, elapsed) || elapsed-c.saved > saveEvery {
			c.save(s.origin, elapsed)
		}
	}
}

// agreed returns the median, the earlier of two, and reports whether a majority of the nodes is close to it.
func agreed(ahead []time.Duration, nodes int) (middle time.Duration, sure bool) {
	slices.Sort(ahead)
	middle = ahead[(len(ahead)-1)/2]
	same := 0
	for _, d := range ahead {
		if (d - middle).Abs() <= MaxOffset {
			same++
		}
	}
	return middle, same > nodes/2
}
