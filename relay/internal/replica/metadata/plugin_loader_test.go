package metadata_test

import (
	"testing"
	"testing/synctest"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// No event is accepted that uses a version which is not loaded on this node.
func TestPluginIsLoadedBeforeEventsUseIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s *replicatest.Instance
		q := &replicatest.Plugins{Blocked: replicatest.Closed(), Check: func(p *relay.Plugin) {
			if newest := s.Registry.Plugin(1, p.Name, 0); newest != nil && newest.Version >= p.Version {
				t.Errorf("%s is loaded after the registry knows it", p.Ref())
			}
		}}
		s = replicatest.OpenServiceWith(t, vfs.NewMem(), func(_ *replica.Options, using *replica.Consumers) { using.Plugins = q })
		defer s.Close(t)
		replicatest.Eventually(t, func() bool { return s.Service.Cluster.Ready() == nil })
		s.PushPlugin(t, "a", replicatest.Module("a", 10))
		s.PushPlugin(t, "a", replicatest.Module("b", 10))
		if got := q.TakeCalls(); got != "prepare a@1, prepare a@2" {
			t.Errorf("after uploads: %s", got)
		}
		q.Check = nil
		s.SetChain(t, "w", "a@1", "a") // once where the change is proposed, and again where it is applied
		if got := q.TakeCalls(); got != "prepare a@1, prepare a@2, prepare a@1, prepare a@2" {
			t.Errorf("after a chain was set: %s", got)
		}
		s.SetChain(t, "w", "a")
		q.TakeCalls()
		if err := s.Service.Changes.DeletePlugin(t.Context(), 1, "a", 1); err != nil || q.TakeCalls() != "" {
			t.Errorf("after a deletion: %v", err)
		}
		if _, err := s.Service.Metadata.Propose(t.Context(), &metastate.CollectGarbage{Plugins: []metastate.PluginRef{{Tenant: 1, Name: "a", Version: 1}}}); err != nil || q.TakeCalls() != "release a@1" {
			t.Errorf("released: %v", err)
		}
	})
}

// After a start, only events that use a version wait for it. If it cannot be loaded, they don't wait either.
func TestOnlyEventsWithAPluginWaitForItAtStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fs := vfs.NewMem()
		s := replicatest.OpenService(t, fs)
		for _, name := range []string{"a", "b", "c"} {
			s.PushPlugin(t, name, replicatest.Module(name, 10))
		}
		a, b, plain := s.SetChain(t, "1", "a"), s.SetChain(t, "2", "b"), s.SetChain(t, "3")
		for _, w := range []relay.Webhook{*a, *b, *plain} {
			w.Channels = []string{w.ID} // so that an event can go to one of them
			if _, err := s.Service.Changes.PutWebhook(t.Context(), &w); err != nil {
				t.Fatal(err)
			}
		}
		s.Close(t)

		q := &replicatest.Plugins{Blocked: make(chan struct{}), Bad: "b@1"}
		s = replicatest.OpenServiceWith(t, fs, func(_ *replica.Options, using *replica.Consumers) { using.Plugins = q })
		accept := func(id string, w *relay.Webhook) string {
			e := replicatest.Event(id)
			e.Event.Channels = []string{w.ID}
			_, err := s.Service.Publisher.Accept(t.Context(), []partitionstate.NewEvent{e})
			return peer.CodeOf(err)
		}
		replicatest.Eventually(t, func() bool {
			return len(s.Service.Partitions.Started()) > 0 && s.Service.Partitions.Started()[0].Leads() && s.Service.Metadata.Leads()
		})
		if err := s.Service.Cluster.Ready(); err == nil || err.Error() != "2 plugins are still being compiled" {
			t.Errorf("ready: %v", err)
		}
		if got := accept("1", a) + accept("2", b) + accept("3", plain); got != relay.CodeUnavailable+relay.CodeUnavailable {
			t.Errorf("accepted: %q", got)
		}
		close(q.Blocked)
		replicatest.Eventually(t, func() bool { return s.Service.Cluster.Ready() == nil })
		if got := accept("4", a) + accept("5", b); got != "" {
			t.Errorf("refused: %q", got)
		}
		s.Close(t)

		// A node that stops does not wait for plugins that are loading.
		s = replicatest.OpenServiceWith(t, fs, func(_ *replica.Options, using *replica.Consumers) {
			using.Plugins = &replicatest.Plugins{Blocked: make(chan struct{})}
		})
		s.Close(t)
	})
}

func TestInboundEventIsAcceptedWhileItsPluginLoads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fs := vfs.NewMem()
		s := replicatest.OpenService(t, fs)
		s.PushPlugin(t, "a", replicatest.Module("a", 10))
		w := *s.SetChain(t, "1", "a")
		w.Events = []string{"*"}
		if _, err := s.Service.Changes.PutWebhook(t.Context(), &w); err != nil {
			t.Fatal(err)
		}

		endpoint := &relay.Inbound{ID: "in_1", Store: 1, Name: "shop", Provider: "shopify"}
		if err := s.Service.Changes.PutInbound(t.Context(), endpoint); err != nil {
			t.Fatal(err)
		}
		s.Close(t)

		s = replicatest.OpenServiceWith(t, fs, func(_ *replica.Options, using *replica.Consumers) {
			using.Plugins = &replicatest.Plugins{Blocked: make(chan struct{})}
		})
		defer s.Close(t)
		replicatest.Eventually(t, func() bool {
			started := s.Service.Partitions.Started()
			return len(started) > 0 && started[0].Leads() && s.Service.Metadata.Leads()
		})

		for eventType, want := range map[string]string{"shop.orders.create": "", "order.paid": relay.CodeUnavailable} {
			e := replicatest.Event(eventType)
			e.Event.Type = eventType
			_, err := s.Service.Publisher.Accept(t.Context(), []partitionstate.NewEvent{e})
			if peer.CodeOf(err) != want {
				t.Errorf("%s got the error %v, want the code %q", eventType, err, want)
			}
		}
	})
}
