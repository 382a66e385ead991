package deliver

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
)

// keysInMemory returns how many deliveries and ordering keys the engine holds.
func (l *life) keysInMemory() (n int) {
	l.engine.mu.Lock()
	defer l.engine.mu.Unlock()

	for d := range l.engine.leading {
		for _, lane := range d.lanes {
			n += len(lane.position.open) + len(lane.parked)
			if lane.ordering != nil {
				n += len(lane.ordering.byKey)
			}
		}
	}
	return n
}

func TestDelayedEventsGetNoRowsAfterAnHour(t *testing.T) {
	longtest.Skip(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l, w := keyedLife(t, func(w *relay.Webhook) { w.DelayMS = (2 * time.Hour).Milliseconds() })
		defer l.Close(t)
		l.retention = 24 * time.Hour
		l.stop()

		l.keyed(w, 0, 1, "k")
		time.Sleep(65 * time.Minute)
		if d := l.states("evt_1")[0]; d.State != relay.Pending || l.keysInMemory() > 0 {
			t.Errorf("the delivery is %+v, and %d are in memory", d, l.keysInMemory())
		}
	})
}

func TestDelayedEventsWithRowsLeaveMemoryAndStartOnTime(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l, w := keyedLife(t, func(w *relay.Webhook) {
			w.Ordered = true
			w.MaxInFlight = 8
			w.DelayMS = time.Minute.Milliseconds()
		})
		defer l.Close(t)
		keys := []string{"", "a", "b", "c", "d", "e"}
		expect := func(first int, want relay.State) {
			t.Helper()
			for i := range keys {
				if d := l.states(fmt.Sprint("evt_", first+i))[0]; d.State != want {
					t.Fatalf("event %d is %v, want %v", first+i, d.State, want)
				}
			}
		}

		l.keyed(w, 0, 1, keys...)
		time.Sleep(10 * time.Second)
		l.keyed(w, 1, 1, keys...)
		l.Service.Partitions.At(0).WantCursor(12)
		time.Sleep(49 * time.Second)
		expect(1, relay.Backlog)
		if n := l.keysInMemory(); n > 0 {
			t.Errorf("%d deliveries and keys are in memory", n)
		}

		time.Sleep(2 * time.Second)
		expect(1, relay.Succeeded)
		expect(7, relay.Backlog)

		time.Sleep(10 * time.Second)
		expect(7, relay.Succeeded)
	})
}
