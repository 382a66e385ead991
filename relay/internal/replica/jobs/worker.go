package jobs

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/cluster/sleep"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/internal/resend"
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
	// attemptPoll is how often a job asks whether it must still wait for attempts or for another partition.
	attemptPoll = 20 * time.Millisecond
)

// worker processes the jobs of a partition while this node leads it. All progress is in the state, so the
// next leader's worker continues where this one stopped.
type worker struct {
	jobs  *Jobs
	p     *partition.Partition
	parts map[uint64]*part // by job number

	polledAt time.Time // when replayOutages last looked
}

// Run processes the jobs of a partition, which this node leads, until ctx ends.
func (j *Jobs) Run(ctx context.Context, p *partition.Partition) {
	w := worker{jobs: j, p: p, parts: map[uint64]*part{}}
	for ctx.Err() == nil {
		changed := j.meta.JobsChanged()
		wait, err := w.runOnce(ctx)
		if err != nil && ctx.Err() == nil {
			j.logger.Warn("jobs failed and will be retried", "partition", p.ID, "error", err)
			wait = jobRetryEvery
		}
		select {
		case <-changed:
		case <-time.After(wait):
		case <-ctx.Done():
		}
	}
}

// runOnce takes one step of every job and returns when the next step is due.
func (w *worker) runOnce(ctx context.Context) (time.Duration, error) {
	if w.jobs.meta.CheckLease() != nil {
		return jobRetryEvery, nil // the local metadata may be older than the progress in the partition
	}
	jobs := w.jobs.meta.Jobs()
	err := w.forgetClosed(ctx, jobs)
	if err != nil {
		return 0, err
	}

	wait := recoveryPoll
	for _, j := range jobs.Open {
		again, jobErr := w.advance(ctx, j)
		if errors.Is(jobErr, errNotBegun) { // jobs must begin in the order of their numbers
			return 0, jobErr
		}
		if jobErr != nil {
			delete(w.parts, j.Number) // it may be incomplete, and the state says whether a step was applied
			err = jobErr
		}
		wait = min(wait, again)
	}
	return wait, cmp.Or(err, w.replayOutages(ctx))
}

var errNotBegun = errors.New("a job could not begin")

// forgetClosed deletes the holds and the progress of jobs that all partitions have finished, and of deleted jobs. It
// keeps the rows of jobs that this node does not know yet.
func (w *worker) forgetClosed(ctx context.Context, jobs *metadata.Jobs) error {
	isClosed := func(number uint64) bool {
		isOpen := slices.ContainsFunc(jobs.Open, func(j *relay.ReplayJob) bool { return j.Number == number })
		return number <= jobs.Last && !isOpen
	}

	for number := range w.p.Holds() {
		if isClosed(number) {
			w.p.SetHold(number, nil)
		}
	}

	begun, err := partitionstate.JobsInProgress(w.p.Reader())
	for _, number := range begun {
		if err == nil && isClosed(number) {
			delete(w.parts, number)
			err = w.propose(ctx, &partitionstate.AdvanceJob{Job: number, DeleteProgress: true})
		}
	}
	return err
}

// advance takes the next step of a job and returns how long to wait after it.
func (w *worker) advance(ctx context.Context, j *relay.ReplayJob) (time.Duration, error) {
	if !j.AllWebhooks && w.jobs.registry.Webhook(j.Webhook) == nil {
		return time.Second / stepsPerSecond, nil // it is just being created or deleted
	}
	if !w.jobs.hasPart(w.p, j) {
		return time.Hour, w.holdKeysOfOlderSets(ctx, j)
	}
	if _, reported := j.PartitionProgress(int(w.p.ID)); reported {
		return time.Hour, nil
	}

	row, err := partitionstate.LoadJobProgress(w.p.Reader(), j.Number)
	switch {
	case err != nil:
		return 0, errors.Join(errNotBegun, err)
	case row == nil && j.CancelledAt != 0 && !j.Automatic: // an automatic one must begin, or another one would follow
		return 0, w.completePart(ctx, j, relay.JobProgress{})
	case row == nil:
		if err := w.startPart(ctx, j); err != nil {
			return 0, errors.Join(errNotBegun, err)
		}
		return 0, nil
	case row.Ended || j.CancelledAt != 0:
		delete(w.parts, j.Number)
		w.p.SetHold(j.Number, &resend.Hold{})
		return 0, w.completePart(ctx, j, row.JobProgress)
	}

	pt := w.parts[j.Number]
	if pt == nil || pt.rules != w.jobs.rulesOf(j) {
		if pt, err = w.jobs.newPart(ctx, w.p, j, row); err != nil {
			return 0, err
		}
		w.parts[j.Number] = pt
	}
	pt.job = j // it says which partitions have finished

	if !pt.survey.Complete {
		if err := pt.continueSurvey(); err != nil || !pt.survey.Complete {
			return 0, err
		}
	}
	if !row.Counted {
		return 0, w.storeCount(ctx, pt, row)
	}
	return w.step(ctx, pt, row)
}

// holdKeysOfOlderSets lets the keys of a job wait in a partition that is newer than the job.
func (w *worker) holdKeysOfOlderSets(ctx context.Context, j *relay.ReplayJob) error {
	if w.p.Holds()[j.Number] != nil {
		return nil
	}

	bySet, err := w.jobs.readOrders(ctx, j, w.p.Set)
	if err == nil {
		w.p.SetHold(j.Number, bySet[w.p.Set].HoldAllOf())
	}
	return err
}

// startPart creates this partition's part of a job. The partition refuses if it has already started a later job. Then
// this part was completed and deleted earlier, or the metadata group was restored from an older state. The part is
// reported as empty.
func (w *worker) startPart(ctx context.Context, j *relay.ReplayJob) error {
	if j.Past { // an event that was matched without the new webhook must be among those that the job covers
		if err := w.p.AwaitAdmissions(ctx); err != nil {
			return err
		}
	}

	if j.RestoresSince != 0 {
		w.awaitAttempts(ctx, j)
	}

	begin := &partitionstate.AdvanceJob{Job: j.Number, Webhook: j.Webhook, Begin: true, Automatic: j.Automatic}
	if err := w.propose(ctx, begin); err != nil {
		return err
	}
	if row, err := partitionstate.LoadJobProgress(w.p.Reader(), j.Number); err != nil || row != nil {
		return err
	}
	return w.completePart(ctx, j, relay.JobProgress{})
}

// awaitAttempts waits for the outcomes of the requests that a cancelled job has left in progress, or until ctx ends.
func (w *worker) awaitAttempts(ctx context.Context, j *relay.ReplayJob) {
	const commitTime = 250 * time.Millisecond // a withdrawn delivery is forgotten before its outcome is committed

	d := w.p.Dispatcher()
	webhooks := webhooksOf(w.jobs.registry, j)
	for d != nil && d.Overtaking(webhooks) && sleep.For(ctx, attemptPoll) {
	}
	sleep.For(ctx, commitTime)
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

// storeCount stores the result of a part's survey.
func (w *worker) storeCount(ctx context.Context, pt *part, row *partitionstate.JobProgressRow) error {
	count := pt.survey.Count
	if pt.job.Waiting && count.ByStatus.Waiting > 0 { // the first steps would otherwise wait behind a hold
		if err := w.tryNow(ctx, pt.job, pt.job.Webhook, nil); err != nil {
			return err
		}
	}

	return w.propose(ctx, &partitionstate.AdvanceJob{
		Job: pt.job.Number, From: row.Cursor, To: row.Cursor, Counted: true, Count: count.Count,
	})
}

// step acts on the next deliveries if it is time. It returns how long to wait afterwards.
func (w *worker) step(ctx context.Context, pt *part, row *partitionstate.JobProgressRow) (time.Duration, error) {
	j := pt.job
	older, current, index := w.jobs.unfinishedParts(w.p, j)
	if older > 0 && j.Kind != relay.JobSkip {
		return time.Hour, nil // the worker is woken when the older parts end
	}

	late, wait := pace{j.PerSecond, current, index}.turn(time.Duration(w.jobs.stamp()-j.CreatedAt) * time.Millisecond)
	if row.Done >= row.Count { // a part that has nothing left ends at once
		wait = 0
	}
	if wait = cmp.Or(w.untilDue(j, row), wait, w.untilDispatcherIsReady(pt, row)); wait > 0 {
		return wait, nil
	}

	if pt.reader == nil {
		pt.reader = resend.NewReader(pt.survey.Options)
	}

	most, _ := batchAndPause(j.PerSecond, current, maxPerStep)
	picks, hasRoom, err := pt.take(most)
	if err != nil {
		return 0, err
	}

	waiting, err := pt.waitingFor(picks, hasRoom)
	for webhook, sequences := range waiting {
		err = cmp.Or(err, w.tryNow(ctx, j, webhook, sequences))
	}
	if err != nil {
		return 0, err
	}
	if !hasRoom {
		pt.publishHold()
		return jobRetryEvery, nil // the job continues when the owner has fewer pending deliveries
	}

	c := pt.stepOf(picks, row)
	_, rest := batchAndPause(j.PerSecond, current, len(picks)-len(c.Replaced))
	c.Stamp = w.jobs.stamp()
	c.Due = c.Stamp + (rest - late).Milliseconds()

	command := c.AdvanceJob.Encode()
	if !pt.rules.OnlySends {
		command = c.Encode()
	}
	if _, err := w.p.Propose(ctx, command); err != nil {
		return 0, err
	}

	pt.publishHold()
	return 0, nil
}

// untilDue returns how long the rate of a job delays its next step.
func (w *worker) untilDue(j *relay.ReplayJob, row *partitionstate.JobProgressRow) time.Duration {
	// No wait is longer than that of a single delivery at the partition's share of the rate, or a step's part of a
	// second. A longer one means that the clock was ahead when the step was taken.
	_, rest := batchAndPause(j.PerSecond, w.jobs.countParts(j), 1)
	early := time.Duration(row.Due-w.jobs.stamp()) * time.Millisecond
	if early > max(rest, time.Second/stepsPerSecond) {
		return 0
	}
	return max(early, 0)
}

// untilDispatcherIsReady returns when to ask again if a step must wait for attempts, or 0.
func (w *worker) untilDispatcherIsReady(pt *part, row *partitionstate.JobProgressRow) time.Duration {
	j := pt.job
	d := w.p.Dispatcher()
	// An automatic job must end, so that users can start theirs.
	keepsPace := j.PerSecond > 0 && j.Kind != relay.JobSkip && !j.Automatic && !j.AllWebhooks

	switch {
	case d == nil:
	case pt.reader == nil && len(pt.hold.Last) > 0 && d.Overtaking(pt.survey.Options.Webhooks):
		return attemptPoll // only the outcome tells whether the event must be repeated
	case keepsPace && row.Done < row.Count && d.Stalled(j.Webhook, j.Number):
		return time.Second / stepsPerSecond // each node would send a pile of deliveries at the full rate
	}
	return 0
}

// tryNow makes waiting deliveries of a job due. With the job's time, all calls count as one request, and end a hold or
// a Retry-After only once.
func (w *worker) tryNow(ctx context.Context, j *relay.ReplayJob, webhook uint32, sequences []uint64) error {
	c := partitionstate.TryNow{Stamp: j.CreatedAt, Webhook: webhook, Sequences: sequences}
	_, err := w.p.Propose(ctx, c.Encode())
	return err
}

func (w *worker) propose(ctx context.Context, c *partitionstate.AdvanceJob) error {
	c.Stamp = w.jobs.stamp()
	_, err := w.p.Propose(ctx, c.Encode())
	return err
}
