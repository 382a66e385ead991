package commandtest_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestStatusShowsUsageAndDashesForOlderNodes(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		url := serveCluster(t, `{"meta_leader":"n1","nodes":[
			{"id":"n1","status":"ready","usage":{"cpu_cores":{"used":0.4,"limit":0.5},
				"memory_bytes":{"used":104857600,"limit":536870912},"events_per_second":12,"deliveries_per_second":0}},
			{"id":"older","status":"ready"}]}`)

		out := clitest.Run(t, url, "cluster", "status").Want(t, 0).Out
		want := "80 % of 0.5 cores 100 of 512 MiB 12.0 0.0 older ready - 0 0 0.0 GB - - - - - - metadata leader"
		if !strings.Contains(strings.Join(strings.Fields(out), " "), want) {
			t.Errorf("want %q in:\n%s", want, out)
		}
	})
}

func TestRatesCountEachEventOnceAtItsLeader(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.StartCluster(t, 3).Node(0)
		n.Balanced(t)
		for range 2 {
			n.Subscribe(t, servertest.Respond(t, 200, ""), "")
		}

		everySecond := time.Tick(time.Second)
		for second := range 11 {
			batch := servertest.Batch(10, func(i int) string {
				return fmt.Sprintf(`,"id":"e%d-%d","ordering_key":"k%d"`, second, i, i)
			})
			for range 2 {
				n.Ask(t, "POST", "/api/events/batch", batch)
			}
			<-everySecond
		}

		var events, deliveries float64
		for _, node := range n.Cluster(t).Nodes {
			events += node.Usage.EventsPerSecond
			deliveries += node.Usage.DeliveriesPerSecond
			if node.Usage.EventsPerSecond == 0 {
				t.Errorf("%s leads a partition, but shows no events", node.ID)
			}
		}

		// A batch at the edge of a measurement may count on either side.
		if events < 8 || events > 12 || deliveries < 16 || deliveries > 24 {
			t.Errorf("%v events and %v deliveries a second, want 10 and 20", events, deliveries)
		}
	})
}
