package retention_test

import (
	"crypto/sha256"
	"encoding/hex"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica"
	"github.com/omnisales/edgerelay/relay/internal/replica/clock"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// open starts a node. round moves its clock ahead and waits until the node has deleted what has expired by then.
func open(t *testing.T, change func(*replica.Options)) (s *replicatest.Instance, round func(ahead time.Duration)) {
	t.Helper()
	var ahead atomic.Int64
	s = replicatest.OpenServiceWith(t, vfs.NewMem(), func(opt *replica.Options, _ *replica.Consumers) {
		opt.Clock = clock.New(func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) })
		change(opt)
	})
	replicatest.Eventually(t, func() bool { return s.Service.Cluster.Ready() == nil })
	return s, func(by time.Duration) {
		t.Helper()
		ahead.Store(int64(by))
		if err := s.Service.Cluster.ConfirmClock(t.Context()); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute + time.Second) // expired data is deleted every minute
	}
}

// Deliveries that expire raise a system event for subscribers, and it can be found by its id.
func TestExpiredDeliveriesRaiseSystemEvents(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, round := open(t, func(opt *replica.Options) { opt.Partitions = 4 })
		defer s.Close(t)
		put := func(id, events string) *relay.Webhook {
			w, err := s.Service.Changes.PutWebhook(t.Context(), &relay.Webhook{Tenant: 1, ID: id, URL: "https://a.example/?secret", Active: true, Events: []string{events}})
			if err != nil {
				t.Fatal(err)
			}
			return w
		}
		held, _ := put("held", "order.held"), put("ear", "delivery.dead")
		e := replicatest.Event("evt_1", held.Ordinal)
		e.Event.Type = "order.held"
		if _, err := s.Enqueue(t.Context(), []partitionstate.NewEvent{e, replicatest.Event("evt_4", held.Ordinal)}); err != nil {
			t.Fatal(err)
		}
		index := relay.Partition(1, "", "evt_1", 4) // evt_4 belongs to it, too
		p := s.Service.Partitions.Started()[index]
		replicatest.Eventually(t, func() bool {
			status, err := partitionstate.LoadStatus(p.Reader())
			return err == nil && status.Cursor == 2
		})
		round(2 * time.Hour) // the retention is an hour, and whole hours expire together
		n, err := partitionstate.LoadEvent(p.Reader(), 3)
		if err != nil || n == nil || n.Type != "delivery.dead" {
			t.Fatalf("%+v, %v", n, err)
		}
		if found, err := partitionstate.FindEvents(p.Reader(), 1, n.ID); err != nil || len(found) != 1 || relay.Partition(1, "", n.ID, 4) != index {
			t.Errorf("%s is found at %v, %v", n.ID, found, err)
		}
		for _, part := range []string{`"webhook_id":"held"`, `"webhook_url":"https://a.example/"`, `"event_id":"evt_1"`, `"reason":"it waited longer than the retention"`, `"last_error":"expired`} {
			if !strings.Contains(string(n.Data), part) {
				t.Errorf("%s does not contain %s", part, n.Data)
			}
		}
		if none, err := partitionstate.LoadHeader(p.Reader(), 4); err != nil || none != nil {
			t.Errorf("more events were raised: %+v, %v", none, err)
		}
	})
}

// Old versions and chains are deleted when no stored event refers to them. Here one event was held past its retention
// and is a dead letter.
func TestUnusedPluginsAreDeleted(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s, round := open(t, func(opt *replica.Options) { opt.Retention = func() time.Duration { return 4 * time.Hour } })
		defer s.Close(t)
		p := s.Service.Partitions.Started()[0]
		a, b := replicatest.Module("a", 10), replicatest.Module("b", 10)
		s.PushPlugin(t, "a", a)
		s.PushPlugin(t, "unused", b)
		w := s.SetChain(t, "w", "a@1")
		revision := s.Registry.Revision(w.Ordinal)
		held := partitionstate.NewEvent{Event: &relay.Event{Tenant: 1, ID: "held", Type: "order.held", Data: []byte(`{}`)}}
		sent := partitionstate.NewEvent{Event: &relay.Event{Tenant: 1, ID: "sent", Type: "order.created", Data: []byte(`{}`)}}
		if _, err := s.Service.Publisher.Accept(t.Context(), []partitionstate.NewEvent{held, sent}); err != nil {
			t.Fatal(err)
		}
		replicatest.Eventually(t, func() bool {
			status, err := partitionstate.LoadStatus(p.Reader())
			return err == nil && status.Cursor == 2
		})
		time.Sleep(time.Minute)
		s.SetChain(t, "w")
		for _, name := range []string{"a", "unused"} {
			if err := s.Service.Changes.DeletePlugin(t.Context(), 1, name, 0); err != nil {
				t.Fatal(err)
			}
		}
		has := func(of string, module []byte, want bool) {
			t.Helper()
			sum := sha256.Sum256(module)
			if _, err := s.Service.Metadata.ReadModule(hex.EncodeToString(sum[:])); (err == nil) != want {
				t.Errorf("the module of %s: %v", of, err)
			}
		}
		round(2 * time.Minute)
		has("unused", b, true)
		round(2 * time.Hour)
		has("unused", b, false) // no chain ever used it
		if got := s.ChainAt(t, w.Ordinal, revision); got != "a@1" {
			t.Errorf("an event within its retention uses %q", got)
		}
		round(5 * time.Hour) // both events are past their retention, and the held one is a dead letter
		if got := s.ChainAt(t, w.Ordinal, revision); got != "a@1" {
			t.Errorf("a dead letter uses %q", got)
		}
		round(10 * time.Hour) // the dead letter was deleted
		round(12 * time.Hour)
		has("a", a, false)
		if got := s.ChainAt(t, w.Ordinal, revision); got != "forgotten is lost" {
			t.Errorf("a later event with the old revision uses %q", got)
		}
		if got := s.ChainAt(t, w.Ordinal, s.Registry.Revision(w.Ordinal)); got != "" {
			t.Errorf("the webhook has no plugins, but uses %q", got)
		}
		if past := s.Registry.GCCandidates(); len(past) != 0 {
			t.Errorf("not deleted: %+v", past)
		}
		if p := s.PushPlugin(t, "a", a); p.Version != 2 {
			t.Errorf("a version number was used again: %s", p.Ref())
		}
	})
}
