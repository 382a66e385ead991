package nodetest_test

import (
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

// slowLink needs about a minute for the events of publishMegabytes(12).
const slowLink = 200 << 10

func isReady(t *testing.T, n *servertest.Node) bool {
	t.Helper()
	resp, _ := n.Fetch(t, "GET", "/readyz", "")
	return resp.StatusCode == 200
}

// publishMegabytes publishes events that don't compress, and returns their ids.
func publishMegabytes(t *testing.T, n *servertest.Node, megabytes int) (ids []string) {
	t.Helper()
	noise := rand.NewChaCha8([32]byte{})
	for i := range megabytes * 32 {
		pad := make([]byte, 24<<10)
		_, _ = noise.Read(pad)

		ids = append(ids, fmt.Sprint("large-", i))
		n.Must(t, 202, "POST", "/api/events", fmt.Sprintf(`{"event":"order.created","id":%q,"data":{"pad":%q}}`,
			ids[i], base64.StdEncoding.EncodeToString(pad)))
	}
	return ids
}

func findingOf(c client.Cluster, check string) string {
	i := slices.IndexFunc(c.Findings, func(f client.ClusterFinding) bool { return f.Check == check })
	if i < 0 {
		return ""
	}
	return c.Findings[i].Message
}

func wantContains(t *testing.T, text, want string) {
	t.Helper()
	if !strings.Contains(text, want) {
		t.Errorf("%q lacks %q", text, want)
	}
}

func TestReturnedNodeIsReadyOnlyWhenItHasCaughtUp(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3)
		c.Node(2).Stop()
		ids := publishMegabytes(t, c.Node(0), 12)
		time.Sleep(20 * time.Minute)

		c.RestartBehindLink(2, slowLink)
		servertest.Eventually(t, "the node to be behind", func() bool {
			return strings.Contains(findingOf(c.Node(0).Cluster(t), "node-3"), "is behind in partition 1, 2, 3")
		})
		cluster := c.Node(0).Cluster(t)
		wantContains(t, cluster.Availability, "next failure")
		same(t, "moving", cluster.Partitions[0].Moving, true)
		waitMissing(t, "open", 3, c.Node(0), c.Node(1))

		for _, id := range ids[len(ids)-3:] {
			c.Node(2).Must(t, 200, "GET", "/api/events/"+id, "")
		}
		same(t, "ready while behind", isReady(t, c.Node(2)), false)

		c.Node(2).WaitReady(t)
		for i := range 2 {
			wantContains(t, c.Node(i).Metrics(t), "edgerelay_snapshots_sent_total 0")
		}
		c.Node(1).Stop()
		for i := range 6 {
			c.Node(0).Must(t, 202, "POST", "/api/events", fmt.Sprintf(`{"event":"order.created","id":"o%d","data":{}}`, i))
		}
	})
}

func TestNodeThatIsBehindStaysUnreadyWhenAnotherStops(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3)
		c.Node(2).Stop()
		publishMegabytes(t, c.Node(0), 12)
		c.RestartBehindLink(2, slowLink/4)
		time.Sleep(10 * time.Second)

		began := time.Now()
		c.Node(1).Stop()
		if took := time.Since(began); took > 20*time.Second {
			t.Errorf("the stop has waited %v for a backlog", took)
		}

		time.Sleep(15 * time.Second)
		same(t, "the current node is ready", isReady(t, c.Node(0)), true)
		same(t, "the other node is ready", isReady(t, c.Node(2)), false)
		wantContains(t, c.Node(0).Cluster(t).Availability, "until a replica has caught up")
	})
}

func TestNodeThatWasCutOffIsReadyOnlyWhenItHasCaughtUp(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3)
		c.Node(2).Stop()
		c.RestartBehindLink(2, slowLink)
		c.Node(2).WaitReady(t)

		c.Node(2).Freeze()
		time.Sleep(time.Minute)
		publishMegabytes(t, c.Node(0), 12)
		c.Node(2).Thaw()

		for range 100 {
			same(t, "ready while behind", isReady(t, c.Node(2)), false)
			time.Sleep(100 * time.Millisecond)
		}
		c.Node(2).WaitReady(t)
		if log := c.Node(2).Log(); strings.Contains(log, "NTP") {
			t.Errorf("the clocks are right, but the log says:\n%s", log)
		}
	})
}

func TestNodeThatHasJustFallenBehindFindsTheNewestEvent(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartInZones(t, "eu", "eu", "us")
		c.Node(0).Must(t, 200, "POST", "/api/cluster/leader-zones", `{"zones":["eu"]}`)
		waitLedBy(t, c.Node(0), "node-1", "node-2")

		c.Node(2).SetRate(2 * slowLink)
		ids := publishMegabytes(t, c.Node(0), 12)
		same(t, "ready", isReady(t, c.Node(2)), true)

		began := time.Now()
		c.Node(2).Must(t, 200, "GET", "/api/events/"+ids[len(ids)-1], "")
		if took := time.Since(began); took > 4*time.Second {
			t.Errorf("the request has waited %v for the local replica", took)
		}
	})
}

func TestShortLagAndAFailoverLeaveNodesReady(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3)
		metadataLeader := c.Node(0).Leader(t, 0)
		lagging, dying := (metadataLeader+1)%3, (metadataLeader+2)%3
		c.Node(lagging).Stop()
		c.RestartBehindLink(lagging, slowLink)
		c.Node(lagging).WaitReady(t)

		publishMegabytes(t, c.Node(metadataLeader), 1)
		for round := range 300 {
			if round == 100 {
				c.Node(dying).Kill()
			}
			if !isReady(t, c.Node(lagging)) || !isReady(t, c.Node(metadataLeader)) {
				t.Fatalf("a node is not ready in round %d", round)
			}
			time.Sleep(100 * time.Millisecond)
		}
	})
}

func TestFullDisksAreSaidToRefuseEvents(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3)
		c.Node(0).FillDisk()
		c.Node(1).FillDisk()
		time.Sleep(10 * time.Second)
		wantContains(t, c.Node(0).Cluster(t).Availability, "is running, but the next failure")

		c.Node(2).FillDisk()
		time.Sleep(10 * time.Second)
		c.Node(0).Must(t, 503, "POST", "/api/events", `{"event":"order.created","data":{}}`)

		cluster := c.Node(0).Cluster(t)
		same(t, "availability", cluster.Availability, "No events are accepted, because the disks are full.")
		wantContains(t, findingOf(cluster, "node-1"), "leads reject events")
	})
}
