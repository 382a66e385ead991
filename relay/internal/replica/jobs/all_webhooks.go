package jobs

import (
	"context"
	"maps"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// LeaveOut sets the webhooks that a new job for all webhooks leaves out although they have failures that it selects.
func (j *Jobs) LeaveOut(ctx context.Context, job *relay.ReplayJob) error {
	byReason, err := j.unavailable(job.Store)
	if err != nil || len(byReason) == 0 {
		return err
	}
	if _, err := j.events.ReadLinearizable(ctx); err != nil {
		return err
	}
	for _, reason := range slices.Sorted(maps.Keys(byReason)) {
		out := relay.LeftOut{Reason: reason}
		for _, p := range j.partitions.Started() {
			counts, err := j.wholePart(p, job).countByWebhook(byReason[reason])
			if err != nil {
				return err
			}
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
	open, _, err := state.UnfinishedJobs(j.meta.View())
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
func (j *Jobs) webhooksOf(job *relay.ReplayJob) []uint32 {
	return slices.DeleteFunc(j.registry.OfTenant(job.Store).Ordinals, func(webhook uint32) bool {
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

// allWebhooks is what remains of a partition's part of a job for all webhooks.
type allWebhooks struct {
	webhooks []uint32            // whose failures were not all read, ascending
	reading  uint32              // the webhook that part.readThrough is about
	pending  []state.JobDelivery // read and not sent yet
}

// takeOfAll is take for a job for all webhooks.
func (p *part) takeOfAll(c *state.AdvanceJob, limit int) (hasRoom bool, err error) {
	if err := p.fillAll(limit); err != nil {
		return false, err
	}
	for i, d := range p.all.pending {
		if i == 0 || d.Webhook != p.all.pending[i-1].Webhook {
			limit = min(limit, p.p.RoomForJob(d.Webhook)) // the webhooks before it may have the same owner
		}
		if i >= limit {
			break
		}
		d.Revision = p.revision(d.Webhook)
		c.Deliveries = append(c.Deliveries, d)
	}
	p.all.pending = p.all.pending[len(c.Deliveries):]
	c.End = len(p.all.pending)+len(p.all.webhooks) == 0
	return len(c.Deliveries) > 0 || c.End, nil
}

// fillAll reads failures until n are pending or nothing is left.
func (p *part) fillAll(n int) error {
	if p.all == nil {
		webhooks := p.jobs.webhooksOf(p.job)
		first, _ := slices.BinarySearch(webhooks, p.row.Webhook)
		counts, err := p.countByWebhook(webhooks[first:])
		if err != nil {
			return err
		}
		p.all = &allWebhooks{webhooks: slices.Sorted(maps.Keys(counts)), reading: p.row.Webhook}
	}
	for all := p.all; len(all.pending) < n && len(all.webhooks) > 0; {
		if all.reading != all.webhooks[0] {
			all.reading, p.readThrough = all.webhooks[0], 0
		}
		failures := p.failureQuery()
		failures.Webhook = all.reading
		sequences, count, err := failures.Find(p.p.Reader(), maxFailuresInMemory)
		if err != nil {
			return err
		}
		for _, sequence := range sequences {
			all.pending = append(all.pending, state.JobDelivery{Webhook: all.reading, Sequence: sequence})
			p.readThrough = sequence
		}
		if count == len(sequences) {
			all.webhooks = all.webhooks[1:]
		}
	}
	return nil
}
