package bench

import (
	"testing"
	"time"
)

func TestP99OfTheMachine(t *testing.T) {
	const ms = time.Millisecond
	for _, c := range []struct {
		name   string
		stalls []time.Duration
		want   time.Duration
	}{
		{"no stall", nil, 0},
		{"stalls in less than 1 % of the time", []time.Duration{4 * ms, 5 * ms}, 0},
		{"one long stall", []time.Duration{3 * ms, 30 * ms}, 20 * ms},
		{"several stalls", []time.Duration{8 * ms, 8 * ms, 8 * ms, 8 * ms, 8 * ms}, 6 * ms},
	} {
		var s StallDetector
		for _, stall := range c.stalls {
			s.add(stall)
		}
		for s.Watched < time.Second {
			s.add(ms / 2)
		}
		if got := s.p99(); got != c.want {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
}
