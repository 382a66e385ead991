package commandtest_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/bench"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// The orders have ids, so two thirds of them are forwarded.
func TestOrderInABatchCausesAtMost3500BytesBetweenThreeNodes(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		const batches, batchSize = 5, 100
		c := servertest.StartCluster(t, 3)
		c.Node(0).Balanced(t)
		receiver := servertest.Receive(t, servertest.OK)
		c.Node(0).Subscribe(t, receiver.URL, "")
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

		receiver.Wait(t, batches*batchSize)
		<-time.After(time.Second) // the outcomes are replicated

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

func TestCopyRateLimitsTheTrafficToANewDisk(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		const events, size = 60, 100_000
		c := servertest.StartCluster(t, 3, "--copy-rate", "1MB")
		c.Node(0).Balanced(t) // an erasure fails while its partition changes the leader
		random := rand.NewChaCha8([32]byte{})
		noise := make([]byte, size/2)
		for i := range events {
			_, _ = random.Read(noise)
			event := fmt.Sprintf(`{"event":"order.created","id":"e%d","data":{"noise":"%x"}}`, i, noise)
			c.Node(0).Must(t, 202, "POST", "/api/events", event)
		}

		// An erasure truncates the logs, so the new disk needs copies.
		for i := range events / 4 {
			c.Node(0).Must(t, 200, "DELETE", fmt.Sprintf("/api/events/e%d/data", i), "")
		}
		<-time.After(2 * time.Minute)
		c.Node(2).LoseDisk()

		var peak int // bytes in half a second
		var sampling sync.WaitGroup
		sampling.Go(func() {
			for range 60 {
				before := c.Traffic()
				<-time.After(time.Second / 2)
				peak = max(peak, c.Traffic()-before)
			}
		})
		c.Restart(2)
		sampling.Wait()

		if peak < 400_000 || peak > 2_000_000 {
			t.Errorf("two copies at 1 MB/s each sent up to %d bytes in half a second", peak)
		}
	})
}
