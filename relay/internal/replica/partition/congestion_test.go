package partition

import (
	"testing"
	"time"
)

func TestCongestion(t *testing.T) {
	for _, c := range []struct {
		name    string
		commits []time.Duration // in ms
		want    time.Duration
	}{
		{"no commit yet", nil, 0},
		{"a slow disk", []time.Duration{20, 21, 22, 21, 22}, 0},
		{"a few slow commits", []time.Duration{1, 1, 50, 50, 50}, 0},
		{"only slow commits", []time.Duration{1, 30, 11, 20, 50}, 10},
		{"a fast commit again", []time.Duration{1, 30, 30, 30, 30, 2}, 0},
	} {
		var estimate congestion
		for _, took := range c.commits {
			estimate.observe(took * time.Millisecond)
		}
		if got := estimate.delay(2).Round(time.Millisecond); got != c.want*time.Millisecond {
			t.Errorf("%s: the delay is %v, want %d ms", c.name, got, c.want)
		}
	}
}

func TestLastingSlownessIsNoCongestion(t *testing.T) {
	var estimate congestion
	estimate.observe(time.Millisecond)
	for range 20_000 {
		estimate.observe(20 * time.Millisecond)
	}
	if got := estimate.delay(2); got != 0 {
		t.Errorf("the delay is %v", got)
	}
}

func TestSmallDelayCountsOnlyForManyPublishers(t *testing.T) {
	var estimate congestion
	for _, took := range []time.Duration{1, 2, 2, 2, 2} {
		estimate.observe(took * time.Millisecond)
	}
	if few, many := estimate.delay(3), estimate.delay(20); few != 0 || many == 0 {
		t.Errorf("the delay is %v for 3 publishers, and %v for 20", few, many)
	}
}
