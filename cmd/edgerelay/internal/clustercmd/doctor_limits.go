package clustercmd

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/remedy"
	"github.com/omnisales/edgerelay/sdk/client"
)

// whenLimited has the remedy for each limit that webhooks share.
var whenLimited = map[relay.Limit]string{
	relay.LimitHost: "Look for receivers that hang at the same host. If the host can take more requests at once, raise the limit",
	relay.LimitNode: "Look for receivers that hang. If the nodes have CPU and memory to spare, raise the limit, " +
		"otherwise add a node",
	relay.LimitShare: "Look for receivers that hang, or ask the operator to run edgerelay doctor with an admin key",
}

// limits reports the webhooks whose deliveries wait for a limit. A shared limit is reported once, however many webhooks
// wait for it.
func (c *tenantCheck) limits(ctx context.Context) {
	shared := map[string][]*client.Problem{} // by message
	for p, err := range c.ListLimited(ctx) {
		if err != nil {
			break // nodes of older versions don't know the list
		}
		switch id := p.WebhookID; relay.Limit(p.Limit) {
		case relay.LimitInFlight, relay.LimitRate:
			c.add("webhook "+id, c.statusOf(id),
				"a limit has held back %s since %s. %s If the receiver can take more, run %s", p.WebhookName,
				cli.LocalTime(p.Since), p.Message, remedy.Limit(id, c.name, strings.ReplaceAll(p.Limit, "_", "-")))
		default:
			shared[p.Message] = append(shared[p.Message], p)
		}
	}
	for _, message := range slices.Sorted(maps.Keys(shared)) {
		all := shared[message]
		first := all[0] // has waited longest
		c.add("limits", "warning", "a shared limit holds back %d %s, such as %s (%s) since %s. %s %s", len(all), cli.Plural(len(all), "webhook", "webhooks"),
			first.WebhookName, first.WebhookID, cli.LocalTime(first.Since), message, whenLimited[relay.Limit(first.Limit)])
	}
}
