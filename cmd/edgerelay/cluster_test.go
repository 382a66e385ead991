package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/testseed"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

// trio is a cluster of three nodes, each a process of its own.
type trio struct {
	testing.TB
	*child.Cluster
	nodes []atomic.Pointer[child.Process] // as publishers see them
}

func startTrio(t testing.TB, flags ...string) *trio {
	t.Helper()
	return startTrioOf(t, "", flags...)
}

// startTrioOf does the same as startTrio with another executable.
func startTrioOf(t testing.TB, program string, flags ...string) *trio {
	t.Helper()
	flags = append([]string{"--log-level", "info"}, flags...)
	c, err := child.StartClusterOf(t.Context(), program, t.TempDir(), 3, flags...)
	if err != nil {
		t.Fatal(err)
	}
	first := slices.Clone(c.Nodes)
	t.Cleanup(func() { // runs after the nodes have stopped
		if t.Failed() {
			for _, n := range append(first, c.Nodes...) {
				if n != nil {
					t.Logf("the log of the node at %s ends with\n%s", n.URL, n.Log)
				}
			}
		}
	})
	t.Cleanup(c.Stop)
	r := &trio{TB: t, Cluster: c, nodes: make([]atomic.Pointer[child.Process], 3)}
	r.know()
	r.ready()
	return r
}

func (r *trio) know() {
	for i, n := range r.Cluster.Nodes {
		r.nodes[i].Store(n)
	}
}

func (r *trio) at(i int) *child.Process { return r.nodes[i].Load() }

// ready waits until every node reports that it is ready.
func (r *trio) ready() {
	r.Helper()
	servertest.Eventually(r, "every node is ready", func() bool {
		for i := range r.nodes {
			select {
			case <-r.at(i).Done:
				continue // the node was removed
			default:
			}
			resp, err := http.Get(r.at(i).URL + "/readyz")
			if err != nil {
				return false
			}
			resp.Body.Close()
			if resp.StatusCode != 200 {
				return false
			}
		}
		return true
	})
}

func (r *trio) again(dead ...int) {
	r.Helper()
	var wg sync.WaitGroup
	for _, i := range dead {
		wg.Go(func() {
			if err := r.Start(context.Background(), i); err != nil {
				r.Error(err)
			}
		})
	}
	wg.Wait()
	if r.Failed() {
		r.FailNow()
	}
	r.know()
	r.ready()
}

// leader returns the leader of a group, as node i reports it. Group 0 is the metadata group, the others are partitions.
func (r *trio) leader(i, group int) (leader int) {
	r.Helper()
	servertest.Eventually(r, "a leader", func() bool {
		var c client.Cluster
		apiOf(r.at(i)).Must(r, 200, "GET", "/api/cluster", "").Into(r, &c)
		name := c.MetaLeader
		if group > 0 {
			name = c.Partitions[group-1].Leader
		}
		leader = r.Index(name)
		return leader >= 0
	})
	return leader
}

// TestClusterKill publishes to three nodes as fast as possible. It repeatedly kills a leader with kill -9, and finally
// all nodes at once. Every acknowledged event reaches every webhook, whichever node acknowledged it.
func TestClusterKill(t *testing.T) {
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
