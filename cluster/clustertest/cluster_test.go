package clustertest

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"github.com/omnisales/edgerelay/cluster"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// withThreeNodes runs a test in virtual time with three nodes that have a replica of each group.
func withThreeNodes(t *testing.T, groups int, fn func(c *Cluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := New(t, 1, nil)
		defer c.Close()
		for _, name := range Names(3) {
			c.Add(name)
		}
		c.Bootstrap(groups, Names(3)...)
		fn(c)
	})
}

// When a node dies, other nodes take over its groups within 4 s. The node can come back.
func TestOtherNodesTakeOverWithinSeconds(t *testing.T) {
	t.Parallel()
	withThreeNodes(t, 5, func(c *Cluster) {
		for n := range uint64(200) {
			c.Propose(cluster.GroupID(n%5), n)
		}
		c.WaitConverged()
		name, _ := c.Leader(0)
		began := time.Now()
		c.Crash(name, 100)
		for id := range cluster.GroupID(5) {
			c.Leader(id)
		}
		if took := time.Since(began); took > 4*time.Second {
			c.T.Errorf("no leaders for %v", took)
		}
		for n := range uint64(200) {
			c.Propose(cluster.GroupID(n%5), 1000+n)
		}
		c.Restart(name)
		c.WaitConverged()
	})
}

func TestCallErrorsTellWhetherTheRequestWasSent(t *testing.T) {
	t.Parallel()
	withThreeNodes(t, 1, func(c *Cluster) {
		a, b := c.Process("n1"), c.Process("n2")
		b.Handle(7, func(_ context.Context, from string, request []byte) ([]byte, error) {
			if len(request) == 0 {
				return nil, errors.New("empty request")
			}
			return append([]byte(from+" asked "), request...), nil
		})
		c.Leader(0)
		ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
		defer cancel()
		if got, err := a.Call(ctx, "n2", 7, []byte("x")); err != nil || string(got) != "n1 asked x" {
			c.T.Errorf("got %q, %v", got, err)
		}
		if node, got, err := a.CallAt(ctx, "n2", 7, []byte("x")); err != nil || node != "n2" || string(got) != "n1 asked x" {
			c.T.Errorf("by address: got %q of %q, %v", got, node, err)
		}
		_, err := a.Call(ctx, "n2", 7, nil)
		if err == nil || errors.Is(err, cluster.ErrNotSent) || errors.Is(err, cluster.ErrCallOutcomeUnknown) || err.Error() != "n2: empty request" {
			c.T.Errorf("the handler's error came as %v", err)
		}
		for name, call := range map[string]func() error{
			"no such method":  func() error { _, err := a.Call(ctx, "n2", 8, nil); return err },
			"no such node":    func() error { _, err := a.Call(ctx, "n9", 7, nil); return err },
			"too much":        func() error { _, err := a.Call(ctx, "n2", 7, make([]byte, cluster.MaxCall+1)); return err },
			"no such address": func() error { _, _, err := a.CallAt(ctx, "n9", 7, nil); return err },
		} {
			if err := call(); !errors.Is(err, cluster.ErrNotSent) {
				c.T.Errorf("%s: %v", name, err)
			}
		}
		c.Net.Cut("n2", "n1")
		if _, err := a.Call(ctx, "n2", 7, []byte("x")); !errors.Is(err, cluster.ErrCallOutcomeUnknown) {
			c.T.Errorf("the answer was lost: %v", err)
		}
	})
}
