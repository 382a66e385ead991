package jobs_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// startPausedJob starts a resend of one event on a node whose deliveries are paused, so no worker takes a step.
func startPausedJob(t *testing.T, s *replicatest.Instance) *relay.ReplayJob {
	t.Helper()
	w, err := s.Service.Changes.PutWebhook(t.Context(), replicatest.NewWebhook("w"))
	if err != nil {
		t.Fatal(err)
	}
	s.Accept(t, []partitionstate.NewEvent{replicatest.Event("evt_1")})

	if err := s.Service.Cluster.PauseDeliveries(t.Context(), true); err != nil {
		t.Fatal(err)
	}
	replicatest.Eventually(t, func() bool { return len(s.RunningDispatchers()) == 0 })

	resend := &relay.ReplayJob{ID: "job_1", Tenant: 1, Webhook: w.Ordinal, Kind: relay.JobResend}
	job, err := s.Service.Jobs.StartJob(t.Context(), resend)
	if err != nil {
		t.Fatal(err)
	}
	return job
}

func TestCancelledJobCountsTheStepInProgress(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := replicatest.OpenService(t, vfs.NewMem())
		defer s.Close(t)
		job := startPausedJob(t, s)

		p := s.Service.Partitions.Started()[0]
		runOnce := s.Service.Jobs.Rounds(p)
		for range 2 { // begins the part and counts it
			if err := runOnce(t.Context()); err != nil {
				t.Fatal(err)
			}
		}

		// The worker has read the job before the cancellation, and commits its step after it.
		stopped := make(chan error)
		time.AfterFunc(100*time.Millisecond, func() {
			stopped <- errors.Join(s.Service.Jobs.Advance(t.Context(), p, job), runOnce(t.Context()))
		})
		cancelled, err := s.Service.Jobs.CancelJob(t.Context(), job, "ada")
		if err != nil {
			t.Fatal(err)
		}

		progress, err := s.Service.Jobs.Statuses(cancelled)
		if err != nil || progress[0].Progress.Replayed != 1 {
			t.Errorf("the cancelled job reports %+v, %v; want the delivery of its last step", progress, err)
		}
		if err := <-stopped; err != nil {
			t.Error(err)
		}
	})
}

func TestJobCanBeCancelledWhileNoWorkerRuns(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := replicatest.OpenService(t, vfs.NewMem())
		defer s.Close(t)
		job := startPausedJob(t, s)

		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		cancelled, err := s.Service.Jobs.CancelJob(ctx, job, "ada")
		if err != nil || cancelled.CancelledAt == 0 {
			t.Errorf("the job is %+v, %v; want it cancelled", cancelled, err)
		}
		if ctx.Err() != nil {
			t.Error("the cancellation waited until its request ended")
		}
	})
}

func TestJobIsNotFoundIfItsWebhookIsDeletedDuringTheCancellation(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := replicatest.OpenService(t, vfs.NewMem())
		defer s.Close(t)
		job := startPausedJob(t, s)

		result := make(chan error, 1)
		go func() {
			_, err := s.Service.Jobs.CancelJob(t.Context(), job, "ada")
			result <- err
		}()
		synctest.Wait()
		if err := s.Service.Changes.DeleteWebhook(t.Context(), 1, "w"); err != nil {
			t.Fatal(err)
		}

		var refusal *relay.Error
		if err := <-result; !errors.As(err, &refusal) || refusal.Code != relay.CodeNotFound {
			t.Errorf("the cancellation returned %v, want not found", err)
		}
	})
}
