//go:build e2e

// Package arrivaltest checks one rule on whole nodes in virtual time: if its receiver would accept an event, the event
// arrives within a bound that follows from the webhook's limits and from the work that waited before it in its group.
//
// A seed draws many scenarios, which run side by side with a webhook each. Traffic goes on until the end, so that an
// event can't arrive only because everything else has. The tests use nothing but the API and the receivers.
package arrivaltest

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/clustertest"
	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestMain(m *testing.M) { os.Exit(servertest.Main(m)) }

var only = flag.Int("arrival.only", -1, "run only the scenario with this number, and print its requests")

func TestE2E_GoodEventsArriveSoonOnOneNode(t *testing.T) {
	simulate(t, 48, func(t *testing.T, seed uint64) []servertest.API {
		n := servertest.Start(t)
		if seed%2 == 0 {
			n.Must(t, 200, "POST", "/api/cluster/partitions", `{"partitions":4}`)
		}
		return []servertest.API{n.API}
	})
}

func TestE2E_GoodEventsArriveSoonOnACluster(t *testing.T) {
	simulate(t, 24, func(t *testing.T, seed uint64) []servertest.API {
		return startNodes(t, []int{5, 3, 3}[seed%3])
	})
}

func startNodes(t *testing.T, size int) (nodes []servertest.API) {
	if size == 1 {
		return []servertest.API{servertest.Start(t).API}
	}

	c := servertest.StartCluster(t, size)
	for i := range size {
		nodes = append(nodes, c.Node(i).API)
	}
	return nodes
}

func simulate(t *testing.T, scenarios int, start func(t *testing.T, seed uint64) []servertest.API) {
	longtest.Skip(t)
	t.Parallel()

	clustertest.Simulate(t, scenarios, func(t *testing.T, seed uint64, scenarios int) (sum clustertest.SimStats) {
		servertest.RunAlone(t, func(t *testing.T) {
			nodes := start(t, seed)
			partitions := len(nodes[0].Settled(t, min(len(nodes), 3)).Partitions)
			nodes[0].Pushed(t, "echo", "echo")

			var shops []*shop
			for i := range scenarios {
				if *only < 0 || *only == i {
					rng := rand.New(rand.NewPCG(seed, uint64(i*10+len(nodes))))
					shops = append(shops, openShop(t, nodes[i%len(nodes)], drawScenario(rng, i)))
				}
			}

			run(t, nodes, shops)

			for _, s := range shops {
				s.check(len(nodes), partitions)
				sum.Faults++
				sum.Operations += int64(len(s.events))
			}
			sum.Notes = fmt.Sprintf("events for %d webhooks on %d nodes", len(shops), len(nodes))
		})
		return sum
	})
}

// run publishes the events of all shops, each time at the next node, while their operators act.
func run(t *testing.T, nodes []servertest.API, shops []*shop) {
	began := time.Now()
	var operators sync.WaitGroup
	defer operators.Wait()
	for _, s := range shops {
		s.began = began
		operators.Go(s.operate)
	}

	const maxBatch = 200
	for tick := 0; time.Since(began) < runTime; tick++ {
		var events []string
		for _, s := range shops {
			events = append(events, s.takeDueEvents()...)
		}
		for len(events) > 0 {
			n := min(len(events), maxBatch)
			nodes[tick%len(nodes)].Must(t, 202, "POST", "/api/events/batch", "["+strings.Join(events[:n], ",")+"]")
			events = events[n:]
		}
		time.Sleep(time.Second)
	}
}
