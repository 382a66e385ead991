package attention

import (
	"errors"
	"slices"
	"sync"

	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/access"
)

// Scope says whose concerns a review finds, and for whom.
type Scope struct {
	Tenant   uint32 // or partitionstate.AllTenants
	Operator bool   // includes the concerns that are Unowned
	// Fresh waits for the refusals that other nodes have counted in the last seconds.
	Fresh bool
	// SkipWebhooks leaves out the states, limits and deliveries of single webhooks.
	SkipWebhooks bool
	// Reader needs a single Tenant. If it is nil, the texts can be sent to chats and be labels of metrics.
	Reader *Reader
}

// Reader is a key to which the concerns are explained. It gets the same alarms, with details that only it may see or
// that must be read from the state. It also gets hints that raise no alarm and are in no figure.
type Reader struct {
	*access.Principal
	// LastErrors returns how the last attempts of webhooks have failed, by ordinal, if their states don't say so.
	LastErrors func([]*Problem) (map[uint32]string, error)
}

// review collects the concerns of a scope.
type review struct {
	*Judge
	Scope
	survey   Survey
	problems []*Problem
	tenant   string // that commands must name, or ""
	concerns concern.List
}

// Review returns the concerns of a scope. It asks other nodes. After an error, the result has all that could be read.
func (j *Judge) Review(scope Scope) (concern.Judgement, error) {
	var collecting sync.WaitGroup
	if scope.Fresh {
		collecting.Go(j.Refused.Collect)
	}
	r := &review{Judge: j, Scope: scope, survey: j.Survey(scope.Tenant)}
	collecting.Wait()

	r.problems = r.survey.Problems()
	if scope.Reader != nil && scope.Operator {
		r.tenant = scope.Reader.Tenant.Name
	}

	err := r.addAll()
	slices.SortStableFunc(r.concerns, func(a, b concern.Concern) int { return b.Severity.Compare(a.Severity) })
	return concern.Judgement{Concerns: r.concerns, Stalls: r.stalls()}, err
}

// addAll calls each source of concerns.
func (r *review) addAll() error {
	err := errors.Join(r.addRefused(), r.addKept(), r.addSilences())
	r.addCustomers()
	if r.SkipWebhooks {
		return err
	}

	err = errors.Join(err, r.addProblems())
	if r.Reader != nil {
		r.addOtherStates()
		r.addLimits()
		r.addRemovedType()
	}
	return err
}

func (r *review) add(c concern.Concern) { r.concerns = append(r.concerns, c) }

// Narrow returns the part of an operator's list that a tenant's own keys may see.
func (j *Judge) Narrow(all concern.List, tenant uint32) concern.List {
	seesUnowned := j.seesUnknown(tenant, false)
	return slices.DeleteFunc(slices.Clone(all), func(c concern.Concern) bool {
		return c.Tenant != tenant || c.Unowned && !seesUnowned
	})
}
