package metadata_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"testing"
	"testing/synctest"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
)

func TestPluginsComeBackAfterARestart(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		fs := vfs.NewMem()
		s := replicatest.OpenService(t, fs)
		large := replicatest.Module("large", 8*metastate.ModuleChunk+1)
		s.PushPlugin(t, "a", large)
		w := s.SetChain(t, "w", "a", "a@1").Ordinal
		was := map[uint32]string{1: "", s.Registry.Revision(w): "a@1 a@1"}
		s.PushPlugin(t, "a", replicatest.Module("other", 1000))
		was[s.Registry.Revision(w)] = "a@2 a@1"
		s.SetChain(t, "w")
		was[s.Registry.Revision(w)] = ""
		if err := s.Service.Changes.DeletePlugin(t.Context(), 1, "a", 1); err != nil {
			t.Fatal(err)
		}
		check := func() {
			t.Helper()
			for revision, want := range was {
				if got := s.ChainAt(t, w, revision); got != want {
					t.Errorf("at revision %d %q, want %q", revision, got, want)
				}
			}
			if p := s.Registry.Plugin(1, "a", 0); p == nil || p.Version != 2 || s.Registry.Plugin(1, "a", 1) != nil {
				t.Errorf("the newest version is %+v", p)
			}
		}
		check()
		s.Close(t)
		s = replicatest.OpenService(t, fs)
		defer s.Close(t)
		check()
		if p := s.PushPlugin(t, "a", replicatest.Module("other", 1000)); p.Version != 2 {
			t.Errorf("the same module again is %s", p.Ref())
		}
		if p := s.PushPlugin(t, "a", large); p.Version != 3 {
			t.Errorf("a deleted module again is %s", p.Ref())
		}
		for _, size := range []int{0, metastate.MaxModule + 1} {
			if _, err := s.Service.Changes.PutPlugin(t.Context(), &relay.Plugin{Tenant: 1, Name: "a"}, make([]byte, size)); peer.CodeOf(err) != relay.CodeInvalid {
				t.Errorf("a module of %d bytes: %v", size, err)
			}
		}
		if _, err := s.Service.Metadata.ReadModule(hex.EncodeToString(make([]byte, 32))); peer.CodeOf(err) != relay.CodeNotFound {
			t.Errorf("a missing module: %v", err)
		}
	})
}

// The engine of scripts is stored before the first one that refers to it.
func TestScriptsNeedAStoredEngine(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := replicatest.OpenService(t, vfs.NewMem())
		defer s.Close(t)
		engine := replicatest.Module("engine", metastate.ModuleChunk+1)
		sum := sha256.Sum256(engine)
		script := &relay.Plugin{Tenant: 1, Name: "a", Engine: hex.EncodeToString(sum[:])}
		if _, err := s.Service.Changes.PutPlugin(t.Context(), script, replicatest.Module("script", 9)); peer.CodeOf(err) != relay.CodeUnavailable {
			t.Errorf("without the engine: %v", err)
		}
		for range 2 {
			if err := s.Service.Changes.StoreEngine(t.Context(), engine); err != nil {
				t.Fatal(err)
			}
			if p, err := s.Service.Changes.PutPlugin(t.Context(), script, replicatest.Module("script", 9)); err != nil || p.Engine != script.Engine {
				t.Errorf("with the engine: %+v, %v", p, err)
			}
		}
		if stored, err := s.Service.Metadata.ReadModule(script.Engine); err != nil || !bytes.Equal(stored, engine) {
			t.Errorf("read %d bytes, %v", len(stored), err)
		}
	})
}

// A change and its audit record are one log entry. The many entries of a module have one record, too.
func TestUploadHasOneAuditRecord(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := replicatest.OpenService(t, vfs.NewMem())
		defer s.Close(t)
		ctx := relay.WithAudit(t.Context(), &relay.Audit{Action: "plugin.create"})
		if _, err := s.Service.Changes.PutPlugin(ctx, &relay.Plugin{Tenant: 1, Name: "a"}, replicatest.Module("a", 3*metastate.ModuleChunk)); err != nil {
			t.Fatal(err)
		}
		n := 0
		if err := s.Service.Changes.AuditLog(0, func(*relay.Audit) bool { n++; return true }); err != nil || n != 1 {
			t.Errorf("%d audit records, %v", n, err)
		}
	})
}

func TestQuarantineStopsDeliveries(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := replicatest.OpenService(t, vfs.NewMem())
		defer s.Close(t)
		s.PushPlugin(t, "a", replicatest.Module("a", 10))
		w := s.SetChain(t, "w", "a")
		notified := 0
		defer s.Registry.Watch(func(uint32) { notified++ })()
		paused := func() bool { return s.Registry.Webhook(w.Ordinal).DeliveriesPaused() }
		if err := s.Service.Changes.Quarantine(t.Context(), 1, "w", relay.Quarantine{Name: "a", Version: 1, Reason: "it broke", At: 7}); err != nil || !paused() || notified != 1 {
			t.Fatalf("paused %v, %d notifications, %v", paused(), notified, err)
		}
		stale := *w
		stale.Name = "changed meanwhile"
		if _, err := s.Service.Changes.PutWebhook(t.Context(), &stale); peer.CodeOf(err) != relay.CodeConflict || !paused() {
			t.Errorf("a change based on the earlier version: %v", err)
		}
		if got, err := s.Service.Changes.LiftQuarantine(t.Context(), 1, "w", "a"); err != nil || got.DeliveriesPaused() || paused() || notified != 2 {
			t.Errorf("released %+v, %d notifications, %v", got, notified, err)
		}
		if _, err := s.Service.Changes.LiftQuarantine(t.Context(), 1, "w", "a"); peer.CodeOf(err) != relay.CodeConflict {
			t.Errorf("released twice: %v", err)
		}
		if err := s.Service.Changes.Quarantine(t.Context(), 1, "w", relay.Quarantine{Name: "a", Version: 1}); err != nil {
			t.Fatal(err)
		}
		if s.PushPlugin(t, "a", replicatest.Module("fixed", 10)); paused() || notified != 4 {
			t.Errorf("a new version should end the quarantine: %d notifications", notified)
		}
	})
}
