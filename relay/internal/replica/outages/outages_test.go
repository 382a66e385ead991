package outages_test

import (
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/outages"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// raised returns the data of all events of a type, in all partitions.
func raised(r *replicatest.Cluster, eventType string) (all []map[string]any) {
	r.Helper()
	var readers []state.Reader
	r.WaitFor("all partitions have a leader", func() (ok bool) {
		var err error
		readers, err = replicatest.CurrentReaders(r.Context(), r.Nodes[r.Up()[0]].Service.Partitions)
		return err == nil
	})
	for _, reader := range readers {
		status, err := partitionstate.LoadStatus(reader)
		if err != nil {
			r.Fatal(err)
		}
		for sequence := uint64(1); sequence <= status.Sequence; sequence++ {
			e, err := partitionstate.LoadEvent(reader, sequence)
			if err != nil {
				r.Fatal(err)
			}
			if e != nil && e.Type == eventType {
				data := map[string]any{}
				if err := json.Unmarshal(e.Data, &data); err != nil {
					r.Fatal(err)
				}
				all = append(all, data)
			}
		}
	}
	return all
}

// subscribe creates a webhook for orders, and one for system events.
func subscribe(r *replicatest.Cluster) *relay.Webhook {
	r.Helper()
	orders := r.Put(r.Nodes["n1"], "orders")
	listener := replicatest.NewWebhook("alerts")
	listener.Events = []string{"webhook.*"}
	r.WaitFor("the webhook for system events is created", func() bool {
		_, err := r.Nodes["n1"].Service.Changes.PutWebhook(r.Context(), listener)
		return err == nil
	})
	return orders
}

// One event tells about all deliveries of a webhook that failed within a few minutes, in any partition, also if the
// leader dies before it is due. Its own failed delivery causes no other.
func TestFailuresOfAWindowCauseOneEvent(t *testing.T) {
	longtest.Skip(t)
	replicatest.DeadEvery.Store(1)
	defer replicatest.DeadEvery.Store(0)
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		w := subscribe(r)
		const events = 40
		for i := range events {
			r.Publish(r.Nodes["n1"], fmt.Sprint("evt_", i))
		}
		time.Sleep(4 * time.Minute)
		if got := raised(r, "webhook.deliveries_failed"); len(got) != 0 {
			r.Fatalf("raised before the end of the window: %v", got)
		}
		r.Kill(r.MetaLeader())
		time.Sleep(15 * time.Minute) // three windows
		got := raised(r, "webhook.deliveries_failed")
		if len(got) != 1 || got[0]["webhook_id"] != w.ID || got[0]["failed_deliveries"] != float64(events) || len(got[0]["examples"].([]any)) != 3 {
			r.Fatalf("raised %v", got)
		}
		r.Publish(r.Nodes[r.Up()[0]], "evt_later")
		time.Sleep(10 * time.Minute)
		if got := raised(r, "webhook.deliveries_failed"); len(got) != 2 || got[0]["failed_deliveries"].(float64)+got[1]["failed_deliveries"].(float64) != events+1 {
			r.Errorf("after another failure: %v", got)
		}
	})
}

// If a leader dies between recording a window and publishing its event, the next leader publishes it.
func TestNextLeaderPublishesWhatIsRecorded(t *testing.T) {
	longtest.Skip(t)
	replicatest.DeadEvery.Store(1)
	defer replicatest.DeadEvery.Store(0)
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		w := subscribe(r)
		r.Publish(r.Nodes["n1"], "evt_1")
		time.Sleep(time.Minute)
		now := time.Now().UnixMilli()
		leader := r.MetaLeader()
		if _, err := r.Nodes[leader].Service.Metadata.Propose(r.Context(), &metastate.PutOutageReport{Webhook: w.Ordinal, From: now - 120_000, Until: now}); err != nil {
			r.Fatal(err)
		}
		r.Kill(leader)
		time.Sleep(time.Minute)
		r.Kill(r.MetaLeader()) // no majority is left, so nothing can be published twice until it is back
		r.Restart(leader)
		time.Sleep(20 * time.Minute)
		if got := raised(r, "webhook.deliveries_failed"); len(got) != 1 || got[0]["failed_deliveries"] != 1. {
			r.Errorf("raised %v", got)
		}
	})
}

// A webhook that was down has recovered when it accepts a delivery. That is reported once, with the time that it took.
func TestRecoveryIsReportedOnce(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		w := subscribe(r)
		r.Publish(r.Nodes["n1"], "evt_before")
		time.Sleep(time.Minute)
		down := time.Now()
		r.Nodes["n2"].Service.Outages.Down(w, down)
		r.Nodes["n3"].Service.Outages.Down(w, down.Add(time.Second))
		time.Sleep(10 * time.Minute)
		if got := raised(r, "webhook.recovered"); len(got) != 0 {
			r.Fatalf("raised while the webhook was down: %v", got)
		}
		r.Publish(r.Nodes["n1"], "evt_after")
		time.Sleep(time.Minute)
		r.Kill(r.MetaLeader())
		r.Publish(r.Nodes[r.Up()[0]], "evt_later")
		time.Sleep(time.Minute)
		if got := raised(r, "webhook.recovered"); len(got) != 1 || got[0]["webhook_id"] != w.ID || got[0]["down_seconds"].(float64) < 600 || got[0]["down_seconds"].(float64) > 605 {
			r.Errorf("raised %v", got)
		}
	})
}

// Wherever counting stops, a summary is exact or says "at least", and its times include all failures of its window.
func TestSummaryThatWasCutOffSaysSo(t *testing.T) {
	replicatest.DeadEvery.Store(1)
	defer replicatest.DeadEvery.Store(0)
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		const events = 20
		n := r.Nodes["n1"]
		fail := func(prefix string) {
			for i := range events {
				r.Publish(n, fmt.Sprint(prefix, i))
				<-time.After(time.Second)
			}
		}

		row := &metastate.OutageReport{Webhook: r.Put(n, "orders").Ordinal, From: time.Now().UnixMilli() - 1}
		fail("evt_within")
		row.Until = time.Now().UnixMilli() - 1
		fail("evt_after")

		readers, err := replicatest.CurrentReaders(r.Context(), n.Service.Partitions)
		if err != nil {
			r.Fatal(err)
		}
		exact, err := outages.Summarize(readers, row, 2*events)
		if err != nil || exact.AtLeast || exact.Count != events {
			r.Fatalf("summary %+v, error %v", exact, err)
		}

		for limit := range 2 * events {
			s, err := outages.Summarize(readers, row, limit)
			if err != nil || s == nil {
				r.Fatalf("no summary with the limit %d: %v", limit, err)
			}
			if s.Count != events && !s.AtLeast || s.First.After(exact.First) || s.Last.Before(exact.Last) {
				r.Errorf("with the limit %d: %+v", limit, s)
			}
		}
	})
}
