package attention

import (
	"errors"
	"slices"
	"sync"

	"github.com/omnisales/edgerelay/relay/health/concern"
)

// This file collects the concerns of tenants. The overview, doctor, the metrics and the system events all show them.

// The kinds of concerns. The alert rules select them by name.
const (
	KindReceiverDown = "receiver_down"
	KindState        = "state"
	KindFailed       = "failed_deliveries"
	KindUnsent       = "unsent_events"
	KindLate         = "late"
	KindRefused      = "refused_events"
	KindInbound      = "inbound_refused"
	KindKept         = "kept_requests"
	KindSilence      = "silence"
	KindSwitchedOff  = "switched_off"
	KindNoWebhook    = "no_webhook"
	KindCustomers    = "customers"
	KindLimit        = "limit"
	KindAdvice       = "advice"
)

// Concerns returns the concerns of a tenant or of partitionstate.AllTenants, and the stalled webhooks. It asks other
// nodes. After an error, the result has all that could be read. Visible tells who may see a concern.
func (j *Judge) Concerns(tenant uint32) (all []concern.Concern, stalls []concern.Stall, err error) {
	found := j.Find(tenant)
	for _, p := range found {
		if stall, ok := p.stall(j.Now()); ok {
			stalls = append(stalls, stall)
		}
	}

	all, err = j.concernsWith(tenant, found)
	return all, stalls, err
}

// concernsWith returns the concerns of a tenant, given the result of Find.
func (j *Judge) concernsWith(tenant uint32, found []*Problem) ([]concern.Concern, error) {
	all, err := j.TenantConcerns(tenant, found)
	for _, p := range found {
		if p.IsOwn() {
			all = append(all, p.Concerns()...)
		}
	}
	return all, err
}

// TenantConcerns returns the concerns other than the problems of single webhooks.
func (j *Judge) TenantConcerns(tenant uint32, found []*Problem) ([]concern.Concern, error) {
	refused, refusedErr := j.refusedConcerns(tenant)
	silent, silentErr := j.silenceConcerns(tenant)
	kept, keptErr := j.keptConcerns(tenant)
	return slices.Concat(refused, kept, silent, j.customerConcerns(found)), errors.Join(refusedErr, keptErr, silentErr)
}

// Visible reports whether a reader of a concern's tenant may see it. operator says whether the reader may see all
// tenants.
func (j *Judge) Visible(c *concern.Concern, operator bool) bool {
	return !c.Unowned || j.seesUnknown(c.Tenant, operator)
}

// Verdict sums up the concerns of a tenant.
type Verdict struct {
	concern.Attention
	Needed bool
}

// Verdicts returns the verdict on a tenant, or with partitionstate.AllTenants on each tenant that has a concern.
func (j *Judge) Verdicts(tenant uint32, operator bool) (map[uint32]Verdict, error) {
	var collecting sync.WaitGroup
	collecting.Go(j.Refused.Collect)
	found := j.Find(tenant)
	collecting.Wait()

	concerns, err := j.concernsWith(tenant, found)
	all := map[uint32]Verdict{}
	for _, c := range concerns {
		if j.Visible(&c, operator) {
			v := all[c.Tenant]
			v.Add(c.Attention)
			v.Needed = v.Needed || c.NeedsAttention()
			all[c.Tenant] = v
		}
	}
	return all, err
}
