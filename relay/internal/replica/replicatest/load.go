package replicatest

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// Load publishes through nodes until it is stopped or the test ends.
type Load struct {
	Stop  func()
	mu    sync.Mutex
	acked []string
	wg    sync.WaitGroup
}

// Load starts to publish through the given nodes.
func (c *Cluster) Load(through ...string) *Load {
	ctx, cancel := context.WithCancel(context.Background())
	l := &Load{}
	l.Stop = func() { cancel(); l.wg.Wait() }
	c.Cleanup(l.Stop)
	for _, name := range through {
		l.wg.Go(func() {
			for n := 0; ctx.Err() == nil; n++ {
				id := fmt.Sprintf("evt_%s_%d", name, n)
				if node := c.Running(name); node != nil {
					if _, err := node.Publisher.Accept(context.Background(), []partitionstate.NewEvent{Event(id)}); err == nil {
						l.mu.Lock()
						l.acked = append(l.acked, id)
						l.mu.Unlock()
					}
				}
				time.Sleep(20 * time.Millisecond)
			}
		})
	}
	return l
}

// Acked returns the ids of the events that were acknowledged so far.
func (l *Load) Acked() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.acked)
}

// End stops publishing, then checks that every acknowledged event exists once.
func (l *Load) End(r *Cluster, through ...string) {
	r.Helper()
	l.Stop()
	if len(l.acked) < 100 {
		r.Errorf("only %d events were acknowledged", len(l.acked))
	}
	for i, name := range through {
		for j := i; j < len(l.acked); j += len(through) { // each node checks a part of them
			if n := r.Found(r.Nodes[name], l.acked[j]); n != 1 {
				r.Errorf("%s finds %s %d times", name, l.acked[j], n)
			}
		}
	}
	r.Logf("%d events acknowledged", len(l.acked))
}
