package partition

import (
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

type newestStateArgs struct {
	Webhook uint32
	Subject partitionstate.Subject
}

type newestStatePart struct {
	Sent     partitionstate.SentState
	ClosedAt int64 // unix ms
}

var newestStateQuery = query.Define("deliveries.newest_state",
	func(s query.Source, args newestStateArgs) (part newestStatePart, err error) {
		closed, err := partitionstate.LoadClosed(s)
		if err != nil {
			return part, err
		}
		if closed == nil {
			return part, query.ErrIncomplete // this replica is behind
		}

		part.ClosedAt = closed.Stamp
		part.Sent, err = partitionstate.LoadNewestState(s, args.Webhook, args.Subject)
		return part, err
	})

// NewerSent implements partitionstate.Leader. Older partition sets are asked only until this partition has sent a state
// of the subject, because that state was compared with theirs.
func (w *outcomeWriter) NewerSent(webhook uint32, of partitionstate.Subject, stateTime int64) (string, error) {
	if !w.p.meta.FormatActive(state.Format12) {
		return "", nil
	}

	newest, err := partitionstate.LoadNewestState(w.Reader(), webhook, of)
	if newest.ID == "" && err == nil && w.mayBeInPredecessors(stateTime) {
		newest, err = w.newestInPredecessors(newestStateArgs{webhook, of})
	}
	if err != nil || !newest.Replaces(stateTime) {
		return "", err
	}
	return newest.ID, nil
}

// mayBeInPredecessors reports whether an older partition set may have an event that is newer than a state.
func (w *outcomeWriter) mayBeInPredecessors(stateTime int64) bool {
	closedAt := w.predecessorsClosedAt.Load()
	return w.HasPredecessors() && (closedAt == 0 || stateTime < relay.LatestStateTime(closedAt))
}

func (w *outcomeWriter) newestInPredecessors(args newestStateArgs) (newest partitionstate.SentState, err error) {
	results, err := askPredecessors(w.p, newestStateQuery, args)
	if err != nil {
		return newest, err
	}

	var closedAt int64
	for part := range results.Values {
		closedAt = max(closedAt, part.ClosedAt)
		if newest.ID == "" || part.Sent.Replaces(newest.Time) {
			newest = part.Sent
		}
	}

	w.predecessorsClosedAt.Store(closedAt)
	return newest, nil
}
