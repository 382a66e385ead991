package replica_test

import (
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

const retainEvery = time.Minute // how often a node deletes expired data

// waiting returns the number of pending deliveries, as counted by the partitions' leaders.
func waiting(r *replicatest.Cluster) (n int) {
	for _, node := range r.Nodes {
		if node.Dead {
			continue
		}
		for _, p := range node.Service.Partitions.All() {
			if p.Leads() {
				pending, _ := p.Load()
				n += pending
			}
		}
	}
	return n
}

// delivering reports whether any partition has a dispatcher.
func delivering(r *replicatest.Cluster) bool {
	for _, node := range r.Nodes {
		if len(node.RunningDispatchers()) > 0 {
			return true
		}
	}
	return false
}

func TestPausedDeliveriesWait(t *testing.T) {
	t.Parallel()
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		n := r.Nodes["n1"]
		w := r.Put(n, "w")
		r.Pause("n2", true)
		r.WaitFor("no partition has a dispatcher", func() bool { return !delivering(r) })
		for _, id := range []string{"evt_1", "evt_2", "evt_3", "evt_4", "evt_5", "evt_6", "evt_7", "evt_8"} {
			r.Publish(n, id)
		}
		if _, err := n.Service.Jobs.StartJob(r.Context(), &relay.ReplayJob{ID: "job_1", Tenant: 1, Webhook: w.Ordinal, Kind: relay.JobReplay}); err != nil {
			t.Fatal(err)
		}
		r.Kill("n3")
		r.Restart("n3") // it may lead again, and others lead in the meantime
		r.Ready()
		time.Sleep(2 * retainEvery)
		if j, err := n.Service.Jobs.FindJob(1, "job_1"); err != nil || j.Finished() {
			t.Errorf("the job finished during the pause: %+v, %v", j, err)
		}
		if got := waiting(r); got != 8 || delivering(r) {
			t.Errorf("%d of 8 deliveries are pending", got)
		}
		if since := n.Service.Metadata.Pauses().Since; since == 0 || len(n.Service.Metadata.Pauses().Past) != 0 {
			t.Errorf("paused since %d", since)
		}
		r.Pause("n3", false)
		r.WaitFor("all deliveries are made", func() bool { return waiting(r) == 0 })
		r.WaitFor("the job finishes", func() bool { j, err := n.Service.Jobs.FindJob(1, "job_1"); return err == nil && j.Finished() })
	})
}

// Pending deliveries do not age during a pause, however long it is.
func TestPauseStopsTheRetention(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		n := r.Nodes["n1"]
		w := r.Put(n, "w")
		held := replicatest.Event("evt_held")
		held.Event.Type = "order.held" // its receiver never answers
		if _, err := n.Service.Publisher.Accept(r.Context(), []partitionstate.NewEvent{held}); err != nil {
			t.Fatal(err)
		}
		dead := func() bool {
			for _, reader := range replicatest.Readers(n.Service.Partitions) {
				if any, err := partitionstate.HasFailures(reader, w.Ordinal); any || err != nil {
					return true
				}
			}
			return false
		}
		r.Pause("n1", true)
		r.ClockAhead.Add(int64(100 * time.Hour)) // the retention is an hour
		time.Sleep(3 * retainEvery)
		if dead() {
			t.Error("the delivery expired during the pause")
		}
		r.Pause("n1", false)
		time.Sleep(3 * retainEvery)
		if dead() || waiting(r) != 1 {
			t.Error("the delivery expired right after the pause")
		}
		r.ClockAhead.Add(int64(time.Hour))
		r.WaitFor("the delivery expires after an hour without a pause", func() bool { time.Sleep(time.Second); return dead() })
	})
}

// A restored cluster is paused, because the original may still deliver.
func TestRestoredBackupIsPaused(t *testing.T) {
	t.Parallel()
	var b []byte
	replicatest.WithThreeNodes(t, func(r *replicatest.Cluster) {
		r.Put(r.Nodes["n1"], "w")
		r.Pause("n1", true)
		r.Publish(r.Nodes["n1"], "evt_1")
		r.Pause("n1", false)
		r.Pause("n1", true) // the restored node continues with the last pause
		b = backupOf(r, "n2")
	})
	for name, deliver := range map[string]time.Time{"paused": {}, "delivering": time.Now()} {
		t.Run(name, func(t *testing.T) {
			disk, _ := restoredDisk(t, b, deliver)
			s := replicatest.OpenService(t, disk)
			defer s.Close(t)
			if got := s.Service.Metadata.Pauses(); got.Paused() != deliver.IsZero() || len(got.Past) == 0 {
				t.Errorf("%+v", got)
			}
			if !deliver.IsZero() {
				return
			}
			s.Subscribe("*", 1)
			if _, err := s.Service.Publisher.Accept(t.Context(), []partitionstate.NewEvent{replicatest.Event("evt_2")}); err != nil {
				t.Error(err)
			}
			if len(s.Dispatchers) > 0 {
				t.Error("the restored node delivers")
			}
			if err := s.Service.Cluster.PauseDeliveries(t.Context(), false); err != nil {
				t.Fatal(err)
			}
			replicatest.Eventually(t, func() bool {
				n := 0
				for _, p := range s.Service.Partitions.All() {
					pending, _ := p.Load()
					n += pending
				}
				return n == 0
			})
		})
	}
}
