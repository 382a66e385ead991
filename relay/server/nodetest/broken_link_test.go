package nodetest_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

// recoveryTime is how long a broken link may stop events.
const recoveryTime = 15 * time.Second

// linkTest is a cluster with enough webhooks that every partition owns the quota of one.
type linkTest struct {
	*servertest.Cluster
	t         *testing.T
	size      int
	receivers []*servertest.Receiver
	webhooks  []string
	published int
}

func newLinkTest(t *testing.T, c *servertest.Cluster) *linkTest {
	c.Node(0).Settled(t, 3)
	cluster := c.Node(0).Balanced(t)

	l := &linkTest{Cluster: c, t: t, size: len(cluster.Nodes)}
	for range cluster.Partitions {
		rc := servertest.Receive(t, servertest.OK)
		l.receivers = append(l.receivers, rc)
		l.webhooks = append(l.webhooks, c.Node(0).Subscribe(t, rc.URL, "").ID)
	}
	l.wantEventsToFlow()
	return l
}

func (l *linkTest) setCut(a, b int, cut bool) {
	l.Node(a).SetBlocked(l.Node(b), cut)
	l.Node(b).SetBlocked(l.Node(a), cut)
}

// publishThrough publishes events to all partitions.
func (l *linkTest) publishThrough(node int) {
	l.t.Helper()
	for range 4 * len(l.webhooks) {
		l.published++
		event := fmt.Sprintf(`{"event":"order.created","id":"o%d","data":{}}`, l.published)
		l.Node(node).Must(l.t, 202, "POST", "/api/events", event)
	}
}

// wantEventsToFlow checks that every node is ready and accepts events for all partitions, and that these arrive.
func (l *linkTest) wantEventsToFlow() {
	l.t.Helper()
	for i := range l.size {
		same(l.t, fmt.Sprint("readiness of node-", i+1), isReady(l.t, l.Node(i)), true)
		l.publishThrough(i)
	}

	began := time.Now()
	for _, rc := range l.receivers {
		rc.Wait(l.t, l.published)
	}
	if took := time.Since(began); took > time.Second {
		l.t.Errorf("the events have waited for %v", took)
	}
}

// wantSteadyLeaders checks that no partition changes its leader while something happens.
func (l *linkTest) wantSteadyLeaders(asked int, during func()) {
	l.t.Helper()
	terms := func() map[int]uint64 {
		all := map[int]uint64{}
		for i, p := range l.Node(asked).Cluster(l.t).Partitions {
			all[i] = uint64(p.Term)
		}
		return all
	}

	before := terms()
	during()
	if after := terms(); !maps.Equal(before, after) {
		l.t.Errorf("the terms have changed from %v to %v", before, after)
	}
}

func (l *linkTest) wantNamed(asked, a, b int) {
	l.t.Helper()
	names := func(f client.ClusterFinding) bool {
		return strings.Contains(f.Message, fmt.Sprintf("link between node-%d and node-%d", a+1, b+1)) ||
			strings.Contains(f.Message, fmt.Sprintf("link between node-%d and node-%d", b+1, a+1))
	}
	if found := l.Node(asked).Cluster(l.t).Findings; !slices.ContainsFunc(found, names) {
		l.t.Errorf("node-%d doesn't name the link: %+v", asked+1, found)
	}
}

func TestOneBrokenLinkStopsNothing(t *testing.T) {
	// The numbers count from the leader of the metadata group. Each pair is a blocked direction.
	for name, test := range map[string]struct {
		blocked [][2]int
		third   int
	}{
		"between followers":              {[][2]int{{1, 2}, {2, 1}}, 0},
		"from one follower to the other": {[][2]int{{1, 2}}, 0},
		"at the metadata leader":         {[][2]int{{0, 1}, {1, 0}}, 2},
		"to the metadata leader":         {[][2]int{{1, 0}}, 2},
		"from the metadata leader":       {[][2]int{{0, 1}}, 2},
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				l := newLinkTest(t, servertest.StartCluster(t, 3))
				leader := l.Node(0).Leader(t, 0)
				at := func(i int) int { return (leader + i) % 3 }
				setBlocked := func(blocked bool) {
					for _, way := range test.blocked {
						l.Node(at(way[0])).SetBlocked(l.Node(at(way[1])), blocked)
					}
				}

				setBlocked(true)
				time.Sleep(recoveryTime)
				l.wantEventsToFlow()
				for asked := range 3 {
					l.wantNamed(asked, at(test.blocked[0][0]), at(test.blocked[0][1]))
				}
				wantContains(t, l.Node(at(test.third)).Cluster(t).Availability, "the next failure")
				l.wantSteadyLeaders(at(test.third), func() { time.Sleep(time.Minute) })

				setBlocked(false)
				waitLedBy(t, l.Node(0), "node-1", "node-2", "node-3")
				l.wantEventsToFlow()
			})
		})
	}
}

func TestLeadersStayAwayFromALinkThatComesAndGoes(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		l := newLinkTest(t, servertest.StartCluster(t, 3))
		l.setCut(0, 1, true)
		time.Sleep(recoveryTime)

		l.wantSteadyLeaders(2, func() {
			for range 3 {
				l.setCut(0, 1, false)
				time.Sleep(15 * time.Second)
				l.setCut(0, 1, true)
				time.Sleep(10 * time.Second)
				l.wantEventsToFlow()
			}
		})
	})
}

func TestNodeThatRestartsAtABrokenLinkGetsNoPartitions(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		l := newLinkTest(t, servertest.StartCluster(t, 3))
		l.setCut(0, 1, true)
		time.Sleep(recoveryTime)

		l.wantSteadyLeaders(2, func() {
			l.Node(0).Stop()
			l.RestartCutFrom(0, 1)
			time.Sleep(recoveryTime)
		})
	})
}

func TestDrainedNodeLeadsIfOnlyItReachesAll(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		l := newLinkTest(t, servertest.StartCluster(t, 3))
		l.Node(0).Must(t, 200, "POST", "/api/cluster/nodes/node-3/drain", "")
		waitLedBy(t, l.Node(0), "node-1", "node-2")

		l.setCut(0, 1, true)
		time.Sleep(recoveryTime)
		l.wantEventsToFlow()
		l.wantSteadyLeaders(2, func() { time.Sleep(30 * time.Second) })

		l.setCut(0, 1, false)
		waitLedBy(t, l.Node(0), "node-1", "node-2")
	})
}

func TestBrokenLinksBetweenTwoZonesStopNothing(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		l := newLinkTest(t, servertest.StartInZones(t, "a", "a", "b", "b", "c", "c"))
		for _, link := range [][2]int{{0, 2}, {0, 3}, {1, 2}, {1, 3}} {
			l.setCut(link[0], link[1], true)
		}

		time.Sleep(recoveryTime)
		l.wantEventsToFlow()
		l.wantSteadyLeaders(4, func() { time.Sleep(30 * time.Second) })
	})
}

func TestNodeWithOneNeighbourCountsAsDown(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		l := newLinkTest(t, servertest.StartCluster(t, 5))
		for other := range 3 {
			l.setCut(other, 4, true)
		}

		time.Sleep(recoveryTime)
		for _, n := range l.Node(3).Cluster(t).Nodes[:4] {
			if len(n.Problems) > 0 || n.Leaders == 0 || n.Status != "ready" {
				t.Errorf("a node of the majority is affected: %+v", n)
			}
		}
	})
}

func TestStateNamesABrokenLinkWhileDeliveriesWait(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		l := newLinkTest(t, servertest.StartCluster(t, 3))
		third := l.Node(0).Leader(t, 0)
		a, b := (third+1)%3, (third+2)%3

		l.setCut(a, b, true)
		time.Sleep(2 * time.Second)
		l.publishThrough(third)
		time.Sleep(time.Second) // the leaders move later

		named := 0
		for _, id := range l.webhooks {
			var w client.Webhook
			l.Node(third).Must(t, 200, "GET", "/api/webhooks/"+id, "").Into(t, &w)
			if reason := w.State.Reason; reason != "" {
				named++
				wantContains(t, reason, "can't reach")
				wantContains(t, reason, fmt.Sprint("node-", a+1))
				wantContains(t, reason, fmt.Sprint("node-", b+1))
			}
		}
		same(t, "webhooks whose owner is at the link", named, 2)
	})
}
