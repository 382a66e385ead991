package main

import (
	"context"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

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
	c, err := child.StartCluster(t.Context(), program, t.TempDir(), 3, flags...)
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
