package problems

import (
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/omnisales/edgerelay/relay"
)

// This file collects the concerns of tenants. The overview, doctor, the metrics and the system events all show them.

// The kinds of concerns. The alert rules select them by name.
const (
	kindReceiverDown = "receiver_down"
	kindState        = "state"
	kindFailed       = problemFailures
	kindUnsent       = problemUnsent
	kindLate         = problemLate
	kindRefused      = "refused_events"
	kindInbound      = "inbound_refused"
	kindSilence      = "silence"
	kindNoWebhook    = "no_webhook"
	kindCustomers    = "customers"
	kindLimit        = "limit"
	kindAdvice       = "advice"
)

// Concerns returns the concerns of a tenant or of partitionstate.AllTenants, and the stalled webhooks. It asks other
// nodes. After an error, the result has all that could be read. Visible tells who may see a concern.
func (s *Service) Concerns(tenant uint32) (all []relay.Concern, stalls []relay.Stall, err error) {
	found := s.Find(tenant)
	for _, p := range found {
		if stall, ok := p.stall(s.Now()); ok {
			stalls = append(stalls, stall)
		}
	}

	all, err = s.concernsWith(tenant, found)
	return all, stalls, err
}

// concernsWith returns the concerns of a tenant, given the result of Find.
func (s *Service) concernsWith(tenant uint32, found []*Problem) ([]relay.Concern, error) {
	all, err := s.tenantConcerns(tenant, found)
	for _, p := range found {
		if p.isOwn() {
			all = append(all, p.concerns()...)
		}
	}
	return all, err
}

// tenantConcerns returns the concerns other than the problems of single webhooks.
func (s *Service) tenantConcerns(tenant uint32, found []*Problem) ([]relay.Concern, error) {
	refused, refusedErr := s.refusedConcerns(tenant)
	silent, silentErr := s.silenceConcerns(tenant)
	return slices.Concat(refused, silent, s.customerConcerns(found)), errors.Join(refusedErr, silentErr)
}

// Visible reports whether a reader of a concern's tenant may see it. operator says whether the reader may see all
// tenants.
func (s *Service) Visible(c *relay.Concern, operator bool) bool {
	return !c.Unowned || s.seesUnknown(c.Tenant, operator)
}

// Verdict sums up the concerns of a tenant.
type Verdict struct {
	relay.Attention
	Needed bool
}

// Verdicts returns the verdict on a tenant, or with partitionstate.AllTenants on each tenant that has a concern.
func (s *Service) Verdicts(tenant uint32, operator bool) (map[uint32]Verdict, error) {
	var collecting sync.WaitGroup
	collecting.Go(s.Refused.Collect)
	found := s.Find(tenant)
	collecting.Wait()

	concerns, err := s.concernsWith(tenant, found)
	all := map[uint32]Verdict{}
	for _, c := range concerns {
		if s.Visible(&c, operator) {
			v := all[c.Tenant]
			v.Add(c.Attention)
			v.Needed = v.Needed || c.NeedsAttention()
			all[c.Tenant] = v
		}
	}
	return all, err
}

// counted returns a number with the words that fit it.
func counted(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprint(n, " ", many)
}

func eventsWere(n int) string { return counted(n, "event was", "events were") }
