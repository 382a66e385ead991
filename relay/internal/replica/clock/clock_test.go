package clock

import (
	"testing"
	"testing/synctest"
	"time"
)

const day = 24 * time.Hour

// machine is a machine's clock that tests can set.
type machine struct{ ahead time.Duration }

func (m *machine) now() time.Time { return time.Now().Add(m.ahead) }

// shows checks that a clock shows the right time plus want, in virtual time.
func shows(t *testing.T, c *Clock, want time.Duration) {
	t.Helper()
	if got := time.Until(c.Now()); (got - want).Abs() > 2*time.Second {
		t.Errorf("the clock is %v ahead, not %v", got, want)
	}
}

// run calls Tick every second, as a node does, and returns the number of jumps.
func run(c *Clock, d time.Duration) (jumps int) {
	for range int(d / time.Second) {
		time.Sleep(time.Second)
		if c.Tick() {
			jumps++
		}
	}
	return jumps
}

func TestAJumpIsNotFollowedWhileOthersDisagree(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &machine{}
		c := New(m.now)
		c.Compare([]time.Duration{0, 0}, 3)
		m.ahead = 30 * day
		shows(t, c, 0)
		if _, ok := c.Expiry(); ok || c.State() != Disputed {
			t.Errorf("before it is compared it is %v", c.State())
		}
		if !c.Tick() {
			t.Error("the jump was not seen")
		}
		c.Compare([]time.Duration{0, 0}, 3)
		if _, ok := c.Expiry(); ok || c.State() != Off {
			t.Errorf("the others disagree, and it is %v", c.State())
		}
		if run(c, time.Minute) != 0 {
			t.Error("the same jump was seen twice")
		}
		shows(t, c, 0)
		m.ahead = 0
		if !c.Tick() {
			t.Error("that it was set right was not seen")
		}
		c.Compare([]time.Duration{0, 0}, 3)
		if _, ok := c.Expiry(); !ok || c.State() != Agreed {
			t.Errorf("set right it is %v", c.State())
		}
	})
}

func TestAWrongClockAtTheStartIsCorrected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, ahead := range []time.Duration{30 * day, -30 * day, 10 * time.Minute, 30 * time.Second} {
			m := &machine{ahead}
			c := New(m.now)
			c.Compare([]time.Duration{-ahead, -ahead}, 3)
			shows(t, c, 0)
			if want := map[bool]State{true: Off, false: Agreed}[ahead.Abs() > MaxOffset]; c.State() != want {
				t.Errorf("%v ahead: %v, not %v", ahead, c.State(), want)
			}
		}
	})
}

func TestAMajorityThatJumpsIsFollowed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // as where all machines were suspended
		m := &machine{}
		c := New(m.now)
		c.Compare([]time.Duration{0, 0}, 3)
		m.ahead = 8 * time.Hour
		c.Compare([]time.Duration{8 * time.Hour, 0}, 3)
		shows(t, c, 8*time.Hour)
	})
}

func TestWithoutAMajorityNothingIsDeleted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &machine{}
		c := New(m.now)
		c.Compare([]time.Duration{0}, 2)
		for _, others := range [][]time.Duration{{30 * day}, {}} {
			c.Compare(others, 2)
			if _, ok := c.Expiry(); ok || c.State() != Disputed {
				t.Errorf("others %v: %v", others, c.State())
			}
			shows(t, c, 0)
		}
	})
}

func TestANodeAloneDeletesByANewTimeAfterADay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &machine{}
		c := New(m.now)
		c.Compare(nil, 1)
		run(c, time.Minute)
		m.ahead = 30 * day
		run(c, 23*time.Hour)
		shows(t, c, 30*day)
		if now, ok := c.Expiry(); !ok || time.Until(now).Abs() > time.Minute || c.Unconfirmed().Round(day) != 30*day {
			t.Errorf("after 23 hours it deletes by a time %v ahead", time.Until(now))
		}
		run(c, 2*time.Hour)
		if now, _ := c.Expiry(); (time.Until(now)-30*day).Abs() > time.Minute || c.Unconfirmed() != 0 {
			t.Errorf("after a day it still deletes by a time %v ahead", time.Until(now))
		}
	})
}

// A correction may run between a jump and the next Tick.
func TestAClockThatWasJustSetBackIsNotCertain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &machine{}
		c := New(m.now)
		c.Compare(nil, 1)
		if c.Confirm(); !c.Certain() {
			t.Error("a confirmed time is not certain")
		}
		if m.ahead = -30 * day; c.Certain() {
			t.Error("a time that nobody has seen is certain")
		}
	})
}

func TestAnOperatorConfirmsTheTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &machine{}
		c := New(m.now)
		if c.Compare([]time.Duration{30 * day}, 2); c.Confirm() {
			t.Error("one of two times was confirmed")
		}
		c.Compare(nil, 1)
		m.ahead = 30 * day
		run(c, time.Minute)
		if !c.Confirm() {
			t.Fatal("a node alone was not believed")
		}
		if now, _ := c.Expiry(); (time.Until(now) - 30*day).Abs() > time.Second {
			t.Errorf("it still deletes by a time %v ahead", time.Until(now))
		}
	})
}

// Later times are known to be wrong only if the clock was ahead and came back. If it was set back, they may be right.
func TestLaterTimesAreWrongOnlyIfTheClockWasAhead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, c := range []struct {
			jumps []time.Duration
			want  bool
		}{{nil, false}, {[]time.Duration{30 * day}, false}, {[]time.Duration{30 * day, 0}, true}, {[]time.Duration{-30 * day}, false}, {[]time.Duration{30 * day, -30 * day}, false}} {
			m := &machine{}
			clock := New(m.now)
			clock.Compare(nil, 1)
			for _, m.ahead = range c.jumps {
				run(clock, time.Minute)
			}
			if got := clock.Certain(); got != c.want {
				t.Errorf("after %v: %v", c.jumps, got)
			}
		}
	})
}

func TestARestartContinuesFromTheRecord(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, c := range []struct {
			name          string
			before, after time.Duration // the clock was ahead
			down          time.Duration
			deletesBy     time.Duration // ahead of the right time, just after
			certain       bool
		}{
			{"a right clock", 0, 0, time.Minute, 0, false},
			{"a long rest", 0, 0, 3 * day, -3 * day, false},
			{"a jump while it was down", 0, 30 * day, time.Minute, -time.Minute, false},
			{"a jump before", 30 * day, 30 * day, time.Minute, 0, false},
			{"a jump that is over", 30 * day, 0, time.Minute, 0, true},
			{"set back", 0, -30 * day, time.Minute, -30 * day, false},
		} {
			var recorded []byte
			write := func(b []byte) error { recorded = b; return nil }
			m := &machine{}
			clock := New(m.now)
			clock.Resume(nil, write)
			clock.Compare(nil, 1)
			run(clock, time.Hour)
			m.ahead = c.before
			run(clock, time.Hour)
			time.Sleep(c.down)
			m.ahead = c.after
			clock = New(m.now)
			clock.Resume(recorded, write)
			clock.Compare(nil, 1)
			clock.Tick()
			if now, _ := clock.Expiry(); (time.Until(now) - c.deletesBy).Abs() > saveEvery+time.Second {
				t.Errorf("%s: it deletes by a time %v ahead, not %v", c.name, time.Until(now), c.deletesBy)
			}
			if clock.Certain() != c.certain {
				t.Errorf("%s: certain is %v", c.name, !c.certain)
			}
		}
	})
}

func TestADamagedRecordDelaysDeletion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := New(nil)
		c.Resume([]byte{}, nil)
		c.Compare(nil, 1)
		if now, _ := c.Expiry(); now.Year() > 1971 {
			t.Errorf("it deletes by %v", now)
		}
		shows(t, c, 0)
	})
}

func TestTheFirstTickIsRecorded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		recorded := 0
		c := New(nil)
		c.Resume(nil, func([]byte) error { recorded++; return nil })
		c.Compare(nil, 1)
		if run(c, time.Minute); recorded != 1 {
			t.Errorf("%d records in the first minute", recorded)
		}
	})
}

// The clock of such a machine starts in the past until NTP sets it. That must not count as a jump ahead.
func TestAMachineThatForgetsTheTimeRecovers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var recorded []byte
		write := func(b []byte) error { recorded = b; return nil }
		m := &machine{}
		for range 3 {
			c := New(m.now)
			c.Resume(recorded, write)
			c.Compare(nil, 1)
			run(c, time.Minute)
			m.ahead = 0
			run(c, time.Hour)
			if now, _ := c.Expiry(); time.Until(now).Abs() > time.Second || c.State() != Alone {
				t.Errorf("it is %v, and deletes by a time %v ahead", c.State(), time.Until(now))
			}
			m.ahead = -1000 * day
		}
	})
}

// The clocks of most nodes are in the past for a moment, so later times are right.
func TestAMajorityThatWasSetBackIsNotCertain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &machine{}
		c := New(m.now)
		c.Compare([]time.Duration{0, 0}, 3)
		run(c, time.Hour)
		m.ahead = -30 * day
		c.Compare([]time.Duration{-30 * day, -30 * day}, 3)
		shows(t, c, -30*day)
		if c.Certain() {
			t.Error("it would correct times that are right")
		}
		run(c, 25*time.Hour)
		if !c.Certain() {
			t.Error("after a day it is not believed")
		}
	})
}

// NTP sets the clock between the start and the first comparison.
func TestAClockSetBeforeTheFirstComparisonIsFollowed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &machine{30 * day}
		c := New(m.now)
		m.ahead = 0
		c.Compare([]time.Duration{0, 0}, 3)
		shows(t, c, 0)
		if c.State() != Agreed {
			t.Errorf("it is %v", c.State())
		}
	})
}

func BenchmarkNow(b *testing.B) {
	c := New(nil)
	c.Compare([]time.Duration{0, 0}, 3)
	for b.Loop() {
		c.Now()
	}
}

func BenchmarkTimeNow(b *testing.B) {
	for b.Loop() {
		_ = time.Now()
	}
}
