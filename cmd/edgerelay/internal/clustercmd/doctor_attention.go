package clustercmd

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/remedy"
	"github.com/omnisales/edgerelay/sdk/client"
)

// attention reports refused events, unsent events and late deliveries, as the server has judged them.
func (c *tenantCheck) attention(ctx context.Context) {
	// Older nodes don't count refused events, and their problems lack late deliveries.
	err := cmp.Or(c.loadProblems(ctx), c.refusedEvents(ctx))
	c.judged = err == nil

	olderNode := cli.HasStatus(err, http.StatusNotFound)
	if err != nil && !olderNode && !forbidden(err) { // webhooks reports a missing permission
		c.add("events", "warning", "cannot tell whether events arrive: %v", cli.Explain(err))
	}

	for _, id := range slices.Sorted(maps.Keys(c.problems)) {
		p := c.problems[id]
		if n := p.UnsentEvents; n > 0 {
			text := fmt.Sprintf("%d %s not sent.", n, cli.Plural(n, "event was", "events were"))
			if p.Problem == "unsent_events" {
				text = p.Message
			}
			c.add("webhook "+id, "warning", "%s: %s When the cause is removed, run %s",
				p.WebhookName, text, remedy.Unsent(id, c.name))
		}

		if n := int(p.Pending); p.Late && n > 0 {
			c.add("webhook "+id, "warning", "%d %s for %s, the oldest since %s. %s",
				n, cli.Plural(n, "delivery waits", "deliveries wait"), p.WebhookName,
				cli.LocalTime(p.OldestPendingAt), cli.Unless(p.Problem != "late", p.Message))
		}
	}
}

// statusOf returns "ok" if the server says that a webhook needs no attention, and otherwise "warning".
func (c *tenantCheck) statusOf(webhookID string) string {
	if c.judged && c.problems[webhookID] == nil {
		return "ok"
	}
	return "warning"
}

// loadProblems loads the webhooks that need attention.
func (c *tenantCheck) loadProblems(ctx context.Context) error {
	c.problems = map[string]*client.Problem{}
	for p, err := range c.ListProblems(ctx) {
		if err != nil {
			return err
		}
		c.problems[p.WebhookID] = p
	}
	return nil
}

func (c *tenantCheck) refusedEvents(ctx context.Context) error {
	refused, err := c.GetRefusedEvents(ctx)
	if err != nil {
		return err
	}

	for _, r := range refused.Reasons {
		c.add("events", "warning", "%d %s refused, the last at %s. %s When that is settled, run %s",
			r.Count, cli.Plural(r.Count, "event was", "events were"), cli.LocalTime(r.LastAt), r.Message,
			remedy.DismissRefused(c.name))
	}
	return nil
}
