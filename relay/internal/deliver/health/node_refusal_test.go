package health

import (
	"strconv"
	"testing"
	"time"
)

func TestRefusalNeedsDifferentEventsAndSuccessesElsewhere(t *testing.T) {
	for _, c := range []struct {
		name                string
		statuses            []int
		events              int
		orderingGroup       uint64
		othersSucceed, want bool
	}{
		{"an allow list", []int{403}, 4, 0, true, true},
		{"an allow list, then another error", []int{403, 403, 403, 403, 500}, 5, 0, true, true},
		{"another error for every event", []int{404}, 12, 0, true, true},
		{"retries of one event", []int{403}, 1, 0, true, false},
		{"events of one ordering key", []int{403}, 30, 7, true, false},
		{"bad luck", []int{500, 500, 403}, 6, 0, true, false},
		{"all nodes fail", []int{403}, 30, 0, false, false},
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
			forbidden := c.statuses[i%len(c.statuses)] == 403
			refusal.Add(strconv.Itoa(i%c.events), c.orderingGroup, forbidden, streak, now)
		}

		if got := refusal.Proven(now); got != c.want {
			t.Errorf("%s: proven is %v", c.name, got)
		}
		if refusal.Proven(now.Add(refusalLasts)) {
			t.Errorf("%s: still proven after an hour", c.name)
		}
	}
}
