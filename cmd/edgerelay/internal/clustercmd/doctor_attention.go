package clustercmd

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay"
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
	for concern, err := range c.ListConcerns(ctx) {
		if err != nil {
			return err
		}

		severity := relay.Severity(concern.Severity)
		if severity == relay.SeverityNotice { // unlike advice about the cluster, these are ordinary
			severity = relay.SeverityOK
		}

		message := cli.WithLocalTimes(strings.TrimSpace(concern.Message + " " + concern.Detail))
		parts := []string{message, concern.Remedy, concern.Command}
		parts = slices.DeleteFunc(parts, func(part string) bool { return part == "" })
		c.add(checkOf(concern), statusOf(severity), "%s", strings.Join(parts, " "))
	}
	return nil
}

// checksByKind names the checks of concerns that are about several webhooks.
var checksByKind = map[string]string{"limit": "limits", "state": "webhooks", "customers": "customers"}

func checkOf(concern *client.Concern) string {
	if concern.WebhookID != "" {
		return "webhook " + concern.WebhookID
	}
	return cmp.Or(checksByKind[concern.Kind], "events")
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
			p.WebhookName, cli.StateSummary(p.State), p.Message, p.State.Advice)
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
