package deliver

import (
	"fmt"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/health"
)

// maxRefusalProblems limits how many receivers that refuse this node are named.
const maxRefusalProblems = 5

// noteNodeRefusal collects evidence that the receiver refuses this node. streak is that of all nodes.
func (ep *endpoint) noteNodeRefusal(dl *delivery, o *relay.Outcome, result *attemptResult, streak health.Streak) {
	e := ep.engine
	if o.State == relay.Succeeded {
		delete(e.refusedBy, ep.webhook)
		return
	}

	failedHere := o.Error != "" && result.sent && result.Via == ""
	if failedHere && !result.RefusesEvent {
		refusal := e.refusedBy[ep.webhook]
		refusal.Add(dl.id, dl.orderingGroup, result.DeniesAccess(), streak, e.opt.Now())
		refusal.LastError = result.ErrorCode()
		e.refusedBy[ep.webhook] = refusal
	}
}

// Problems returns the receivers that fail the requests of this node while they accept those of others.
func (e *Engine) Problems() (all []relay.NodeProblem) {
	e.mu.Lock()
	defer e.mu.Unlock()

	var refusing []uint32
	now := e.opt.Now()
	for ordinal, refusal := range e.refusedBy {
		if refusal.Proven(now) {
			refusing = append(refusing, ordinal)
		}
	}
	slices.Sort(refusing)

	for _, ordinal := range refusing {
		w := e.opt.Registry.Webhook(ordinal)
		if w == nil || w.DeliveriesPaused() {
			continue
		}

		all = append(all, relay.NodeProblem{
			Kind: relay.ProblemRefused,
			Message: fmt.Sprintf("the receiver of webhook %s refuses %s (error %s), but accepts other nodes",
				w.ID, e.opt.NodeID, e.refusedBy[ordinal].LastError),
			Advice: "add the node's outgoing address to the receiver's allow list",
		})
		if len(all) == maxRefusalProblems {
			break
		}
	}
	return all
}
