package clock

import (
	"encoding/json"
	"time"
)

const (
	// trustedAfter is how long a clock that jumped ahead must keep its new time until data is deleted by it.
	trustedAfter = 24 * time.Hour
	// maxDowntime is the longest time that a node may have been down. If more time has passed at its next start, the
	// clock counts as having jumped. It includes saveEvery.
	maxDowntime = 2 * time.Hour
	saveEvery   = 10 * time.Minute
)

// trust tracks jumps of the time that the node uses. Times are stored as origins, in unix ns: wall time minus the time
// elapsed since the Clock was created. An origin changes only when a clock is set.
type trust struct {
	origin   int64
	jumpedTo int64         // where the clock jumped ahead to; the earliest of several times
	jumpedAt time.Duration // elapsed time of that jump; 0: there was none
	// setBackFrom is the time from which the clock was set back; 0: it was not. Returning to that time does not count
	// as a jump ahead.
	setBackFrom int64
	lastJump    time.Duration // elapsed time of the last jump in either direction
	// wasAhead is true if the clock has been ahead, so that data written meanwhile has a time in the future.
	wasAhead bool
}

// update takes the origin of the time that the node uses now, and reports whether the time has jumped.
func (t *trust) update(origin int64, elapsed time.Duration) (jumped bool) {
	switch ahead := time.Duration(origin - t.origin); {
	case ahead < -MaxOffset: // the clock was set back; deleting data later does no harm
		*t = trust{origin: origin, setBackFrom: max(t.origin, t.setBackFrom), lastJump: elapsed}
		return true
	case ahead <= MaxOffset:
		if jumped = t.jumpedAt != 0; jumped {
			t.lastJump = elapsed
		}
		t.origin, t.jumpedAt = origin, 0
	case t.setBackFrom != 0 && possibleDowntime(time.Duration(origin-t.setBackFrom)):
		*t = trust{origin: origin, lastJump: elapsed}
		return true
	case t.jumpedAt == 0:
		t.jumpedTo, t.jumpedAt, t.lastJump, t.wasAhead = origin, max(elapsed, 1), elapsed, true
		return true
	default:
		t.jumpedTo = min(t.jumpedTo, origin)
		if jumped = elapsed-t.jumpedAt >= trustedAfter; jumped {
			*t = trust{origin: t.jumpedTo, lastJump: elapsed}
		}
	}
	return jumped
}

// possibleDowntime reports whether the node may simply have been down for as long as its clock is ahead.
func possibleDowntime(ahead time.Duration) bool { return -MaxOffset <= ahead && ahead <= maxDowntime }

// Expiry returns the time by which data is deleted. ok is false while no data may be deleted, because the machine's
// clock is wrong or no majority agrees on the time.
func (c *Clock) Expiry() (now time.Time, ok bool) {
	switch c.State() {
	case Alone, Unconfirmed:
		c.mu.Lock()
		defer c.mu.Unlock()
		origin, elapsed := c.read()
		return time.Unix(0, min(origin, c.trust.origin)+int64(elapsed)), true
	case Agreed:
		return c.Now(), true
	}
	return time.Time{}, false
}

// Unconfirmed returns how far the clock of a single node has jumped ahead, while no data is deleted by its new time
// yet. Otherwise it returns 0.
func (c *Clock) Unconfirmed() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.trust.jumpedAt == 0 || c.reference.Load().state != Alone {
		return 0
	}
	origin, _ := c.read()
	return time.Duration(origin - c.trust.origin)
}

// Confirm accepts the time that the node uses now, because an operator has confirmed it. It returns false if no
// majority agrees on the time.
func (c *Clock) Confirm() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	origin, elapsed := c.read()
	s := *c.reference.Load()
	switch s.state {
	case Starting, Disputed:
		return false
	case Alone:
		s.origin = origin
	}
	c.trust = trust{origin: s.origin, wasAhead: true, lastJump: elapsed}
	c.save(s.origin, elapsed)
	return true
}

// Certain reports whether stored times that are later than Now are certainly wrong. If the clock was set back, they may
// be right. So it returns true only if the clock was seen to be ahead before, or if an operator has confirmed the time.
// In a cluster whose nodes agree, a day without a jump is enough.
func (c *Clock) Certain() bool {
	state := c.State()
	if state != Alone && state != Agreed {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	origin, elapsed := c.read()
	if state == Alone && !near(origin-c.trust.origin, MaxOffset) {
		return false // the clock has just jumped, and Tick has not noticed yet
	}
	return c.trust.jumpedAt == 0 && (c.trust.wasAhead || state == Agreed && elapsed-c.trust.lastJump >= trustedAfter)
}

// record is the stored form of trust. Its times are in unix ms, as of when it was written.
type record struct {
	Now         int64 `json:"now"`              // the time that the node used
	Trusted     int64 `json:"trusted"`          // the time by which data is deleted
	JumpedTo    int64 `json:"later,omitempty"`  // the time to which the clock jumped ahead, if that is not trusted yet
	SetBackFrom int64 `json:"before,omitempty"` // the time from which the clock was set back
	SinceJump   int64 `json:"held_ms"`          // time since the last jump
	WasAhead    bool  `json:"strayed,omitempty"`
}

// Resume restores what an earlier run of the node has recorded, and sets the function that records it from now on.
// recorded is nil if there is no record. A damaged record counts as an unknown time: the clock is treated as if it had
// just jumped. Call Resume before all other methods.
func (c *Clock) Resume(recorded []byte, write func([]byte) error) {
	c.write, c.saved = write, -saveEvery // the first Tick writes a record, because the node may not run for long
	if recorded == nil {
		return
	}
	var r record
	if json.Unmarshal(recorded, &r) != nil {
		r = record{}
	}
	c.trust = r.resume(c.Machine().UnixMilli())
}

// resume returns the trust that follows from a record, at a time of the machine's clock.
func (r *record) resume(now int64) trust {
	const ms = int64(time.Millisecond)
	since := func(then int64) time.Duration { return time.Duration(now-then) * time.Millisecond }
	lastJump := -time.Duration(r.SinceJump) * time.Millisecond
	switch {
	case possibleDowntime(since(r.Trusted)):
		return trust{origin: now * ms, setBackFrom: r.SetBackFrom * ms, lastJump: lastJump, wasAhead: r.WasAhead}
	case now < r.Trusted:
		return trust{origin: now * ms, setBackFrom: max(r.Trusted, r.SetBackFrom) * ms}
	case r.SetBackFrom != 0 && possibleDowntime(since(r.SetBackFrom)):
		return trust{origin: now * ms}
	}
	t := trust{origin: r.Trusted * ms, jumpedTo: now * ms, jumpedAt: 1, wasAhead: true}
	if r.JumpedTo != 0 && now >= r.Now { // the clock is still ahead, and trustedAfter continues to run
		t.jumpedTo, t.jumpedAt, t.lastJump = r.JumpedTo*ms, min(lastJump, -1), lastJump
		if possibleDowntime(since(r.Now)) {
			down := now - r.Now
			t.origin, t.jumpedTo = t.origin+down*ms, t.jumpedTo+down*ms
		}
	}
	return t
}

// save records the trust. An error is ignored until the next call: without a record, the node trusts its clock less
// after a restart, not more.
func (c *Clock) save(origin int64, elapsed time.Duration) {
	c.saved = elapsed
	if c.write == nil {
		return
	}
	ms := func(origin int64) int64 {
		if origin == 0 {
			return 0
		}
		return (origin + int64(elapsed)) / int64(time.Millisecond)
	}
	t := &c.trust
	r := record{
		Now:         ms(origin),
		Trusted:     ms(min(origin, t.origin)),
		SetBackFrom: ms(t.setBackFrom),
		SinceJump:   (elapsed - t.lastJump).Milliseconds(),
		WasAhead:    t.wasAhead,
	}
	if t.jumpedAt != 0 {
		r.JumpedTo = ms(t.jumpedTo)
	}
	if b, err := json.Marshal(&r); err == nil {
		_ = c.write(b)
	}
}
