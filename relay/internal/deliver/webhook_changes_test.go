package deliver

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

func TestPausedWebhookKeepsDeliveries(t *testing.T) {
	longtest.Skip(t)
	s := newTestNode(t)
	rc := newReceiver(t, nil)
	w := s.subscribe(rc.URL, func(w *relay.Webhook) { w.Paused = true })
	ids := s.publish(1200, w)
	s.eventually(func() bool {
		waiting, err := partitionstate.ReadBacklog(replicatest.Readers(s.Service.Partitions)[0], w.Ordinal, 0, 2000)
		return err == nil && len(waiting) == len(ids)
	})
	if _, n := rc.count(); n != 0 {
		t.Fatalf("%d requests while paused", n)
	}
	s.restart()
	resumed := *s.Registry.Webhook(w.Ordinal)
	resumed.Paused = false
	s.put(&resumed)
	s.eventually(func() bool { n, _ := rc.count(); return n == len(ids) })
	for _, id := range ids {
		s.awaitState(id, relay.Succeeded)
	}
	if _, requests := rc.count(); requests != len(ids) {
		t.Errorf("%d requests for %d events", requests, len(ids))
	}
	s.eventually(func() bool { return s.engine.Stats().Backlog == 0 })
}

func TestDeletingWebhookCancelsDeliveries(t *testing.T) {
	s := newTestNode(t)
	rc := newReceiver(t, status(500))
	w := s.subscribe(rc.URL, func(w *relay.Webhook) {
		w.Retry = relay.Retry{InitialDelayMS: 600_000, MaxDelayMS: 600_000, Multiplier: 1}
	})
	id := s.publish(1, w)[0]
	s.awaitState(id, relay.Retrying)
	if err := s.Service.Changes.DeleteWebhook(context.Background(), 1, w.ID); err != nil {
		t.Fatal(err)
	}
	s.clockOffset.Store(int64(11 * time.Minute))
	s.subscribe(rc.URL, nil) // any change lets the node notice that the retry is due
	s.awaitState(id, relay.Cancelled)
	if _, n := rc.count(); n != 1 {
		t.Errorf("%d requests", n)
	}
}

func TestDeletingAnOrderedWebhookCancelsWhatWaitsForARetry(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l, w := keyedLife(t, func(w *relay.Webhook) {
			w.Retry = relay.Retry{InitialDelayMS: 1_800_000, MaxDelayMS: 1_800_000, Multiplier: 1}
		})
		defer l.Close(t)
		l.receiver(w, "down")
		l.keyed(w, 0, 100, "sku-1")
		time.Sleep(5 * time.Second)

		l.deleteWebhook(w.Ordinal)
		time.Sleep(10 * time.Second)

		left, err := partitionstate.SummarizePending(replicatest.Readers(l.Service.Partitions)[0], w.Ordinal)
		if err != nil || left.Pending > 1 {
			t.Errorf("%d deliveries are pending, want only the retry: %v", left.Pending, err)
		}
	})
}
