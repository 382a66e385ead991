package deliver

import (
	"context"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
)

// cutEgress cuts one node off from all receivers.
func (s *sim) cutEgress(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cutOff = name
}

func (c simClient) connect() *relay.AttemptError {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.cutOff == c.node.Name {
		return errNoProxy
	}
	return nil
}

// stutter stalls the disk of a node twice. It forces a new write-ahead log before each stall, as clustertest does.
func (s *sim) stutter(name string) {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()

	process := s.Process(name)
	for range 2 {
		g := process.Group(0)
		if !process.Alive() || g == nil || g.SecureDelete(ctx, nil) != nil {
			return
		}
		process.Disk.Stall()
		time.Sleep(3 * time.Second)
		process.Disk.Release()
		time.Sleep(time.Second)
	}
}

func TestNodeWithABadDiskHandsOverAndReturns(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	faults := map[string]func(s *sim, node string){
		"slow":       func(s *sim, node string) { s.Process(node).Disk.Slow(300 * time.Millisecond) },
		"stuttering": (*sim).stutter,
	}
	for name, fault := range faults {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newSim(t, 1)
				defer s.Close()
				s.subscribe()
				s.rest = 300 * time.Millisecond
				s.wg.Go(func() { s.publish(rand.New(rand.NewPCG(1, 1))) })
				defer s.wg.Wait()
				defer close(s.stop)

				time.Sleep(5 * time.Second)
				bad := s.nodes[s.nodes["n1"].Service.Metadata.Members.Placement().Partitions[0].Replicas[0]]
				fault(s, bad.Name)
				s.eventually("the node reports its disk and leads nothing", func() bool {
					isDisk := func(p relay.NodeProblem) bool { return p.Kind == relay.ProblemSlowDisk }
					return slices.ContainsFunc(bad.Service.Cluster.Problems(), isDisk) && !leads(bad.Service)
				})

				bad.Disk.Slow(0)
				s.eventually("the node leads again", func() bool { return leads(bad.Service) })
			})
		})
	}
}
