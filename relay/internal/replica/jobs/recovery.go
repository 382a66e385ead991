package jobs

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/resend"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

const (
	// recoveryPoll is how often a partition's leader looks for a partitionstate.Recovery.
	recoveryPoll = 10 * time.Second
	// jobsApart is the shortest time between two automatic jobs of a webhook.
	jobsApart = time.Minute
)

// replayOutages starts a job for the failures that releases before format 12 have marked for an automatic replay. If
// their receiver is still down, they fail again and then await a resend like any other.
func (w *worker) replayOutages(ctx context.Context) error {
	if time.Since(w.polledAt) < recoveryPoll/2 { // every step of a job comes here
		return nil
	}
	w.polledAt = time.Now()

	outages, err := partitionstate.Recoveries(w.p.Reader())
	for _, o := range outages {
		webhook := w.jobs.registry.Webhook(o.Webhook)
		if err == nil && webhook != nil && webhook.AutoReplay && !webhook.DeliveriesPaused() {
			err = w.jobs.startAutomatic(ctx, webhook)
		}
	}
	return err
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

	job := (&resend.Selection{Basis: resend.ByFailure, Statuses: resend.OpenFailures, Reason: resend.Outage}).Job(w)
	job.ID = "job_" + hex.EncodeToString(id[:16])
	job.Tenant = w.Tenant
	job.PerSecond = relay.AutomaticPerSecond

	_, err = j.StartJob(ctx, job)
	if e, ok := relay.AsError(err); ok {
		j.logger.Debug("an automatic replay could not start yet", "webhook", w.ID, "error", e)
		return nil
	}
	return err
}
