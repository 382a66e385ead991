package clustercmd

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/sdk/client"
)

// attention reports the tenant's concerns, as the server has judged them.
func (c *tenantCheck) attention(ctx context.Context) {
	err := c.concerns(ctx)
	if cli.HasStatus(err, http.StatusNotFound) {
		err = c.problemsOfOlderNode(ctx)
	}
	if err != nil {
		c.add("events", "warning", "cannot tell whether events arrive: %v", cli.Explain(err))
	}
}

func (c *tenantCheck) concerns(ctx context.Context) error {
	for item, err := range c.ListConcerns(ctx) {
		if err != nil {
			return err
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
	return nil
}

// checksByKind names the checks of concerns that are about several webhooks.
var checksByKind = map[string]string{"limit": "limits", "state": "webhooks", "customers": "customers"}

func checkOf(item *client.Concern) string {
	if item.WebhookID != "" {
		return "webhook " + item.WebhookID
	}
	return cmp.Or(checksByKind[item.Kind], "events")
}

// problemsOfOlderNode reports what needs attention on a node of 0.4.0, which lists no concerns.
func (c *tenantCheck) problemsOfOlderNode(ctx context.Context) error {
	for _, w := range c.stopped {
		state, reason := cli.StateOf(w)
		c.add("webhook "+w.ID, "warning", "%s (%s): %s %s", w.Name, state, reason, w.State.Advice)
	}

	for p, err := range c.ListProblems(ctx) {
		if err != nil {
			return err
		}
		c.add("webhook "+p.WebhookID, "warning", "%s (%s): %s %s",
			p.WebhookName, p.State.Summary, p.Message, p.State.Advice)
	}

	refused, err := c.GetRefusedEvents(ctx)
	if err != nil {
		return err
	}
	for _, r := range refused.Reasons {
		c.add("events", "warning", "%d %s refused. %s", r.Count, cli.Plural(r.Count, "event was", "events were"), r.Message)
	}
	return nil
}
