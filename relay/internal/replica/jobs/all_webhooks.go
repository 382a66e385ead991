package jobs

import (
	"context"
	"maps"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/registry"
)

// LeaveOut sets the webhooks that a new job for all webhooks leaves out although they have failures that it selects.
func (j *Jobs) LeaveOut(ctx context.Context, job *relay.ReplayJob) error {
	byReason, err := j.unavailable(job.Store)
	if err != nil || len(byReason) == 0 {
		return err
	}

	for _, reason := range slices.Sorted(maps.Keys(byReason)) {
		results, err := failuresQuery.Complete(context.WithoutCancel(ctx), j.events, failuresArgs{job, byReason[reason]})
		if err != nil {
			return err
		}

		out := relay.LeftOut{Reason: reason}
		for counts := range results.Values {
			for webhook, n := range counts {
				out.Webhooks, out.Deliveries = append(out.Webhooks, webhook), out.Deliveries+n
			}
		}
		slices.Sort(out.Webhooks)
		if out.Webhooks = slices.Compact(out.Webhooks); out.Deliveries > 0 {
			job.LeftOut = append(job.LeftOut, out)
		}
	}
	return nil
}

// unavailable returns the webhooks of a tenant that a job for all webhooks must leave out, ascending, by reason.
func (j *Jobs) unavailable(tenant uint32) (map[string][]uint32, error) {
	open, _, err := metastate.UnfinishedJobs(j.meta.View())
	hasJob := map[uint32]bool{}
	for _, job := range open {
		hasJob[job.Webhook] = hasJob[job.Webhook] || !job.Finished()
	}
	byReason := map[string][]uint32{}
	for _, ordinal := range j.registry.OfTenant(tenant).Ordinals {
		var reason string
		switch w := j.registry.Webhook(ordinal); {
		case w == nil:
			continue
		case !w.AcceptsEvents():
			reason = relay.LeftOutSwitchedOff
		case w.DeliveriesPaused():
			reason = relay.LeftOutPaused
		case hasJob[ordinal]:
			reason = relay.LeftOutJobRunning
		default:
			continue
		}
		byReason[reason] = append(byReason[reason], ordinal)
	}
	return byReason, err
}

// webhooksOf returns the webhooks of a job for all webhooks, ascending.
func webhooksOf(r *registry.Registry, job *relay.ReplayJob) []uint32 {
	return slices.DeleteFunc(r.OfTenant(job.Store).Ordinals, func(webhook uint32) bool {
		return slices.ContainsFunc(job.LeftOut, func(out relay.LeftOut) bool {
			_, found := slices.BinarySearch(out.Webhooks, webhook)
			return found
		})
	})
}

// countByWebhook counts the failures of some webhooks that the job selects, including those before its progress.
func (p *part) countByWebhook(webhooks []uint32) (map[uint32]int, error) {
	failures := p.failureQuery()
	failures.After = 0
	return failures.Count(p.p.Reader(), webhooks)
}

// webhookPart is what remains of one webhook in a partition's part of a job for all webhooks.
type webhookPart struct {
	webhook     uint32
	readThrough uint64   // the last sequence that was taken
	pending     []uint64 // sequences that were read and not sent yet
	complete    bool     // everything was read
}

// takeOfAll is take for a job for all webhooks. A webhook whose owner has no room goes to the end of the queue, so that
// it delays no other owner.
func (p *part) takeOfAll(c *partitionstate.AdvanceJob, limit int) (hasRoom bool, err error) {
	if p.queue == nil {
		counts, err := p.countByWebhook(webhooksOf(p.registry, p.job))
		if err != nil {
			return false, err
		}
		for _, webhook := range slices.Sorted(maps.Keys(counts)) {
			p.queue = append(p.queue, &webhookPart{webhook: webhook})
		}
	}
	for range len(p.queue) {
		w := p.queue[0]
		room := min(limit, p.p.Counts.RoomForJob(w.webhook)) // the webhooks before it in this step may have the same owner
		if room == 0 && len(c.Deliveries) == 0 {
			p.queue = append(p.queue[1:], w)
			continue
		}
		if err := p.takeOfWebhook(c, w, room); err != nil {
			return false, err
		}
		if len(w.pending) > 0 || !w.complete {
			break
		}
		p.queue = p.queue[1:]
	}
	c.To, c.End = c.From+1, len(p.queue) == 0
	return len(c.Deliveries) > 0 || c.End, nil
}

// takeOfWebhook moves a webhook's next failures into a step, until the step has limit deliveries. It skips those that
// the job has replayed under an earlier leader, and that have failed again.
func (p *part) takeOfWebhook(c *partitionstate.AdvanceJob, w *webhookPart, limit int) error {
	reader, revision := p.p.Reader(), p.revision(w.webhook)
	for len(c.Deliveries) < limit && (len(w.pending) > 0 || !w.complete) {
		if len(w.pending) == 0 {
			failures := p.failureQuery()
			failures.Webhook, failures.After = w.webhook, w.readThrough
			sequences, count, err := failures.Find(reader, maxFailuresInMemory)
			if err != nil {
				return err
			}
			w.pending, w.complete = sequences, count == len(sequences)
			continue
		}
		w.readThrough, w.pending = w.pending[0], w.pending[1:]
		row, _, err := partitionstate.LoadDeliveryRow(reader, w.readThrough, w.webhook)
		if err != nil {
			return err
		}
		if row.Job != p.job.Number {
			c.Deliveries = append(c.Deliveries, partitionstate.JobDelivery{Webhook: w.webhook, Revision: revision, Sequence: w.readThrough})
		}
	}
	return nil
}
