package jobs

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/omnisales/edgerelay/relay"
)

// WarnOrder returns the warning for sending old events to webhooks, if any of them is ordered. The events are not left
// out, because only the receiver knows whether a newer event replaces an older one.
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

// warnJobOrder is WarnOrder for the webhooks that a job sends to. w is nil if the job is for all webhooks.
func (h Handler) warnJobOrder(w *relay.Webhook, j *relay.ReplayJob) ([]relay.Warning, error) {
	if w != nil {
		return WarnOrder(w), nil
	}

	ordered, err := h.Jobs.OrderedWebhooks(context.Background(), j)
	return WarnOrder(ordered...), err
}
