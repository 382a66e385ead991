package routetest_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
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

		cluster(t, n, "POST", "/nodes/node-3/drain", "")
		servertest.Eventually(t, "the drained node to hand over", func() bool { return leaders() == 2 })
		cluster(t, n, "POST", "/nodes/node-3/undrain", "")
		servertest.Eventually(t, "the node to lead again", func() bool { return leaders() == 3 })
	})
}

func TestDeadNodeCanBeRemoved(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 4)
		n := c.Node(0)
		c.Node(3).Kill() // at once: all four founders may still vote in each partition
		<-time.After(10 * time.Second)
		n.Must(t, 200, "DELETE", "/api/cluster/nodes/node-4?force=true", "")
		servertest.Eventually(t, "the node to leave", func() bool { return len(n.Cluster(t).Nodes) == 3 })
		for _, p := range n.Settled(t, 3).Partitions {
			if slices.Contains(p.Replicas, "node-4") {
				t.Errorf("partition %d is on %v", p.ID, p.Replicas)
			}
		}
	})
}

func TestBackupHasOldAndNewPartitions(t *testing.T) {
	servertest.OnOneNode(t, servertest.OwnTopology)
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

func TestConfirmedBackupIsNeverInTheFuture(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		for _, body := range []string{`{}`, `{"time":"today"}`, `{"time":1737023400000}`, `{"at":1}`} {
			n.Must(t, 400, "POST", "/api/cluster/confirm-backup", body)
		}
		at := cluster(t, n, "POST", "/confirm-backup", `{"time":4000000000}`).LastBackupAt
		if at == nil || at.Unix() == 4000000000 {
			t.Errorf("the last backup is from %v", at)
		}
	})
}

func TestLeaderZoneNeedsANode(t *testing.T) {
	servertest.OnOneNode(t, servertest.OwnTopology)
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--zone", "eu")
		n.Must(t, 400, "POST", "/api/cluster/leader-zones", `{}`)
		n.Must(t, 400, "POST", "/api/cluster/leader-zones", `{"zones":null}`)
		refusal := n.Must(t, 400, "POST", "/api/cluster/leader-zones", `{"zones":["eu","EU"]}`)
		if !strings.Contains(string(refusal.Raw), "the zones are eu") {
			t.Errorf("got %s", refusal.Raw)
		}

		n.Must(t, 200, "POST", "/api/cluster/leader-zones", `{"zones":["eu"]}`)
		n = n.Restart("--zone", "us")
		if found := fmt.Sprint(n.Cluster(t).Findings); !strings.Contains(found, "no node is in the leader zones eu") {
			t.Errorf("got %s", found)
		}
		n.PublishOrder(t)
	})
}

func TestOneNodeHasNothingToRepairAndTooFewNodesForFiveReplicas(t *testing.T) {
	servertest.OnOneNode(t, servertest.OwnTopology)
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		var repair client.Repair
		if n.Must(t, 200, "POST", "/api/cluster/repair", "").Into(t, &repair); len(repair.Partitions) > 0 {
			t.Errorf("repaired %+v", repair.Partitions)
		}
		n.Must(t, 409, "POST", "/api/cluster/replicas", `{"replicas":5}`)
		for _, body := range []string{`{"replicas":4}`, `{"replicas":"5"}`, `{}`} {
			n.Must(t, 400, "POST", "/api/cluster/replicas", body)
		}
		if c := cluster(t, n, "POST", "/replicas", `{"replicas":3}`); c.Replicas != 3 {
			t.Errorf("%d replicas", c.Replicas)
		}
	})
}
