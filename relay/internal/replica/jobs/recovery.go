package jobs

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

const (
	// recoveryPoll is how often a partition's leader looks for receivers that work again after an outage.
	recoveryPoll = 10 * time.Second
	// recoveryQuiet is how long no delivery may have failed before the replay begins, because attempts in flight may
	// still fail. After recoveryMaxWait it begins anyway. The next job replays what fails later.
	recoveryQuiet   = 5 * time.Second
	recoveryMaxWait = time.Minute
	// jobsApart is the shortest time between two automatic jobs of a webhook, because a receiver may fail all the time.
	jobsApart = time.Minute
)

// replayOutages starts a replay job for each webhook with AutoReplay whose receiver works again after an outage.
func (w *worker) replayOutages(ctx context.Context) error {
	if time.Since(w.polledAt) < recoveryPoll/2 { // every step of a job comes here
		return nil
	}
	w.polledAt = time.Now()

	outages, err := partitionstate.Recoveries(w.p.Reader())
	if err != nil {
		return err
	}
	for i := range outages {
		webhook := w.jobs.registry.Webhook(outages[i].Webhook)
		if webhook == nil || !webhook.AutoReplay || webhook.DeliveriesPaused() {
			continue
		}
		over, err := w.isOver(&outages[i])
		if over && err == nil {
			err = w.jobs.startAutomatic(ctx, webhook)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// isOver reports whether an outage is over. If nothing is sent to the receiver any more, nobody can tell. The replay
// then finds out: its deliveries wait until the receiver works.
func (w *worker) isOver(o *partitionstate.Recovery) (bool, error) {
	if w.jobs.within(recoveryQuiet, o.Last) && w.jobs.within(recoveryMaxWait, o.First) {
		return false, nil
	}
	streak, err := partitionstate.LoadStreak(w.p.Reader(), o.Webhook)
	if err != nil {
		return false, err
	}
	if streak.Failures == 0 || streak.Since > o.First { // bad events may have begun another streak since the success
		return true, nil
	}

	last, succeeded := w.recentAttempts(o)
	switch {
	case succeeded:
		return true, nil
	case last.ReceiverUp(): // it has refused the event, so a replay would fail instead of waiting
		return false, nil
	case w.jobs.within(recoveryMaxWait, o.Last):
		return false, nil
	}

	for _, p := range append([]*partition.Partition{w.p}, w.jobs.partitions.Started()...) {
		pending, err := partitionstate.SummarizePending(p.Reader(), o.Webhook)
		if err != nil || pending.Pending > 0 {
			return false, err
		}
	}
	return true, nil
}

// maxAttemptsRead bounds the attempts that recentAttempts reads of each partition.
const maxAttemptsRead = 100

// recentAttempts returns the last attempt of a webhook in the partitions of this node, and whether one of the last few
// has succeeded since an outage began. This partition may get only bad events, or none.
func (w *worker) recentAttempts(o *partitionstate.Recovery) (last relay.Attempt, succeeded bool) {
	for _, p := range w.jobs.partitions.Started() {
		if !p.IsLocal() {
			continue
		}

		read := 0
		_ = partitionstate.Attempts(p.Reader(), o.Webhook, 0, 0, func(a *relay.Attempt) bool { // the next poll retries
			if a.StartedAt > last.StartedAt {
				last = *a
			}
			succeeded = succeeded || a.State == relay.Succeeded && a.StartedAt > o.First
			read++
			return !succeeded && w.jobs.within(recoveryMaxWait, a.StartedAt) && read < maxAttemptsRead
		})
	}
	return last, succeeded
}

// within reports whether less than d has passed since a time (unix ms). A time in the future comes from a clock that
// was ahead, and counts as long ago.
func (j *Jobs) within(d time.Duration, since int64) bool {
	passed := time.Duration(j.stamp()-since) * time.Millisecond
	return passed >= 0 && passed < d
}

// startAutomatic starts an automatic replay job, unless one is in progress or was started less than a minute ago. Its
// id follows from the automatic job before it. So if several partitions see the recovery, they start one job.
func (j *Jobs) startAutomatic(ctx context.Context, w *relay.Webhook) error {
	var last *relay.ReplayJob
	err := j.Jobs(w.Ordinal, 0, func(job *relay.ReplayJob) bool {
		if job.Automatic {
			last = job
		}
		return last == nil
	})
	if err != nil || last != nil && (!last.Finished() || j.within(jobsApart, last.CreatedAt)) {
		return err
	}
	seed := binary.BigEndian.AppendUint32([]byte("automatic replay"), w.Ordinal)
	if last != nil {
		seed = binary.BigEndian.AppendUint64(seed, last.Number)
	}
	id := sha256.Sum256(seed)
	_, err = j.StartJob(ctx, &relay.ReplayJob{
		ID:        "job_" + hex.EncodeToString(id[:16]),
		Store:     w.Store,
		Webhook:   w.Ordinal,
		Kind:      relay.JobReplay,
		Automatic: true,
		PerSecond: relay.AutomaticPerSecond,
	})
	if e, ok := relay.AsError(err); ok {
		j.logger.Debug("an automatic replay could not start yet", "webhook", w.ID, "error", e)
		return nil
	}
	return err
}
