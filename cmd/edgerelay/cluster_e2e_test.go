//go:build e2e

package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/testseed"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

// TestE2E_ClusterKill publishes to three nodes as fast as possible. It repeatedly kills a leader with kill -9, and finally
// all nodes at once. Every acknowledged event reaches every webhook, whichever node acknowledged it.
func TestE2E_ClusterKill(t *testing.T) {
	t.Parallel()
	seed := testseed.New(t)
	rng := rand.New(rand.NewPCG(seed, 0))
	r := startTrio(t)
	seen := newArrivals()
	rc := receiveFast(t, seen)
	hooks := []servertest.Created{apiOf(r.at(0)).Subscribe(t, rc.URL+"/a", ""), apiOf(r.at(1)).Subscribe(t, rc.URL+"/b", `,"max_retries":50`)}
	stop := make(chan struct{})
	var publishing sync.WaitGroup
	var acknowledged atomic.Int64
	for p := range 6 {
		publishing.Go(func() {
			for i := 0; ; i++ {
				id := fmt.Sprintf("kill-%d-%d", p, i)
				if !publishUntilAcknowledged(&r.nodes[p%3], id, stop) {
					return
				}
				seen.promise(id)
				acknowledged.Add(1)
			}
		})
	}
	for round := range *killRounds {
		enough := acknowledged.Load() + 200 + rng.Int64N(500)
		servertest.Eventually(t, "progress", func() bool { return acknowledged.Load() >= enough })
		victim := r.leader(round%3, rng.IntN(4))
		r.at(victim).Kill()
		began, others := time.Now(), acknowledged.Load()
		servertest.Eventually(t, "progress without it", func() bool { return acknowledged.Load() >= others+200 })
		t.Logf("%s died; 200 more were acknowledged in %v", child.NodeName(victim), time.Since(began).Round(time.Millisecond))
		r.again(victim)
	}
	for i := range r.nodes {
		r.at(i).Kill()
	}
	r.again(0, 1, 2)
	enough := acknowledged.Load() + 100
	servertest.Eventually(t, "progress after all were killed", func() bool { return acknowledged.Load() >= enough })
	close(stop)
	publishing.Wait()
	servertest.Eventually(t, "every acknowledged event at every webhook", func() bool { return len(seen.missing()) == 0 })
	for i, h := range hooks {
		servertest.Eventually(t, "every outcome", func() bool {
			s := apiOf(r.at(2-i)).Must(t, 200, "GET", "/api/webhooks/"+h.ID+"/stats", "").Object(t)
			return s["pending"] == 0.0 && s["deliveries"].(float64) >= float64(acknowledged.Load())
		})
		s := apiOf(r.at(i)).Must(t, 200, "GET", "/api/webhooks/"+h.ID+"/stats", "").Object(t)
		if got := int64(s["deliveries"].(float64)); got > acknowledged.Load()+6 {
			t.Errorf("%d deliveries of %d acknowledged events: some were applied twice", got, acknowledged.Load())
		}
	}
	t.Logf("%d events acknowledged, %d deliveries came twice around %d kills", acknowledged.Load(), seen.doubled(), *killRounds+3)
}

// Three nodes are under load. A fourth node replaces one, and is killed while its first partition is copied to it, as is
// the leader of that partition. Then another node loses its disk and returns with the same id. No acknowledged event is
// lost.
func TestE2E_ClusterMembers(t *testing.T) {
	t.Parallel()
	seed := testseed.New(t)
	rng := rand.New(rand.NewPCG(seed, 0))
	r := startTrio(t)
	seen := newArrivals()
	rc := receiveFast(t, seen)
	hook := apiOf(r.at(0)).Subscribe(t, rc.URL+"/a", `,"max_retries":50`)
	apiOf(r.at(1)).Subscribe(t, rc.URL+"/b", `,"max_retries":50`)
	stop := make(chan struct{})
	var publishing sync.WaitGroup
	var acknowledged atomic.Int64
	var through [3]atomic.Pointer[child.Process] // nodes that remain in the cluster
	follow := func(nodes ...int) {
		for i := range through {
			through[i].Store(r.at(nodes[i%len(nodes)]))
		}
	}
	follow(0, 1, 2)
	for p := range 3 {
		publishing.Go(func() {
			for i := 0; publishUntilAcknowledged(&through[p], fmt.Sprintf("member-%d-%d", p, i), stop); i++ {
				seen.promise(fmt.Sprintf("member-%d-%d", p, i))
				acknowledged.Add(1)
				<-time.After(*loadPause)
			}
		})
	}
	more := func() {
		enough := acknowledged.Load() + 100
		servertest.Eventually(t, "progress", func() bool { return acknowledged.Load() >= enough })
	}
	more()

	r.add()
	follow(0, 2)
	servertest.Eventually(t, "the removal to begin", func() bool {
		return apiOf(r.at(0)).Ask(t, "DELETE", "/api/cluster/nodes/node-2", "").Body.Success
	})
	victims := []int{3}
	if p := r.comes(0, "node-4"); rng.IntN(2) == 0 && p.Leader != "node-1" {
		victims = append(victims, r.Index(p.Leader))
	}
	for _, v := range victims {
		r.at(v).Kill()
	}
	r.again(victims...)
	follow(0, 2, 3)

	command(t, r.at(0).URL, "cluster", "remove", "node-9").Want(t, 1, "no such node")
	remove := func(node string) (said clitest.Result) {
		t.Helper()
		servertest.Eventually(t, "every other node answers", func() bool { // not while a node that has just started is slow
			said = command(t, r.at(0).URL, "cluster", "remove", node)
			return !strings.Contains(said.Err, "has lost its majority") && !strings.Contains(said.Err, "nodes are ready")
		})
		return said
	}
	// The first line of progress says "no partitions left" if they have moved before the command looks.
	remove("node-2").Want(t, 0, "partitions left", "removed node-2")
	<-r.at(1).Done
	if log := string(r.at(1).Log); !strings.Contains(log, "removed from the cluster") {
		t.Errorf("the removed node ended with\n%s", log)
	}
	command(t, r.at(0).URL, r.Args(1)...).Want(t, 3, "removed from the cluster") // every time it is started
	r.settled(0, "node-1", "node-3", "node-4")
	remove("node-4").Want(t, 1, "only 2 nodes would remain")
	more()

	follow(0, 3)
	r.at(2).Kill()
	r.wipe(2)
	r.again(2)
	more()
	r.settled(0, "node-1", "node-3", "node-4")
	servertest.Eventually(t, "the new store has all that the lost one had", func() bool {
		c := r.cluster(0)
		return !slices.ContainsFunc(c.Nodes, func(n client.Node) bool { return n.Status != "ready" || n.Voters != len(c.Partitions)+1 })
	})
	close(stop)
	publishing.Wait()
	servertest.Eventually(t, "every acknowledged event at the webhook", func() bool { return len(seen.missing()) == 0 })
	for _, i := range []int{0, 2, 3} {
		servertest.Eventually(t, "every outcome", func() bool {
			s := apiOf(r.at(i)).Must(t, 200, "GET", "/api/webhooks/"+hook.ID+"/stats", "").Object(t)
			return s["pending"] == 0.0 && s["deliveries"].(float64) >= float64(acknowledged.Load())
		})
	}
	t.Logf("%d events acknowledged, %d deliveries came twice", acknowledged.Load(), seen.doubled())
}
