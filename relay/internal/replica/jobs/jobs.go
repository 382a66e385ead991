// Package jobs runs the jobs that resend or skip many deliveries. Package resend decides which. Each partition
// processes its part of a job while it has a leader. All progress is in the state, so the next leader continues where
// the last one stopped.
package jobs

import (
	"context"
	"log/slog"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/clock"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// Jobs starts replay jobs and reports their progress. It implements api.Jobs.
type Jobs struct {
	ctx        context.Context // ends when the node stops
	meta       *metadata.Group
	partitions *partition.Partitions
	events     *partition.Events
	registry   *registry.Registry
	clock      *clock.Clock
	logger     *slog.Logger
}

// New returns the jobs of a node that stops when ctx ends.
func New(
	ctx context.Context, meta *metadata.Group, partitions *partition.Partitions, events *partition.Events,
	webhooks *registry.Registry, clock *clock.Clock, logger *slog.Logger,
) *Jobs {
	return &Jobs{ctx, meta, partitions, events, webhooks, clock, logger}
}

func (j *Jobs) stamp() int64 { return j.clock.Now().UnixMilli() }

// StartJob starts a replay job. If a job with the same id exists, it returns that one.
func (j *Jobs) StartJob(ctx context.Context, job *relay.ReplayJob) (*relay.ReplayJob, error) {
	job.CreatedAt = j.stamp()
	job.DropQuotes()
	return j.proposeJob(ctx, &metastate.PutJob{Job: job})
}

func (j *Jobs) proposeJob(ctx context.Context, c metadata.Command) (*relay.ReplayJob, error) {
	result, err := j.meta.Propose(ctx, c)
	if err != nil {
		return nil, err
	}
	return result.Job, nil
}

// FindJob returns a tenant's job, or nil if it does not exist.
func (j *Jobs) FindJob(tenant uint32, id string) (*relay.ReplayJob, error) {
	return metastate.FindJob(j.meta.View(), tenant, id)
}

// Jobs calls fn for the jobs of a scope with numbers below before, newest first, until fn returns false. If before is
// 0, it starts at the newest.
func (j *Jobs) Jobs(scope uint32, before uint64, fn func(*relay.ReplayJob) bool) error {
	return metastate.Jobs(j.meta.View(), scope, before, fn)
}

// AwaitJob waits until every partition has ended its part of a job or ctx ends, and returns the job. It returns nil if
// the webhook was deleted.
func (j *Jobs) AwaitJob(ctx context.Context, job *relay.ReplayJob) (*relay.ReplayJob, error) {
	for {
		changed := j.meta.JobsChanged()
		job, err := metastate.LoadJob(j.meta.View(), job.Scope(), job.Number)
		if err != nil || job == nil || len(job.Partitions) >= j.countParts(job) {
			return job, err
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return job, nil
		}
	}
}
