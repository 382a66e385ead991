package deliver

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

func TestBurstRestsOnlyBesideAQuietLane(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const bulk, quiet = 0, 1
		e, _ := newEngineWithoutWorkers(100, relay.Webhook{MaxInFlight: 1}, relay.Webhook{MaxInFlight: 1})
		e.attemptsPerPass = 4
		d := e.leadPartition()

		publish := func(webhook uint32) {
			d.newest++
			d.offer(arrival{&windowEvent{sequence: d.newest}, []relay.Target{{Webhook: webhook}}}, time.Now())
		}
		// wantAttempts makes up to 20 attempts. A rest can't end meanwhile, because that needs the lock.
		wantAttempts := func(when string, want [2]int) {
			var got [2]int
			e.mu.Lock()
			for range 20 {
				if dl := e.nextDelivery(); dl != nil {
					got[dl.lane.webhook]++
					e.finishDelivery(dl)
				}
			}
			e.mu.Unlock()
			e.stopping.Wait()

			if got != want {
				t.Errorf("%s: %v attempts, want %v", when, got, want)
			}
		}

		for range 2 * e.bounds.laneParked {
			publish(bulk)
		}
		wantAttempts("alone", [2]int{bulk: 20})

		for range 10 {
			publish(quiet)
		}
		wantAttempts("beside a quiet lane", [2]int{bulk: 4, quiet: 10})
		wantAttempts("in the next pass", [2]int{bulk: 4})

		time.Sleep(restFor + time.Second)
		wantAttempts("alone again", [2]int{bulk: 20})

		publish(quiet)
		wantAttempts("while the quiet lane has outcomes to commit", [2]int{bulk: 4, quiet: 1})
	})
}
