package clustercmd_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/bench"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// The orders have ids, so two thirds of them are forwarded.
func TestOrderInABatchCausesAtMost3500BytesBetweenThreeNodes(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		const batches, batchSize = 5, 100
		c := servertest.StartCluster(t, 3)
		c.Node(0).Balanced(t)
		random := rand.New(rand.NewPCG(1, 1))

		before := c.Traffic()
		for range batches {
			orders := make([]string, batchSize)
			for i := range orders {
				orders[i] = fmt.Sprintf(`{"event":"order.created","id":"evt_%x%x","data":%s}`,
					random.Uint64(), random.Uint64(), bench.AppendOrder(nil, random))
			}
			c.Node(0).Must(t, 202, "POST", "/api/events/batch", "["+strings.Join(orders, ",")+"]")
		}

		each := (c.Traffic() - before) / (batches * batchSize)
		t.Logf("%d bytes for each order", each)
		if each < 1000 || each > 3500 {
			t.Error("want 1000 to 3500 bytes")
		}
	})
}

// The metadata has the secrets. Even the most repetitive part of it must reach both followers at its full size.
func TestMetadataTravelsUncompressed(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		const size = 30_000
		c := servertest.StartCluster(t, 3)
		follower := c.Node((c.Node(0).Leader(t, 0) + 1) % 3)
		eventType := fmt.Sprintf(`{"schema":{"type":"object","description":"%s"}}`, strings.Repeat("a", size))

		before := c.Traffic()
		follower.Must(t, 200, "PUT", "/api/event-types/parcel.weighed", eventType)
		synctest.Wait()

		// The command is forwarded once and replicated twice.
		if sent := c.Traffic() - before; sent < 3*size {
			t.Errorf("%d bytes were sent", sent)
		}
	})
}
