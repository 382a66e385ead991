package jobs

import (
	"context"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

const (
	// maxPerStep limits the deliveries that one step starts, because a step is one log entry.
	maxPerStep = 500
	// stepsPerSecond is how many steps per second a rate-limited job takes.
	stepsPerSecond = 4
	// jobRetryEvery is how soon a failed step is repeated.
	jobRetryEvery = time.Second
)

// worker processes the replay jobs of a partition while this node leads it. All progress is in the state, so the
// next leader's worker continues where this one stopped.
type worker struct {
	jobs  *Jobs
	p     *partition.Partition
	parts map[uint64]*part // by job number

	polledAt time.Time // when replayOutages last looked
}

// Run processes the replay jobs of a partition, which this node leads, until ctx ends.
func (j *Jobs) Run(ctx context.Context, p *partition.Partition) {
	w := worker{jobs: j, p: p, parts: map[uint64]*part{}}
	for ctx.Err() == nil {
		changed := j.meta.JobsChanged()
		wait, err := w.runOnce(ctx)
		if err != nil && ctx.Err() == nil {
			j.logger.Warn("replay jobs failed and will be retried", "partition", p.ID, "error", err)
			wait = jobRetryEvery
		}
		select {
		case <-changed:
		case <-time.After(wait):
		case <-ctx.Done():
		}
	}
}

// runOnce takes one step of every job and returns when the next step is due. An error ends the round, because jobs must
// start in the order of their numbers.
func (w *worker) runOnce(ctx context.Context) (time.Duration, error) {
	if w.jobs.meta.CheckLease() != nil {
		return jobRetryEvery, nil // the local metadata may be older than the progress in the partition
	}
	open, last, err := metastate.UnfinishedJobs(w.jobs.meta.View())
	if err != nil {
		return 0, err
	}
	if err := w.deleteReported(ctx, open, last); err != nil {
		return 0, err
	}
	wait := recoveryPoll
	for _, j := range open {
		if !w.jobs.hasPart(w.p, j) {
			continue
		}
		again, err := w.advance(ctx, j)
		if err != nil {
			return 0, err
		}
		wait = min(wait, again)
	}
	return wait, w.replayOutages(ctx)
}

// deleteReported deletes the progress rows of parts that were reported to the metadata group, and of deleted jobs. It
// keeps the rows of jobs that this node does not know yet.
func (w *worker) deleteReported(ctx context.Context, open []*relay.ReplayJob, last uint64) error {
	begun, err := partitionstate.JobsInProgress(w.p.Reader())
	if err != nil {
		return err
	}
	waited := map[uint64]bool{}
	for _, j := range open {
		_, reported := j.PartitionProgress(int(w.p.ID))
		waited[j.Number] = !reported
	}
	for _, number := range begun {
		if waited[number] || number > last {
			continue
		}
		delete(w.parts, number)
		if err := w.propose(ctx, &partitionstate.AdvanceJob{Job: number, DeleteProgress: true}); err != nil {
			return err
		}
	}
	return nil
}

// advance takes the next step of a job and returns how long to wait after it.
func (w *worker) advance(ctx context.Context, j *relay.ReplayJob) (time.Duration, error) {
	if _, reported := j.PartitionProgress(int(w.p.ID)); reported {
		return time.Hour, nil
	}
	row, err := partitionstate.LoadJobProgress(w.p.Reader(), j.Number)
	switch {
	case err != nil:
		return 0, err
	case row == nil && j.CancelledAt != 0 && !j.Automatic: // an automatic one must begin, or another one would follow
		return 0, w.completePart(ctx, j, relay.JobProgress{})
	case row == nil:
		return 0, w.startPart(ctx, j)
	case row.Ended || j.CancelledAt != 0:
		return 0, w.completePart(ctx, j, row.JobProgress)
	}
	// No wait is longer than that of a single delivery at the partition's share of the rate, or a step's part of a
	// second. A longer one means that the clock was ahead when the step was taken.
	_, rest := batchAndPause(j.PerSecond, w.jobs.countParts(j), 1)
	if early := time.Duration(row.Due-w.jobs.stamp()) * time.Millisecond; early > 0 && early <= max(rest, time.Second/stepsPerSecond) {
		return early, nil
	}
	older, current, index := w.jobs.unfinishedParts(w.p, j)
	if row.Counted && older > 0 {
		return time.Hour, nil // the worker is woken when the older parts end
	}
	return w.step(ctx, j, row, pace{j.PerSecond, current, index})
}

// startPart creates this partition's part of a job. The partition refuses if it has already started a later job. Then
// this part was completed and deleted earlier, or the metadata group was restored from an older state. The part is
// reported as empty.
func (w *worker) startPart(ctx context.Context, j *relay.ReplayJob) error {
	if err := w.propose(ctx, &partitionstate.AdvanceJob{Job: j.Number, Webhook: j.Webhook, Begin: true, Automatic: j.Automatic}); err != nil {
		return err
	}
	if row, err := partitionstate.LoadJobProgress(w.p.Reader(), j.Number); err != nil || row != nil {
		return err
	}
	return w.completePart(ctx, j, relay.JobProgress{})
}

// completePart reports a part to the metadata group and waits until this node knows of the report. The next round
// would otherwise send it again, as fast as the network allows, while the node's replica lags.
func (w *worker) completePart(ctx context.Context, j *relay.ReplayJob, done relay.JobProgress) error {
	_, err := w.jobs.meta.Propose(ctx, &metastate.CompleteJobPartition{
		Stamp:    w.jobs.stamp(),
		Number:   j.Number,
		Progress: relay.JobPartition{Partition: int(w.p.ID), JobProgress: done},
		Of:       w.jobs.countParts(j),
	})
	if err != nil {
		return err
	}
	return w.jobs.meta.CatchUp(ctx)
}

// step first counts the part, then sends the next events. It returns how long to wait afterwards.
func (w *worker) step(
	ctx context.Context, j *relay.ReplayJob, row *partitionstate.JobProgressRow, pace pace,
) (time.Duration, error) {
	s := w.parts[j.Number]
	if s == nil {
		s = newPart(w.jobs.registry, w.p, j, row)
		w.parts[j.Number] = s
	}
	c := &partitionstate.AdvanceJob{
		Job:          j.Number,
		Webhook:      j.Webhook,
		Resend:       j.Kind == relay.JobResend,
		From:         row.Cursor,
		To:           row.Cursor,
		CountResults: true,
		Settled:      j.Delivered || resendsDropped(j) || j.Dismissed || j.Failures != nil,
	}
	if !row.Counted {
		if complete, err := s.countSome(ctx); err != nil || !complete {
			return 0, w.resetOnError(j, err)
		}
		if j.Waiting && s.counting.byStatus.Waiting > 0 { // the first steps would otherwise wait behind a hold
			if err := w.tryNow(ctx, j, nil); err != nil {
				return 0, err
			}
		}

		c.Counted, c.Count = true, s.counted
		return 0, w.propose(ctx, c)
	}

	late, wait := pace.turn(time.Duration(w.jobs.stamp()-j.CreatedAt) * time.Millisecond)
	if wait > 0 && row.Done < row.Count { // a part that has nothing left ends at once
		return wait, nil
	}

	// Deliveries that pile up could not be cancelled, and each node would send its own at the full rate. An automatic job
	// must end, so that users can start theirs.
	keepsPace := j.PerSecond > 0 && !j.Automatic && !j.AllWebhooks
	if keepsPace && row.Done < row.Count && w.p.Stalled(j.Webhook) {
		return time.Second / stepsPerSecond, nil
	}

	// Waiting deliveries need no room, and only their end makes room for the others.
	if j.Waiting && w.p.Counts.RoomForJob(j.Webhook) == 0 {
		waiting, err := s.waitingAhead()
		if len(waiting) > 0 {
			err = w.tryNow(ctx, j, waiting)
		}
		return jobRetryEvery, w.resetOnError(j, err)
	}

	take := s.take
	if j.AllWebhooks {
		take = s.takeOfAll
	}
	most, _ := batchAndPause(j.PerSecond, pace.partitions, maxPerStep)
	if hasRoom, err := take(c, most); err != nil || !hasRoom {
		return jobRetryEvery, w.resetOnError(j, err) // the job continues when the owner has fewer pending deliveries
	}
	if waiting := s.waitingAmong(c.Sequences); len(waiting) > 0 {
		if err := w.tryNow(ctx, j, waiting); err != nil {
			return 0, w.resetOnError(j, err)
		}
	}

	_, rest := batchAndPause(j.PerSecond, pace.partitions, len(c.Sequences)+len(c.Deliveries))
	c.Due = w.jobs.stamp() + (rest - late).Milliseconds()
	return 0, w.resetOnError(j, w.propose(ctx, c)) // after an error, the state says whether the step was applied
}

// tryNow makes waiting deliveries of a job due. With the job's time, all calls count as one request, and end a hold or
// a Retry-After only once.
func (w *worker) tryNow(ctx context.Context, j *relay.ReplayJob, sequences []uint64) error {
	c := partitionstate.TryNow{Stamp: j.CreatedAt, Webhook: j.Webhook, Sequences: sequences}
	_, err := w.p.Propose(ctx, c.Encode())
	return err
}

// resetOnError discards the cached progress after an error, because it may be incomplete. The part is then read again
// from the state.
func (w *worker) resetOnError(j *relay.ReplayJob, err error) error {
	if err != nil {
		delete(w.parts, j.Number)
	}
	return err
}

func (w *worker) propose(ctx context.Context, c *partitionstate.AdvanceJob) error {
	c.Stamp = w.jobs.stamp()
	_, err := w.p.Propose(ctx, c.Encode())
	return err
}
