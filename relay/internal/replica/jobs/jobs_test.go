package jobs_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// A job that reads many events does not delay other jobs.
func TestLargeJobDoesNotDelayOthers(t *testing.T) {
	longtest.Skip(t)
	s := replicatest.OpenService(t, vfs.NewMem())
	defer s.Close(t)
	w, err := s.Service.Changes.PutWebhook(t.Context(), &relay.Webhook{ID: "w", Tenant: 1, Name: "n", Events: []string{"*"}, Active: true})
	if err != nil {
		t.Fatal(err)
	}
	const events = 25_000 // the webhook got none of them
	for i := 0; i < events; i += 1000 {
		all := make([]partitionstate.NewEvent, 1000)
		for j := range all {
			all[j] = replicatest.Event(fmt.Sprint("evt_", i+j))
		}
		s.Accept(t, all)
	}
	p := s.Service.Partitions.Started()[0]
	if err := s.Service.Cluster.PauseDeliveries(t.Context(), true); err != nil { // the test runs the jobs itself
		t.Fatal(err)
	}
	replicatest.Eventually(t, func() bool { return len(s.RunningDispatchers()) == 0 })
	runOnce := s.Service.Jobs.Rounds(p)
	var jobs []*relay.ReplayJob
	for i, kind := range []string{relay.JobResend, relay.JobReplay} {
		j, err := s.Service.Jobs.StartJob(t.Context(), &relay.ReplayJob{ID: fmt.Sprint("job_", i), Tenant: 1, Webhook: w.Ordinal, Kind: kind})
		if err != nil {
			t.Fatal(err)
		}
		jobs = append(jobs, j)
	}
	over := func(i int) bool {
		j, err := s.Service.Jobs.FindJob(1, jobs[i].ID)
		if err != nil {
			t.Fatal(err)
		}
		return j.Finished()
	}
	for rounds := 0; !over(0); rounds++ {
		if err := runOnce(t.Context()); err != nil {
			t.Fatal(err)
		}
		if row, err := partitionstate.LoadJobProgress(p.Reader(), jobs[0].Number); err != nil || rounds == 1 && row.Counted {
			t.Fatalf("all of %d events were read in one round: %v", events, err)
		}
		if rounds == 5 && !over(1) {
			t.Error("a small job waits for a large one")
		}
	}
	if err := runOnce(t.Context()); err != nil { // deletes the row of the progress, which jobs[0] doesn't have
		t.Fatal(err)
	}
	sum, err := s.Service.Jobs.Statuses(jobs[0])
	if err != nil || !sum[0].Counted || sum[0].Progress.Count != events || sum[0].Progress.Replayed != events {
		j, _ := s.Service.Jobs.FindJob(1, jobs[0].ID)
		t.Errorf("of %d events: %+v, %+v, %v", events, sum, j, err)
	}
}

// The last partition gets the whole rate limit when the others have finished their parts.
func TestLastPartitionUsesTheWholeRateOfAJob(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := replicatest.OpenServiceWith(t, vfs.NewMem(), func(o *replica.Options, _ *replica.Consumers) { o.Partitions = 3 })
		defer s.Close(t)
		replicatest.Eventually(t, func() bool { return s.Service.Cluster.Ready() == nil })
		w, err := s.Service.Changes.PutWebhook(t.Context(), &relay.Webhook{ID: "w", Tenant: 1, Name: "n", Events: []string{"*"}, Active: true})
		if err != nil {
			t.Fatal(err)
		}
		var missed []partitionstate.NewEvent // all in one partition
		for i := 0; len(missed) < 200; i++ {
			if id := fmt.Sprint("evt_", i); relay.Partition(1, "", id, 3) == 0 {
				missed = append(missed, replicatest.Event(id))
			}
		}
		if _, err := s.Enqueue(t.Context(), missed); err != nil {
			t.Fatal(err)
		}
		began := time.Now()
		j, err := s.Service.Jobs.StartJob(t.Context(), &relay.ReplayJob{ID: "job_1", Tenant: 1, Webhook: w.Ordinal, Kind: relay.JobResend, PerSecond: 20})
		if err != nil {
			t.Fatal(err)
		}
		if j, err = s.Service.Jobs.AwaitJob(t.Context(), j); err != nil || !j.Finished() {
			t.Fatalf("%+v, %v", j, err)
		}
		if took := time.Since(began); took < 9*time.Second {
			t.Errorf("200 events at 20 per second took %v", took)
		}
	})
}

// A partition may have started later jobs than the metadata group knows, if that was restored from an older state. The
// part of such a job cannot start, and is reported as finished instead of being retried forever.
func TestJobPartThatCannotStartIsFinished(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := replicatest.OpenServiceWith(t, vfs.NewMem(), func(*replica.Options, *replica.Consumers) {})
		defer s.Close(t)
		replicatest.Eventually(t, func() bool { return s.Service.Cluster.Ready() == nil })
		w, err := s.Service.Changes.PutWebhook(t.Context(), replicatest.NewWebhook("w"))
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range []partitionstate.AdvanceJob{{Job: 1000, Begin: true}, {Job: 1000, DeleteProgress: true}} {
			if _, err := s.Service.Partitions.All()[0].Propose(t.Context(), c.Encode()); err != nil {
				t.Fatal(err)
			}
		}
		j, err := s.Service.Jobs.StartJob(t.Context(), &relay.ReplayJob{ID: "job_1", Tenant: 1, Webhook: w.Ordinal, Kind: relay.JobResend})
		if err != nil {
			t.Fatal(err)
		}
		if j, err = s.Service.Jobs.AwaitJob(t.Context(), j); err != nil || !j.Finished() {
			t.Fatalf("%+v, %v", j, err)
		}
	})
}
