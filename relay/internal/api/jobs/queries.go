package jobs

import (
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// FailureIDs selects failures of a webhook.
type FailureIDs struct {
	Webhook uint32
	IDs     []string
}

// FailedEventsQuery returns the event ids of the failures that exist, by failure id.
var FailedEventsQuery = query.Define("failures.by_id", func(s query.Source, q FailureIDs) (map[string]string, error) {
	events := map[string]string{}
	for _, id := range q.IDs {
		f, err := partitionstate.LoadFailure(s, q.Webhook, id)
		if err != nil {
			return nil, err
		}
		if f != nil {
			events[id] = f.EventID
		}
	}
	return events, nil
})
