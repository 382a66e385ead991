package deliver

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/relay"
)

func TestWorkersOutlastAWaveOfWorkAndEndLater(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := &batchNode{testNode: closedNode(t, vfs.NewMem())}
		n.client = n
		n.status = func([]string) int {
			time.Sleep(10 * time.Millisecond)
			return 200
		}
		n.open()
		defer n.Close(t)

		workers := func() int {
			n.engine.mu.Lock()
			defer n.engine.mu.Unlock()
			return n.engine.workers.count
		}
		w := n.subscribe("http://127.0.0.1:1000", func(w *relay.Webhook) { w.MaxInFlight = 2 * idleWorkers })

		for range 2 {
			for _, id := range n.publish(500, w) {
				n.awaitState(id, relay.Succeeded)
			}
			if got := workers(); got <= idleWorkers {
				t.Fatalf("%d workers wait for the next wave, want more than %d", got, idleWorkers)
			}

			time.Sleep(2 * shrinkAfter)
			if got := workers(); got != idleWorkers {
				t.Fatalf("%d workers remain without work, want %d", got, idleWorkers)
			}
		}
	})
}
