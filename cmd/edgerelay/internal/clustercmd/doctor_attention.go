package clustercmd

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/sdk/client"
)

// attention reports the tenant's concerns, as the server has judged them.
func (c *tenantCheck) attention(ctx context.Context) {
	for item, err := range c.ListConcerns(ctx) {
		if err != nil {
			c.add("events", "warning", "cannot tell whether events arrive: %v", cli.Explain(err))
			return
		}

		severity := concern.Severity(item.Severity)
		if severity == concern.SeverityNotice { // unlike advice about the cluster, these are ordinary
			severity = concern.SeverityOK
		}

		message := cli.WithLocalTimes(strings.TrimSpace(item.Message + " " + item.Detail))
		parts := []string{message, item.Remedy, item.Command}
		parts = slices.DeleteFunc(parts, func(part string) bool { return part == "" })
		c.add(checkOf(item), statusOf(severity), "%s", strings.Join(parts, " "))
	}
}

// checksByKind names the checks of concerns that are about several webhooks.
var checksByKind = map[concern.Kind]string{
	concern.KindLimit:     "limits",
	concern.KindState:     "webhooks",
	concern.KindCustomers: "customers",
}

func checkOf(item *client.Concern) string {
	if item.WebhookID != "" {
		return "webhook " + item.WebhookID
	}
	return cmp.Or(checksByKind[concern.Kind(item.Kind)], "events")
}
