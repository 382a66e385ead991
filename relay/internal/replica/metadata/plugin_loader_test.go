package metadata_test

import (
	"testing"
	"testing/synctest"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

func TestPluginIsLoadedBeforeEventsUseIt(t *testing.T) {
	t.Parallel()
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

func TestNodeIsReadyOnceItsInboundPluginsAreLoadedOrHaveFailed(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		fs := vfs.NewMem()
		s := replicatest.OpenService(t, fs)
		for _, name := range []string{"bad", "good"} {
			s.PushPlugin(t, name, replicatest.Module(name, 10))
			in := &relay.Inbound{Tenant: 1, ID: name, Name: name, Provider: "custom"}
			in.Plugin = &relay.InboundPlugin{Name: name}
			if err := s.Service.Changes.PutInbound(t.Context(), in); err != nil {
				t.Fatal(err)
			}
		}
		s.PushPlugin(t, "outbound", replicatest.Module("outbound", 10))
		s.SetChain(t, "1", "outbound")
		s.Close(t)

		q := &replicatest.Plugins{Blocked: make(chan struct{}), Bad: "bad@1"}
		s = replicatest.OpenServiceWith(t, fs, func(_ *replica.Options, using *replica.Consumers) { using.Plugins = q })
		defer s.Close(t)
		replicatest.Eventually(t, func() bool { return s.Service.Cluster.Ready() == nil })

		for range 2 {
			if s.Service.Cluster.FullyReplicated() == nil {
				t.Error("the node is ready while an inbound plugin is loading")
			}
			q.Blocked <- struct{}{}
			synctest.Wait()
		}
		if err := s.Service.Cluster.FullyReplicated(); err != nil {
			t.Errorf("with only a webhook's plugin left: %v", err)
		}

		s.PushPlugin(t, "good", replicatest.Module("newer", 10))
		if err := s.Service.Cluster.FullyReplicated(); err != nil {
			t.Errorf("while a later version is loading: %v", err)
		}
	})
}

func TestNodeAcceptsEventsWhileTheirPluginLoads(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		fs := vfs.NewMem()
		s := replicatest.OpenService(t, fs)
		s.PushPlugin(t, "a", replicatest.Module("a", 10))
		s.PushPlugin(t, "b", replicatest.Module("b", 10))
		s.SetChain(t, "1", "a", "b")
		s.Close(t)

		q := &replicatest.Plugins{Blocked: make(chan struct{}), Bad: "a@1"}
		s = replicatest.OpenServiceWith(t, fs, func(_ *replica.Options, using *replica.Consumers) { using.Plugins = q })
		defer s.Close(t) // with one plugin still loading

		for _, id := range []string{"1", "2"} {
			replicatest.Eventually(t, func() bool { return s.Service.Cluster.Ready() == nil && q.Preparing() > 0 })
			events := []partitionstate.NewEvent{replicatest.Event(id)}
			if _, err := s.Service.Publisher.Accept(t.Context(), events); err != nil {
				t.Error(err)
			}
			if id == "1" {
				q.Blocked <- struct{}{}
			}
		}
	})
}
