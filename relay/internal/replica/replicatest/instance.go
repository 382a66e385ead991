package replicatest

import (
	"context"
	"crypto/sha256"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/cluster/testcheck"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/replica"
	"github.com/omnisales/edgerelay/relay/internal/replica/clock"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// Instance is a service with its cluster.Node. Attempts succeed immediately, unless Attach is set.
type Instance struct {
	Node        *cluster.Node
	Service     *replica.Service
	Registry    *registry.Registry
	Attach      Attach
	SecretFile  *SecretFile // nil: a new one
	detach      func()
	mu          sync.Mutex
	Dispatchers []*Dispatcher
	unhealthy   map[uint32]relay.DeliveryHealth
}

// Attach connects a service with what delivers its events, such as a deliver.Engine, before the service starts. It
// returns what stops the deliveries once the service is closed.
type Attach func(opt *replica.Options, s *replica.Service, using *replica.Consumers) (detach func())

// OpenService starts a cluster of one node and waits until it is ready.
func OpenService(t testing.TB, fs vfs.FS) *Instance {
	t.Helper()
	s := OpenServiceWith(t, fs, func(*replica.Options, *replica.Consumers) {})
	Eventually(t, func() bool { return s.Service.Cluster.Ready() == nil })
	return s
}

// OpenServiceWith is OpenService with other options. It does not wait.
func OpenServiceWith(t testing.TB, fs vfs.FS, change func(*replica.Options, *replica.Consumers)) *Instance {
	t.Helper()
	s := &Instance{}
	s.Start(t, fs, change)
	return s
}

// Start starts a cluster of one node, also again after Close. It does not wait until the node is ready.
func (i *Instance) Start(t testing.TB, fs vfs.FS, change func(*replica.Options, *replica.Consumers)) {
	t.Helper()
	node, err := cluster.Open(cluster.Options{Dir: "data", FS: fs, NodeID: "n", Merge: partitionstate.MergeCounters, Format: state.Format, FlushBytes: 64 << 10,
		Layout: cluster.Layout(partitionstate.Layout), Fatal: func(err error) { t.Errorf("fatal: %v", err) }})
	testcheck.NoError(t, err)
	i.Node, i.Registry = node, registry.New()
	i.Open(t, func(opt *replica.Options, using *replica.Consumers) {
		opt.Self, opt.Voters, opt.Partitions = relay.Node{ID: "n", CommandFormat: state.Format}, []string{node.ServerID()}, 1
		change(opt, using)
	})
}

// Open starts the service of a node that is open.
func (i *Instance) Open(t testing.TB, change func(*replica.Options, *replica.Consumers)) {
	t.Helper()
	if i.SecretFile == nil {
		i.SecretFile = &SecretFile{}
	}
	opt := replica.Options{
		Node:      i.Node,
		Fatal:     func(err error) { t.Errorf("fatal: %v", err) },
		Registry:  i.Registry,
		Keyring:   i.SecretFile.open(t),
		SaveKeys:  i.SecretFile.save,
		KeyStore:  access.NewKeyStore(),
		Types:     catalogue.New(),
		Retention: func() time.Duration { return time.Hour },
		Logger:    slog.New(slog.DiscardHandler),
		Clock:     clock.New(nil),
		FreeDisk:  func() (uint64, uint64, error) { return 1, 1, nil },
	}
	using := replica.Consumers{Deliveries: i, Quotas: i, OnApplied: func() {}}
	change(&opt, &using)
	i.Service, i.detach = replica.New(opt), func() {}
	if i.Attach != nil {
		i.detach = i.Attach(&opt, i.Service, &using)
	}
	testcheck.NoError(t, i.Service.Start(using))
}

// Enqueue commits a tenant's events with the Targets that they have, whichever webhooks subscribe to them. This node
// must lead their partition, which is that of the first event.
func (i *Instance) Enqueue(ctx context.Context, events []partitionstate.NewEvent) ([]partitionstate.Accepted, error) {
	active, first := i.Service.Partitions.Active(), events[0].Event
	if len(active) == 0 {
		return nil, peer.ErrNoLeader
	}
	p := active[relay.Partition(first.Tenant, first.OrderingKey, first.ID, len(active))]
	return p.Enqueue(ctx, first.Tenant, events)
}

// Accept calls Enqueue. Like a client, it tries again if the node accepted nothing because the machine had stalled.
func (i *Instance) Accept(t testing.TB, events []partitionstate.NewEvent) {
	t.Helper()
	Eventually(t, func() bool {
		_, err := i.Enqueue(context.Background(), events)
		if e, ok := relay.AsError(err); ok {
			switch e.Code {
			case relay.CodeUnavailable, relay.CodeOverloaded:
				return false
			}
		}
		testcheck.NoError(t, err)
		return true
	})
}

// Subscribe adds webhooks of tenant 1 for an event pattern. They exist only in this node's memory, until it stops.
func (i *Instance) Subscribe(pattern string, ordinals ...uint32) {
	for _, ordinal := range ordinals {
		w := NewWebhook(fmt.Sprint("subscriber_", ordinal))
		w.Ordinal, w.Revision, w.Events = ordinal, 1, []string{pattern}
		i.Registry.Put(w)
	}
}

// StartDispatcher implements replica.Deliveries.
func (i *Instance) StartDispatcher(src partitionstate.Leader, term uint64) partitionstate.Dispatcher {
	d := newDispatcher(src, term)
	i.mu.Lock()
	defer i.mu.Unlock()
	i.Dispatchers = append(i.Dispatchers, d)
	return d
}

// Health implements replica.Quotas.
func (i *Instance) Health(uint32) relay.DeliveryHealth { return relay.DeliveryHealth{} }

// Unhealthy implements replica.Quotas.
func (i *Instance) Unhealthy(relay.WebhookSet) map[uint32]relay.DeliveryHealth {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.unhealthy
}

// SetUnhealthy sets the result of Unhealthy.
func (i *Instance) SetUnhealthy(webhooks map[uint32]relay.DeliveryHealth) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.unhealthy = webhooks
}

// RunningDispatchers returns the dispatchers that were not stopped.
func (i *Instance) RunningDispatchers() []*Dispatcher {
	i.mu.Lock()
	defer i.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(i.Dispatchers), func(d *Dispatcher) bool { return d.ended.Load() })
}

// HandleRequest implements replica.Quotas.
func (i *Instance) HandleRequest(string, []byte) ([]byte, error) { return nil, nil }

// CloseService stops the service and its deliveries. The cluster.Node stays open.
func (i *Instance) CloseService() {
	i.Service.Close()
	i.detach()
}

// Close stops the node and checks its dispatchers.
func (i *Instance) Close(t testing.TB) {
	t.Helper()
	i.CloseService()
	testcheck.NoError(t, i.Node.Close())
	i.checkDispatchers(t)
}

func (i *Instance) checkDispatchers(t testing.TB) {
	t.Helper()
	for _, d := range i.Dispatchers {
		if m := d.violation.Load(); m != nil {
			t.Errorf("term %d: %s", d.term, *m)
		}
	}
}

// Eventually polls for a condition that has no signal.
func Eventually(t testing.TB, done func() bool) {
	t.Helper()
	tick := time.NewTicker(2 * time.Millisecond)
	defer tick.Stop()
	for range 60_000 {
		if done() {
			return
		}
		<-tick.C
	}
	t.Fatal("the condition was not met within two minutes")
}

// Event returns a new event of tenant 1 with the given targets. Enqueue keeps them. Publisher.Accept replaces them with
// the webhooks that subscribe to the event.
func Event(id string, targets ...uint32) partitionstate.NewEvent {
	n := partitionstate.NewEvent{
		Event:  &relay.Event{Tenant: 1, ID: id, Type: "order.created", CreatedAt: 1, Data: []byte(`{"n":1}`)},
		Digest: [16]byte(sha256.New().Sum(nil)[:16]),
	}
	for _, w := range targets {
		n.Event.Targets = append(n.Event.Targets, relay.Target{Webhook: w, Revision: 1})
	}
	return n
}
