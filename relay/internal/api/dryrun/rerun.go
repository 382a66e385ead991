package dryrun

import (
	"context"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/attempts"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/share"
)

// Deliveries repeats plugin runs. deliver.Engine implements it.
type Deliveries interface {
	// ReplayChain runs the plugin chain of a delivery again, at the given revision and time of an attempt. With bodies,
	// it returns the output of every step. It returns nil if there is no such chain.
	ReplayChain(ctx context.Context, w *relay.Webhook, e *relay.Event, revision uint32, attemptAt int64,
		bodies bool) (*relay.ChainResult, error)
}

// A customer's reads may run plugins for attempts.RebuildTime at once, and then for one part in pluginTimeShare of the
// time.
const pluginTimeShare = 20

// pluginRunLimit limits the plugin runs of customers that wait. It leaves a tenant room in its queue for such runs.
var pluginRunLimit = share.Limit{Total: 24, Rule: share.Half}

var errPluginTime = relay.Overloaded(1,
	"you have asked for too many request bodies in a short time; wait a moment, then try again")

// Rerun runs the plugin chain of an attempt again. For a customer, that counts against its shares. It implements
// attempts.Chains.
func (s *Service) Rerun(ctx context.Context, r *web.Request, run attempts.PastRun) (*relay.ChainResult, error) {
	replay := func() (*relay.ChainResult, error) {
		return s.Deliveries.ReplayChain(ctx, run.Webhook, run.Event, run.Revision, run.AttemptAt, run.Steps)
	}

	owner := r.Owner()
	if owner.Customer == "" {
		return replay()
	}

	allowed := pluginTimeShare * attempts.RebuildTime
	if run.InSearch { // the customer will want to open what the search has found
		allowed /= 2
	}
	if s.pluginTime.Used(owner, r.Node.Now()) > allowed {
		r.Node.Refusals.Note(owner, relay.ResourcePluginTime)
		return nil, errPluginTime
	}
	if !s.Reruns.Enter(owner, pluginRunLimit) {
		return nil, errPluginTime
	}
	defer s.Reruns.Leave(owner)
	out, err := replay()
	for i := 0; out != nil && i < len(out.Steps); i++ {
		took := time.Duration(out.Steps[i].DurationUS) * time.Microsecond
		s.pluginTime.Charge(owner, pluginTimeShare*took, r.Node.Now())
	}
	return out, err
}
