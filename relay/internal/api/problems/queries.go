package problems

import (
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/attempts"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// historyArgs selects what is read about a webhook with a problem, besides its pending deliveries.
type historyArgs struct {
	Webhook            uint32
	Failures, Attempts bool
}

// history is what the partitions have stored about a webhook with a problem.
type history struct {
	Pending       partitionstate.PendingSummary
	FirstFailedAt int64 // of the open failures, unix ms
	Last          *lastError
}

// lastError is the newest failed delivery or attempt of a webhook.
type lastError struct {
	At         int64 // unix ms
	StatusCode int
	Error      string
	Details    query.Key[attempts.DetailsKey]
}

func (h *history) add(other history) {
	h.Pending.Add(other.Pending)
	h.FirstFailedAt = relay.Earliest(h.FirstFailedAt, other.FirstFailedAt)
	if h.Last == nil || other.Last != nil && other.Last.At > h.Last.At {
		h.Last = other.Last
	}
}

var historyQuery = query.Define("problems", func(s query.Source, webhooks []historyArgs) ([]history, error) {
	all := make([]history, len(webhooks))
	for i, args := range webhooks {
		if err := all[i].load(s, args); err != nil {
			return nil, err
		}
	}
	return all, nil
})

func (h *history) load(s query.Source, args historyArgs) (err error) {
	h.Pending, err = partitionstate.SummarizePending(s, args.Webhook)
	if err != nil {
		return err
	}

	details := query.Key[attempts.DetailsKey]{Partition: s.Index()}
	switch {
	case args.Failures:
		first, last, err := partitionstate.FirstAndLastFailure(s, args.Webhook)
		if first != nil {
			h.FirstFailedAt = first.FailedAt
		}
		if last != nil {
			details.Key = attempts.DetailsOfFailure(last)
			h.Last = &lastError{last.FailedAt, last.StatusCode, last.Error, details}
		}
		return err
	case args.Attempts:
		last, err := partitionstate.LastFailedAttempt(s, args.Webhook)
		if last != nil {
			details.Key = attempts.DetailsOfAttempt(last)
			h.Last = &lastError{last.StartedAt, last.StatusCode, last.Error, details}
		}
		return err
	}
	return nil
}
