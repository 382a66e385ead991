package jobs

import (
	"context"
	"maps"
	"math"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/resend"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// LeaveOut sets the webhooks that a new job for all webhooks leaves out although they have failures that it selects.
func (j *Jobs) LeaveOut(ctx context.Context, job *relay.ReplayJob) error {
	byReason := j.unavailable(job.Tenant)
	for _, reason := range slices.Sorted(maps.Keys(byReason)) {
		results, err := failuresQuery.Complete(ctx, j.events, failuresArgs{job, byReason[reason]})
		if err != nil {
			return err
		}

		out := relay.LeftOut{Reason: reason}
		for counts := range results.Values {
			for webhook, n := range counts {
				out.Webhooks = append(out.Webhooks, webhook)
				out.Deliveries += n
			}
		}
		slices.Sort(out.Webhooks)
		out.Webhooks = slices.Compact(out.Webhooks)
		if out.Deliveries > 0 {
			job.LeftOut = append(job.LeftOut, out)
		}
	}
	return nil
}

// unavailable returns the webhooks of a tenant that a job for all webhooks must leave out, ascending, by reason.
func (j *Jobs) unavailable(tenant uint32) map[string][]uint32 {
	running := j.meta.Jobs().Running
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
		case len(running[ordinal]) > 0:
			reason = relay.LeftOutJobRunning
		default:
			continue
		}
		byReason[reason] = append(byReason[reason], ordinal)
	}
	return byReason
}

type failuresArgs struct {
	Job      *relay.ReplayJob
	Webhooks []uint32 // ascending
}

// failuresQuery counts the failures of some webhooks that a job selects.
var failuresQuery = query.Define("jobs.failures", func(s query.Source, args failuresArgs) (map[uint32]int, error) {
	selection := resend.SelectionOf(args.Job)
	counts := map[uint32]int{}
	return counts, partitionstate.EachFailure(s, args.Webhooks, math.MaxInt64, func(f *relay.Failure) {
		if selection.MatchesFailure(f) {
			counts[f.Webhook]++
		}
	})
})
