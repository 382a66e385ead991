package partition

import (
	"maps"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/resend"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// Holds returns the holds that SetHold has set in this leader term, by job. The caller must not change them.
func (p *Partition) Holds() map[uint64]*resend.Hold {
	if holds := p.holds.Load(); holds != nil {
		return *holds
	}
	return nil
}

// SetHold says which deliveries wait for a job, or with nil that this is not known or the job is over.
// Only the worker of the jobs calls it.
func (p *Partition) SetHold(job uint64, hold *resend.Hold) {
	holds := map[uint64]*resend.Hold{}
	maps.Copy(holds, p.Holds())

	holds[job] = hold
	if hold == nil {
		delete(holds, job)
	}
	p.holds.Store(&holds)
}

// HeldByJob implements partitionstate.Leader. A job without a hold has not read its selection yet, so it may send
// events of any key.
func (w *outcomeWriter) HeldByJob(tenant, webhook uint32, group, sequence uint64) bool {
	select {
	case <-w.p.meta.CaughtUp():
	default:
		return true // the node has just started, and may not know all jobs
	}

	holds := w.p.Holds()
	for _, hold := range holds {
		if hold.Holds(webhook, group, sequence) {
			return true
		}
	}

	isUnread := func(j *relay.ReplayJob) bool {
		_, ended := j.PartitionProgress(int(w.p.ID))
		return holds[j.Number] == nil && !ended && resend.KeepsOrder(j) && w.p.meta.FormatActive(state.Format12)
	}
	running := w.p.meta.Jobs().Running
	return slices.ContainsFunc(running[webhook], isUnread) ||
		slices.ContainsFunc(running[relay.TenantScope(tenant)], isUnread)
}

// JobChanges implements partitionstate.Leader.
func (w *outcomeWriter) JobChanges(tenant uint32) uint64 { return w.p.meta.Jobs().Changes(tenant) }

// Skips implements partitionstate.Leader. A job with a rate may take long, so deliveries don't wait for it.
func (w *outcomeWriter) Skips(webhook uint32) bool {
	return slices.ContainsFunc(w.p.meta.Jobs().Running[webhook], func(j *relay.ReplayJob) bool {
		_, ended := j.PartitionProgress(int(w.p.ID))
		return j.Kind == relay.JobSkip && j.PerSecond == 0 && !ended && w.p.Placement().ActiveSince < j.Number
	})
}
