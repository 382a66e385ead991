package jobs

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/query"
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
	outages = slices.DeleteFunc(outages, func(o partitionstate.Recovery) bool {
		webhook := w.jobs.registry.Webhook(o.Webhook)
		justFailed := w.jobs.within(recoveryQuiet, o.Last) && w.jobs.within(recoveryMaxWait, o.First)
		return webhook == nil || !webhook.AutoReplay || webhook.DeliveriesPaused() || justFailed
	})
	if len(outages) == 0 {
		return nil
	}

	args := activityArgs{Outages: outages, Recent: w.jobs.stamp() - recoveryMaxWait.Milliseconds()}
	results, err := activityQuery.In(ctx, w.jobs.partitions, args, query.Scope{})
	incomplete := err != nil || len(results.Missing) > 0 // the own partition may still show that an outage is over

	for i, o := range outages {
		all := activity{Busy: incomplete}
		for part := range results.Values {
			all.add(part[i])
		}

		over, err := w.isOver(o, all)
		if webhook := w.jobs.registry.Webhook(o.Webhook); over && webhook != nil {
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
func (w *worker) isOver(o partitionstate.Recovery, all activity) (bool, error) {
	streak, err := partitionstate.LoadStreak(w.p.Reader(), o.Webhook)
	switch {
	case err != nil:
		return false, err
	case all.Succeeded, streak.Failures == 0:
		return true, nil
	case streak.Since > o.First: // bad events have begun another streak since the success
		return true, nil
	case all.LastUp: // it has refused the event, so a replay would fail instead of waiting
		return false, nil
	}
	return !all.Busy, nil
}

// activity is what has happened to the deliveries of a webhook since an outage began.
type activity struct {
	Succeeded bool  // one of the last few attempts has
	LastAt    int64 // start of the last attempt, unix ms
	LastUp    bool  // that attempt has found the receiver up
	Busy      bool  // deliveries have failed recently or are pending, so further attempts are likely
}

func (a *activity) add(other activity) {
	a.Succeeded = a.Succeeded || other.Succeeded
	a.Busy = a.Busy || other.Busy
	if other.LastAt > a.LastAt {
		a.LastAt = other.LastAt
		a.LastUp = other.LastUp
	}
}

type activityArgs struct {
	Outages []partitionstate.Recovery
	Recent  int64 // recoveryMaxWait before now, unix ms
}

// activityQuery returns an activity for each outage. The partition that asks may get only bad events, or none.
var activityQuery = query.Define("recovery.activity", func(s query.Source, args activityArgs) ([]activity, error) {
	var all []activity
	for _, o := range args.Outages {
		found, err := readActivity(s, o, args.Recent)
		if err != nil {
			return nil, err
		}
		all = append(all, found)
	}
	return all, nil
})

// maxAttemptsRead bounds the attempts that readActivity reads.
const maxAttemptsRead = 100

func readActivity(s query.Source, o partitionstate.Recovery, recent int64) (found activity, err error) {
	found.Busy = o.Last > recent && o.Last <= recent+recoveryMaxWait.Milliseconds() // as in Jobs.within

	read := 0
	err = partitionstate.Attempts(s, o.Webhook, 0, 0, func(a *relay.Attempt) bool {
		succeeded := a.State == relay.Succeeded && a.StartedAt > o.First
		found.add(activity{Succeeded: succeeded, LastAt: a.StartedAt, LastUp: a.ReceiverUp()})
		read++
		return !succeeded && a.StartedAt > recent && read < maxAttemptsRead
	})
	if err != nil || found.Succeeded || found.Busy {
		return found, err
	}

	pending, err := partitionstate.SummarizePending(s, o.Webhook)
	found.Busy = pending.Pending > 0
	return found, err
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
