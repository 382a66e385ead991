package deliver

import (
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/internal/replica"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
)

var errNoProxy = wire.NewError(relay.AttemptProxy, "the egress proxy cannot be reached")

// faultyClient is a node's way to the receivers. A request arrives unless fault returns an error.
type faultyClient struct {
	*testCluster
	fault func(req *wire.Request) *relay.AttemptError
}

func (c faultyClient) Do(req *wire.Request, resp *wire.Response) *relay.AttemptError {
	*resp = wire.Response{}
	if err := c.fault(req); err != nil || req.ConnectOnly {
		return err
	}
	return c.testCluster.Do(req, resp)
}

func refuse(*wire.Request) *relay.AttemptError { return errNoProxy }

// failOn returns a change of the options that gives some nodes a fault.
func failOn(fault func(*wire.Request) *relay.AttemptError, nodes ...string) func(*testCluster, *Options) {
	return func(r *testCluster, o *Options) {
		if slices.Contains(nodes, o.NodeID) {
			o.Client = faultyClient{r, fault}
		}
	}
}

// withDetours runs a test with three nodes that send for each other, once each of them leads.
func withDetours(t *testing.T, change func(*testCluster, *Options), fn func(r *testCluster)) {
	longtest.Skip(t)
	r := &testCluster{engines: map[string]*Engine{}, webhooks: map[string]*watchedWebhook{}}
	attach := func(opt *replica.Options, s *replica.Service, using *replica.Consumers) (detach func()) {
		e := newEngine(opt, using, func(o *Options) {
			o.Client = faultyClient{r, func(*wire.Request) *relay.AttemptError { return nil }}
			o.Peers = s.Quotas
			o.EgressPeers = replica.EgressPeers{Metadata: s.Metadata}
			change(r, o)
		})
		s.Cluster.Egress = e.Egress.Problem
		r.engines[opt.Self.ID] = e
		return e.Close
	}

	replicatest.WithDeliveries(t, attach, func(c *replicatest.Cluster) {
		r.Cluster = c
		time.Sleep(5 * time.Second)
		r.waitForLeaders("n1", "n2", "n3")
		fn(r)
	})
}

func leads(s *replica.Service) bool {
	return s.Metadata.Leads() || slices.ContainsFunc(s.Partitions.All(), (*partition.Partition).Leads)
}

func (t *testCluster) waitForLeaders(want ...string) {
	t.Helper()
	t.WaitFor("only the expected nodes lead", func() bool {
		return slices.Equal(want, slices.DeleteFunc(t.Up(), func(node string) bool { return !leads(t.Running(node)) }))
	})
}

const orderCount = 60

// publishOrders publishes orderCount events for a new webhook that allows one attempt each.
func (t *testCluster) publishOrders() *watchedWebhook {
	h := t.subscribe("orders", func(h *watchedWebhook) {
		h.MaxRetries = 1
		h.TimeoutSeconds = 30
	})
	t.publish(h, orderCount/3)
	return h
}

func (t *testCluster) waitForOrders(h *watchedWebhook) {
	t.Helper()
	t.WaitFor("every event arrives once", func() bool {
		t.mu.Lock()
		defer t.mu.Unlock()
		return h.succeeded == orderCount
	})
}

func TestNodeWithADeadProxyHandsOverAndReturns(t *testing.T) {
	t.Parallel()
	var repaired atomic.Bool
	fault := func(*wire.Request) *relay.AttemptError {
		if repaired.Load() {
			return nil
		}
		return errNoProxy
	}
	withDetours(t, failOn(fault, "n3"), func(r *testCluster) {
		r.subscribe("idle", func(h *watchedWebhook) { h.Tenant = 2 })
		r.waitForOrders(r.publishOrders())
		r.waitForLeaders("n1", "n2")

		err := r.Running("n1").Cluster.Transfer(r.Context(), 1, "n3")
		if e, ok := relay.AsError(err); !ok || e.Code != relay.CodeConflict {
			r.Errorf("a transfer to the unfit node returned %v", err)
		}

		repaired.Store(true)
		r.waitForLeaders("n1", "n2", "n3")
	})
}

func TestNodeWithAHangingProxyHandsOverBeforeItsAttemptsEnd(t *testing.T) {
	t.Parallel()
	hang := func(req *wire.Request) *relay.AttemptError {
		time.Sleep(req.Timeout)
		return wire.NewError(relay.AttemptTimeout, "the time ran out")
	}
	withDetours(t, failOn(hang, "n3"), func(r *testCluster) {
		h := r.publishOrders()
		r.waitForLeaders("n1", "n2")
		if failed := r.engines["n3"].Stats().Failed; failed > 0 {
			r.Errorf("%d attempts have timed out first", failed)
		}
		r.waitForOrders(h)
	})
}

func TestOnlyOneOfTwoCutOffNodesIsSetAside(t *testing.T) {
	t.Parallel()
	withDetours(t, failOn(refuse, "n2", "n3"), func(r *testCluster) {
		r.waitForOrders(r.publishOrders())
		time.Sleep(15 * time.Second)
		r.waitForLeaders("n1", "n3")
	})
}

func TestDrainDoesNotWaitForAnUnfitNode(t *testing.T) {
	t.Parallel()
	withDetours(t, failOn(refuse, "n3"), func(r *testCluster) {
		r.waitForOrders(r.publishOrders())
		r.waitForLeaders("n1", "n2")

		if err := r.Running("n1").Cluster.SetDrained(r.Context(), "n1", true); err != nil {
			r.Fatal(err)
		}
		r.waitForLeaders("n2")
	})
}

func TestTenantThatRefusesOneNodeMovesNoLeader(t *testing.T) {
	t.Parallel()
	fault := func(req *wire.Request) *relay.AttemptError {
		if req.Target.Host == "idle.example" {
			return nil
		}
		return wire.NewError(relay.AttemptConnectionRefused, "nothing listens at the address")
	}
	withDetours(t, failOn(fault, "n3"), func(r *testCluster) {
		r.subscribe("idle", func(h *watchedWebhook) { h.Tenant = 2 })
		r.subscribe("second", func(*watchedWebhook) {})
		r.subscribe("third", func(*watchedWebhook) {})
		r.waitForOrders(r.publishOrders())

		time.Sleep(15 * time.Second)
		n3 := r.Running("n3")
		if problems := n3.Cluster.Problems(); len(problems) != 1 || problems[0].Unfit || !leads(n3) {
			r.Errorf("the node leads: %v; its problems: %+v", leads(n3), problems)
		}
	})
}

func TestReceiverThatNoNodeReachesUsesUpAttempts(t *testing.T) {
	t.Parallel()
	withDetours(t, failOn(refuse, "n1", "n2", "n3"), func(r *testCluster) {
		r.publishOrders()
		time.Sleep(10 * time.Second)

		var failed, dead uint64
		for node, e := range r.engines {
			failed += e.Stats().Failed
			dead += e.Stats().Dead
			if problems := r.Running(node).Cluster.Problems(); len(problems) > 0 {
				r.Errorf("%s reports %+v", node, problems)
			}
		}
		if failed != orderCount || dead != orderCount {
			r.Errorf("%d attempts and %d deliveries have failed, want %d", failed, dead, orderCount)
		}
	})
}

func TestDetourHasTheWholeTimeout(t *testing.T) {
	t.Parallel()
	slow := func(req *wire.Request) *relay.AttemptError {
		if !req.ConnectOnly {
			time.Sleep(40 * time.Second)
		}
		return nil
	}
	change := func(r *testCluster, o *Options) {
		failOn(slow, "n1", "n2")(r, o)
		failOn(refuse, "n3")(r, o)
	}
	withDetours(t, change, func(r *testCluster) {
		h := r.subscribe("orders", func(h *watchedWebhook) {
			h.TimeoutSeconds = 60
			h.MaxInFlight = 4 * orderCount
		})
		r.publish(h, orderCount/3)
		time.Sleep(50 * time.Second)

		if s := r.engines["n3"].Stats(); s.Succeeded == 0 {
			r.Errorf("no detour has succeeded: %+v", s)
		}
	})
}

func TestPlannedStopWaitsForTheDetoursOfOtherNodes(t *testing.T) {
	t.Parallel()
	var inFlight atomic.Int32
	slow := func(req *wire.Request) *relay.AttemptError {
		if !req.ConnectOnly {
			inFlight.Add(1)
			defer inFlight.Add(-1)
			time.Sleep(5 * time.Second)
		}
		return nil
	}
	change := func(r *testCluster, o *Options) {
		failOn(slow, "n1")(r, o)
		failOn(refuse, "n2", "n3")(r, o)
	}
	withDetours(t, change, func(r *testCluster) {
		h := r.subscribe("orders", func(h *watchedWebhook) {
			h.MaxRetries = 1
			h.TimeoutSeconds = 30
		})
		for _, e := range r.engines {
			e.mu.Lock()
			rampUp(e, h.Webhook)
			e.mu.Unlock()
		}
		r.publish(h, orderCount/3)

		n1 := r.engines["n1"]
		r.WaitFor("only detours are in flight", func() bool {
			return n1.Egress.Serving() && !n1.anyInFlight(func(*delivery) bool { return true })
		})

		n1.Drain(r.Context())
		if n := inFlight.Load(); n > 0 {
			r.Errorf("%d requests are still in flight", n)
		}
	})
}

// wrongKey decrypts nothing.
type wrongKey struct{}

func (wrongKey) Open(relay.Sealed, []byte) ([]byte, error) { return nil, errors.New("unknown key") }

func TestDeliveriesOutlastALeaderWithoutTheKey(t *testing.T) {
	t.Parallel()
	loseKey := func(_ *testCluster, o *Options) {
		if o.NodeID == "n3" {
			o.Keys = wrongKey{}
		}
	}
	withDetours(t, loseKey, func(r *testCluster) {
		h := r.publishOrders()
		time.Sleep(5 * time.Second)
		r.Running("n3").Leaders.TransferAll(r.Context())
		r.waitForOrders(h)
	})
}
