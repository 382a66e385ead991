package api_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/backup"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

// cluster sends a request whose response describes the cluster.
func cluster(t *testing.T, n *servertest.Node, method, path, body string) (c client.Cluster) {
	t.Helper()
	n.Must(t, 200, method, "/api/cluster"+path, body).Into(t, &c)
	return c
}

// download returns the body of a response that is not JSON.
func download(t *testing.T, url string) []byte {
	t.Helper()
	resp, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != 200 {
		t.Fatalf("%d %.200s: %v", resp.StatusCode, body, err)
	}
	return body
}

func TestRebalanceUndoesATransfer(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.StartCluster(t, 3).Node(0)
		leaders := func() int {
			all := map[string]bool{}
			for _, p := range cluster(t, n, "GET", "", "").Partitions {
				all[p.Leader] = true
			}
			delete(all, "")
			return len(all)
		}
		servertest.Eventually(t, "each node to lead a partition", func() bool { return leaders() == 3 })
		to := n.Leader(t, 2)
		cluster(t, n, "POST", "/partitions/1/transfer", fmt.Sprintf(`{"to":"node-%d"}`, to+1))
		if got := n.Leader(t, 1); got != to {
			t.Errorf("node-%d leads partition 1, want node-%d", got+1, to+1)
		}
		cluster(t, n, "POST", "/rebalance", "")
		servertest.Eventually(t, "each node to lead a partition again", func() bool { return leaders() == 3 })
	})
}

// waitUntilSettled waits until the cluster has that many nodes, and each partition is at rest on three of them.
func waitUntilSettled(t *testing.T, n *servertest.Node, nodes int) {
	t.Helper()
	servertest.Eventually(t, "the partitions to settle", func() bool {
		now := cluster(t, n, "GET", "", "")
		return len(now.Nodes) == nodes && !slices.ContainsFunc(now.Partitions, func(p client.Partition) bool {
			return len(p.Replicas) != 3 || p.Moving || p.Leader == ""
		})
	})
}

func TestDeadNodeCanBeRemoved(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 4)
		n := c.Node(0)
		waitUntilSettled(t, n, 4) // at first, all four founders vote in each partition, so three must be alive
		c.Node(3).Kill()
		<-time.After(30 * time.Second) // until the others have elected new leaders, they don't count as healthy
		n.Must(t, 200, "DELETE", "/api/cluster/nodes/node-4?force=true", "")
		waitUntilSettled(t, n, 3)
		for _, p := range cluster(t, n, "GET", "", "").Partitions {
			if slices.Contains(p.Replicas, "node-4") {
				t.Errorf("partition %d is on %v", p.ID, p.Replicas)
			}
		}
	})
}

func TestBackupHasOldAndNewPartitions(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.PublishOrder(t)
		cluster(t, n, "POST", "/partitions", `{"partitions":2}`)
		servertest.Eventually(t, "the new partitions to open", func() bool {
			all := cluster(t, n, "GET", "", "").Partitions
			return len(all) == 3 && all[1].State == "open" && all[2].State == "open"
		})
		header, err := backup.Verify(bytes.NewReader(download(t, n.URL+"/api/cluster/backup")))
		if err != nil || len(header.Groups) != 4 {
			t.Errorf("want the metadata group and three partitions: %+v, %v", header, err)
		}
	})
}

func TestClusterShowsAPause(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		if cluster(t, n, "POST", "/pause", "").PausedSince == nil {
			t.Error("the deliveries are not paused")
		}
		if cluster(t, n, "POST", "/confirm-clock", "").PausedSince == nil {
			t.Error("confirming the clock has ended the pause")
		}
		if since := cluster(t, n, "POST", "/resume", "").PausedSince; since != nil {
			t.Errorf("the deliveries are still paused since %v", since)
		}
	})
}
