package clustercmd

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay"
)

// attention reports refused events, unsent events and late deliveries, as the server has judged them.
func (c *tenantCheck) attention(ctx context.Context) {
	c.refusedEvents(ctx)

	for _, id := range slices.Sorted(maps.Keys(c.problems)) {
		p := c.problems[id]
		if n := p.UnsentEvents; n > 0 {
			text := fmt.Sprintf("%d %s not sent.", n, cli.Plural(n, "event was", "events were"))
			if p.Problem == "unsent_events" {
				text = p.Message
			}
			c.add("webhook "+id, "warning", "%s: %s When the cause is removed, run %s",
				p.WebhookName, text, relay.UnsentCommand(id, c.name))
		}

		if n := int(p.Pending); p.Late && n > 0 {
			c.add("webhook "+id, "warning", "%d %s for %s, the oldest since %s. %s",
				n, cli.Plural(n, "delivery waits", "deliveries wait"), p.WebhookName,
				cli.LocalTime(p.OldestPendingAt), cli.Unless(p.Problem != "late", p.Message))
		}
	}
}

func (c *tenantCheck) refusedEvents(ctx context.Context) {
	refused, err := c.GetRefusedEvents(ctx)
	if err != nil {
		return // older nodes don't count them, and webhooks reports other errors
	}

	for _, r := range refused.Reasons {
		c.add("events", "warning", "%d %s refused, the last at %s. %s When that is settled, run %s",
			r.Count, cli.Plural(r.Count, "event was", "events were"), cli.LocalTime(r.LastAt), r.Message,
			relay.DismissRefusedCommand(c.name))
	}
}
