package metadata_test

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
)

func TestWebhooksComeBackAfterARestart(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		fs := vfs.NewMem()
		s := replicatest.OpenService(t, fs)
		w, err := s.Service.Changes.PutWebhook(context.Background(), &relay.Webhook{Tenant: 1, ID: "a", Name: "first", Events: []string{"*"}})
		if err != nil || s.Registry.Webhook(w.Ordinal).Name != "first" {
			t.Fatalf("put: %+v %v", w, err)
		}
		stale := *w
		changed := *w
		changed.Name = "second"
		if w, err = s.Service.Changes.PutWebhook(context.Background(), &changed); err != nil {
			t.Fatal(err)
		}
		if _, err := s.Service.Changes.PutWebhook(context.Background(), &stale); peer.CodeOf(err) != relay.CodeConflict {
			t.Errorf("an outdated change was accepted: %v", err)
		}
		s.Close(t)
		s = replicatest.OpenService(t, fs)
		defer s.Close(t)
		if got := s.Registry.Webhook(w.Ordinal); got == nil || got.Name != "second" {
			t.Errorf("after the restart: %+v", got)
		}
		if err := s.Service.Changes.DeleteWebhook(context.Background(), 2, "a"); peer.CodeOf(err) != relay.CodeNotFound {
			t.Errorf("another tenant deleted it: %v", err)
		}
		if err := s.Service.Changes.DeleteWebhook(context.Background(), 1, "a"); err != nil || s.Registry.Webhook(w.Ordinal) != nil {
			t.Errorf("delete: %v", err)
		}
	})
}

// An audit record is visible through every other node immediately.
func TestAuditLogIsCurrentOnEveryNode(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		r.MetaLeader()
		for i := range 20 {
			target := fmt.Sprint("w", i)
			if err := r.Nodes[replicatest.NodeNames[i%3]].Service.Changes.RecordAudit(relay.WithAudit(context.Background(), &relay.Audit{At: 1, Actor: "a", Action: "webhook.test", Target: target})); err != nil {
				t.Fatal(err)
			}
			newest := ""
			if err := r.Nodes[replicatest.NodeNames[(i+1)%3]].Service.Changes.AuditLog(0, func(a *relay.Audit) bool { newest = a.Target; return false }); err != nil {
				r.Fatal(err)
			}
			if newest != target {
				t.Fatalf("the newest record at another node is %q, not %q", newest, target)
			}
		}
	})
}
