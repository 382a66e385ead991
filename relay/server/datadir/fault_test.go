package datadir

import (
	"testing"
	"time"
)

func TestDamageRepeatsIfItIsTheSameOrFollowsSoon(t *testing.T) {
	dir := Dir(t.TempDir())
	now := time.Now()
	if err := dir.DismissFault(&Fault{Reason: "first"}, now); err != nil {
		t.Fatal(err)
	}

	for _, c := range []struct {
		reason  string
		after   time.Duration
		repeats bool
	}{
		{"first", 48 * time.Hour, true},
		{"other", time.Minute, true},
		{"other", 2 * time.Hour, false},
	} {
		if dir.RepeatsDismissed(&Fault{Reason: c.reason}, now.Add(c.after)) != c.repeats {
			t.Errorf("want %+v", c)
		}
	}
}
