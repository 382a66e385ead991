package jobs

import (
	"context"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// stopWithin limits how long a cancellation waits for the partitions. A partition that is paused or has no leader
// takes no steps, but does not report the end of its part either.
const stopWithin = time.Second

// CancelJob stops a job, and takes back its deliveries that still wait. by is the name of a key or person. After an
// error, another call does the rest.
func (j *Jobs) CancelJob(ctx context.Context, job *relay.ReplayJob, by string) (*relay.ReplayJob, error) {
	statuses, err := j.Statuses(job)
	if err != nil {
		return nil, err
	}

	c := &metastate.CancelJob{Stamp: j.stamp(), Tenant: job.Tenant, ID: job.ID}
	c.StillWaiting = statuses[0].Results.Waiting > 0
	if job, err = j.proposeJob(ctx, c); err != nil {
		return nil, err
	}

	// The steps in progress must be committed first, so that their deliveries are counted and taken back.
	stopping, cancel := context.WithTimeout(ctx, stopWithin)
	defer cancel()
	stopped, err := j.AwaitJob(stopping, job)
	switch {
	case err != nil:
		return nil, err
	case stopped == nil:
		return nil, relay.NotFound("no such job; its webhook was deleted")
	case stopped.CancelledAt != 0: // otherwise this node's replica is behind
		job = stopped
	}

	if !j.meta.FormatActive(state.Format12) {
		return job, nil
	}
	if job.Customer != "" { // the customer may resend these events again
		by = ""
	}
	return job, j.withdraw(job, by)
}

// withdraw takes back the waiting deliveries of a job in all partitions that are available.
func (j *Jobs) withdraw(job *relay.ReplayJob, by string) error {
	args := waitingArgs{Job: job.Number, From: map[int]uint64{}}
	for {
		results, err := waitingQuery.All(j.ctx, j.events, args)
		if err != nil {
			return err
		}

		found := map[int][]partitionstate.DeliveryKey{}
		for _, part := range results.Parts {
			if keys := part.Value; len(keys) > 0 {
				found[part.Partition] = keys
				args.From[part.Partition] = keys[len(keys)-1].Sequence
			}
		}

		if len(found) == 0 && len(results.Warnings) > 0 {
			return query.ErrIncomplete
		}
		if len(found) == 0 {
			return nil
		}
		if err := j.events.Withdraw(j.ctx, job.Number, by, found); err != nil {
			return err
		}
	}
}

type waitingArgs struct {
	Job  uint64
	From map[int]uint64 // an event, by partition
}

var waitingQuery = query.Define("jobs.waiting",
	func(s query.Source, args waitingArgs) ([]partitionstate.DeliveryKey, error) {
		const atOnce = 10_000
		return partitionstate.WaitingInJob(s, args.Job, args.From[s.Index()], atOnce)
	})
