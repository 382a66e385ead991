package health

import (
	"strconv"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

func TestRefusalNeedsDifferentEventsAndSuccessesElsewhere(t *testing.T) {
	for _, c := range []struct {
		name                string
		status, events      int
		othersSucceed, want bool
	}{
		{"an allow list", 403, 4, true, true},
		{"another error for every event", 404, 12, true, true},
		{"retries of one event", 403, 1, true, false},
		{"bad luck", 500, 6, true, false},
		{"all nodes fail", 403, 30, false, false},
	} {
		var refusal NodeRefusal
		var streak Streak
		now := time.Unix(1e9, 0)
		for i := range 30 {
			now = now.Add(time.Minute)
			if c.othersSucceed {
				streak.Apply(&Outcomes{Succeeded: 1})
			}
			streak.Apply(&Outcomes{Failed: 1, First: now, Last: now})
			refusal.Add(strconv.Itoa(i%c.events), relay.AttemptError{Status: c.status}, streak, now)
		}

		if got := refusal.Proven(now); got != c.want {
			t.Errorf("%s: proven is %v", c.name, got)
		}
		if refusal.Proven(now.Add(refusalLasts)) {
			t.Errorf("%s: still proven after an hour", c.name)
		}
	}
}
