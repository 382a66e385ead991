package main

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// TestRecover loses two of three nodes permanently. The third becomes a cluster of its own with all acknowledged data
// that it had received, and continues its pending deliveries.
func TestRecover(t *testing.T) {
	t.Parallel()
	r := startTrio(t)
	rc := servertest.ReceiveOnceRepaired(t)
	w := apiOf(r.at(0)).Subscribe(t, rc.URL, `,"max_retries":50,"retry":{"initial_delay_ms":2000,"max_delay_ms":2000,"multiplier":1}`)
	publish := func(n *child.Process, from, to int) {
		for i := from; i < to; i++ {
			apiOf(n).Must(t, 202, "POST", "/api/events", fmt.Sprintf(`{"event":"order.created","id":"left-%d","data":{"n":%d}}`, i, i))
		}
	}
	publish(r.at(0), 0, 40)
	for i := range 40 { // the third node has received them
		apiOf(r.at(2)).Must(t, 200, "GET", fmt.Sprintf("/api/events/left-%d", i), "")
	}
	for i := range r.nodes {
		r.at(i).Kill()
	}
	dir := filepath.Join(r.Dir, child.NodeName(2))
	clitest.Local(t, "cluster", "recover", "--data-dir", dir).Want(t, 1, "partition 3", "node-1,node-2,node-3", "nothing was changed", "--yes")
	before, err := os.ReadFile(filepath.Join(dir, "cluster.json"))
	if err != nil {
		t.Fatal(err)
	}
	yes := []string{"cluster", "recover", "--data-dir", dir, "--yes"}
	clitest.Local(t, yes...).Want(t, 0, "recovered")
	// As if the node had been killed before it wrote the cluster record.
	if err := os.WriteFile(filepath.Join(dir, "cluster.json"), before, 0o600); err != nil {
		t.Fatal(err)
	}
	clitest.Local(t, yes...).Want(t, 0, "recovered")
	clitest.Local(t, yes...).Want(t, 0, "nothing to do")
	after, err := os.ReadFile(filepath.Join(dir, "cluster.json"))
	if err != nil || strings.Contains(string(after), child.NodeName(0)) {
		t.Errorf("the founding is %s, %v", after, err)
	}
	start := func() {
		t.Helper()
		if err := r.Start(t.Context(), 2); err != nil {
			t.Fatal(err)
		}
		r.know()
		servertest.Eventually(t, "the node is ready", func() bool {
			resp, err := http.Get(r.at(2).URL + "/readyz")
			if err != nil {
				return false
			}
			resp.Body.Close()
			return resp.StatusCode == 200
		})
	}
	for range 2 { // the second time changes nothing
		start()
		c := apiOf(r.at(2)).Must(t, 200, "GET", "/api/cluster", "").Object(t)
		if nodes := c["nodes"].([]any); len(nodes) != 1 || len(c["partitions"].([]any)) != 3 {
			t.Errorf("the cluster: %v", c)
		}
		for i := range 40 {
			apiOf(r.at(2)).Must(t, 200, "GET", fmt.Sprintf("/api/events/left-%d", i), "")
		}
		r.at(2).Kill()
	}
	start()
	rc.Repaired.Store(true)
	publish(r.at(2), 40, 60)
	publish(r.at(2), 0, 10) // duplicates
	servertest.Eventually(t, "every event is delivered", func() bool { events, _ := rc.Counts(); return events == 60 })
	servertest.Eventually(t, "every outcome is known", func() bool {
		s := apiOf(r.at(2)).Must(t, 200, "GET", "/api/webhooks/"+w.ID+"/stats", "").Object(t)
		return s["succeeded"] == 60.0 && s["deliveries"] == 60.0
	})
}
