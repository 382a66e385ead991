package deliver

import (
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

func TestKeysWithTheSameHashAreNotCombined(t *testing.T) {
	o := &orderQueues{lane: &lane{}, keyOf: map[uint64]uint64{}}
	k := &combination{queues: o, q: &orderQueue{key: 2}}

	var run []*delivery
	for i, key := range []string{"a", "b", "a"} {
		event := &windowEvent{sequence: uint64(i + 1), id: key, orderingKey: key, eventType: "product.updated"}
		run = append(run, &delivery{lane: o.lane, windowEvent: event, orderingGroup: 2})
	}

	skips := k.supersede(run, &relay.LatestOnly{})
	if len(skips) != 1 || skips[0].Sequence != 1 || skips[0].SupersededBy != "a" {
		t.Errorf("%d deliveries are skipped: %+v", len(skips), skips)
	}
}
