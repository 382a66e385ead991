package jobs

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/attention"
)

// WarnOrder returns the warning for sending old events to webhooks, if any of them is ordered. That includes those with
// relay.LatestOnly, which skips only listed types.
func WarnOrder(webhooks ...*relay.Webhook) []relay.Warning {
	const maxNames = 5

	var names []string
	for _, w := range webhooks {
		if w != nil && w.Ordered {
			names = append(names, strconv.Quote(w.Name))
		}
	}
	if names == nil {
		return nil
	}

	list := strings.Join(names[:min(len(names), maxNames)], ", ")
	if len(names) > maxNames {
		list += fmt.Sprintf(" and %d more", len(names)-maxNames)
	}
	message := "deliveries to " + list + " are ordered, but old events that are sent now can arrive after newer ones. " +
		"A receiver that keeps the last write then gets old values or deleted records back, and needs a new event " +
		"with the current state"
	return []relay.Warning{{Code: "out_of_order", Message: message}}
}

// WarnJobOrder is WarnOrder for the webhooks to which a job would send events with ordering keys.
func (h Handler) WarnJobOrder(j *relay.ReplayJob) ([]relay.Warning, error) {
	ordered, err := h.Jobs.OrderedWebhooks(context.Background(), j)
	return WarnOrder(ordered...), err
}

// warnBeforeWebhook warns if a resend includes events from before its webhook existed. The receiver may have got them
// in another way.
func (h Handler) warnBeforeWebhook(w *relay.Webhook, j *relay.ReplayJob) []relay.Warning {
	if j.Kind != relay.JobResend || j.Unsent || j.WhileOff {
		return nil
	}

	created, _ := w.Created()
	since, until := j.TimeRange()
	if since >= created {
		return nil
	}

	earlier := *j
	earlier.Until = min(until, created-1)
	counting, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()

	n, _ := h.Jobs.CountJob(counting, &earlier) // if partitions can't be read, the job reports that
	if n.Count == 0 {
		return nil
	}

	events := attention.Counted(n.Count, "event", "events")
	if n.TimedOut {
		events = "at least " + events
	}
	message := "this includes " + events + " from before the webhook was created; to leave those out, start at " +
		time.UnixMilli(created).UTC().Format(time.RFC3339Nano)
	return []relay.Warning{{Code: "before_webhook", Field: "since", Message: message}}
}
