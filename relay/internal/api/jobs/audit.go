package jobs

import (
	"context"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
)

// maxAuditedFailures limits how many failures and events an audit record names. The log keeps 100,000 records.
const maxAuditedFailures = 50

// AuditDetails returns what a job selects, for the audit log.
func (h Handler) AuditDetails(j *relay.ReplayJob) []relay.Change {
	return append(h.FailureDetails(j.Webhook, j.Failures),
		TimeDetail("since", j.Since),
		TimeDetail("until", j.Until),
		web.Detail("all", j.Since == 0 && j.Until == 0 && len(j.Failures) == 0 && j.Kind != relay.JobSkip),
		web.Detail("event", j.Event),
		web.Detail("event_id", j.EventID),
		web.Detail("response_code", j.ResponseCode),
		web.Detail("error", relay.WithoutQuotes(j.Error)),
		web.Detail("missing", j.Kind == relay.JobResend && !j.Delivered),
		web.Detail("unsent", j.Unsent),
		web.Detail("dismissed", j.Dismissed),
		web.Detail("while_switched_off", j.WhileOff),
		web.Detail("as_accepted", j.AsAccepted),
		web.Detail("per_second", j.PerSecond),
		web.Detail("job_id", j.ID),
	)
}

// cancelDetails is AuditDetails for a record whose target is the job instead of its webhook.
func (h Handler) cancelDetails(j *relay.ReplayJob) (details []relay.Change) {
	if w := h.Node.Registry.Webhook(j.Webhook); w != nil {
		details = append(details, web.Detail("webhook_name", w.Name), web.Detail("webhook_id", w.ID))
	}
	return append(details, h.AuditDetails(j)...)
}

// TimeDetail is web.Detail for a time, which may be 0.
func TimeDetail(field string, unixMS int64) relay.Change {
	if unixMS == 0 {
		return relay.Change{}
	}
	return web.Detail(field, relay.FormatTime(unixMS/1000))
}

// FailureDetails names failures of a webhook and their events, for the audit log. Those that it can't read are only
// counted, so a client can't fill the log with ids of its own, and an unavailable partition doesn't stop a replay.
func (h Handler) FailureDetails(webhook uint32, ids []string) []relay.Change {
	if len(ids) == 0 {
		return nil
	}

	named := FailureIDs{webhook, ids[:min(len(ids), maxAuditedFailures)]}
	results, _ := FailedEventsQuery.All(context.Background(), h.Node.Partitions, named)

	var failures, events []string
	for _, id := range named.IDs {
		for found := range results.Values {
			if event, ok := found[id]; ok {
				failures = append(failures, id)
				events = append(events, event)
				break
			}
		}
	}

	return []relay.Change{
		web.Detail("event_id", strings.Join(events, ", ")),
		web.Detail("failure_id", strings.Join(failures, ", ")),
		web.Detail("unnamed_failures", len(ids)-len(failures)),
	}
}
