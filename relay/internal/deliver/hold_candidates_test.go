package deliver

import (
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

func TestResentEventOfAFailingKeyGetsNoExtraProbe(t *testing.T) {
	event := func(sequence uint64, key string, resent bool) *delivery {
		return &delivery{
			windowEvent:   &windowEvent{sequence: sequence, eventType: "order.created"},
			orderingGroup: relay.OrderingGroup(key, resent),
			replayed:      resent,
		}
	}

	var failures recentFailures
	failures.add(event(1, "good", false), 1000)
	failures.add(event(2, "bad", false), 2000)

	var c candidates
	c.add(event(2, "bad", true))
	c.add(event(3, "good", false))
	if _, sequence, _ := c.best(&failures); sequence != 3 {
		t.Errorf("event %d is the probe, although its key has just failed", sequence)
	}
}
