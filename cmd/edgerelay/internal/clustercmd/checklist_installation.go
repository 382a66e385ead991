package clustercmd

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
	"github.com/omnisales/edgerelay/sdk/client"
)

// signInDays is how long a sign-in shows that the provider works.
const signInDays = 7

// outageEvent is the system event that somebody must get. webhook.failing would also come for each customer's webhook.
const outageEvent = "delivery.needs_attention"

// installation has the facts that the checklist judges.
type installation struct {
	cluster *client.Cluster
	servers []string // the URLs with which doctor connects
	others  findings // of the usual checks

	personSignedIn bool
	withoutAlerts  []string // names of tenants
	untestedAlerts []webhookRef
}

type webhookRef struct{ id, name, tenant string }

// describeWebhooks returns a text such as `"Orders" and 2 more`.
func describeWebhooks(all []webhookRef) string {
	return fmt.Sprintf("%q", all[0].name) + andMore(len(all))
}

func describeTenants(all []string) string { return "the tenant " + all[0] + andMore(len(all)) }

func andMore(total int) string { return cli.Unless(total == 1, fmt.Sprintf(" and %d more", total-1)) }

// load reads the sign-ins, and the webhooks of all tenants.
func (in *installation) load(ctx context.Context, s *cli.Session, r *cli.Connection) error {
	if err := in.loadSignIns(ctx, s.Client); err != nil {
		return err
	}

	tenants, err := tenantChecks(ctx, s, r)
	if err != nil {
		return err
	}

	anyWebhooks := false
	for _, t := range tenants {
		hasWebhooks, err := in.loadWebhooks(ctx, t)
		if err != nil {
			return err
		}
		anyWebhooks = anyWebhooks || hasWebhooks
	}

	// An unused tenant needs no alerts, but a new installation must not pass because it is empty.
	if !anyWebhooks && len(tenants) > 0 {
		in.withoutAlerts = []string{tenants[0].name}
	}
	return nil
}

func (in *installation) loadSignIns(ctx context.Context, c *client.Client) error {
	for entry, err := range c.FindAudit(ctx, client.AuditFilter{Since: time.Now().AddDate(0, 0, -signInDays)}) {
		if err != nil {
			return err
		}
		if entry.Action == "session.sign_in" && strings.HasPrefix(entry.Actor, "person_") {
			in.personSignedIn = true
			break
		}
	}
	return nil
}

func (in *installation) loadWebhooks(ctx context.Context, t *tenantCheck) (hasWebhooks bool, err error) {
	var alerts []*client.Webhook
	for w, err := range t.ListWebhooks(ctx) {
		if err != nil {
			return false, err
		}
		if !w.IsActive {
			continue
		}

		hasWebhooks = true
		if reportsOutages(w) {
			alerts = append(alerts, w)
		}
	}

	if !hasWebhooks {
		return false, nil
	}
	return true, in.loadAlerts(ctx, t, alerts)
}

// loadAlerts notes the tenant unless one of its alerts has arrived. That must be the webhook's last attempt, and later
// than its last change.
func (in *installation) loadAlerts(ctx context.Context, t *tenantCheck, alerts []*client.Webhook) error {
	if len(alerts) == 0 {
		in.withoutAlerts = append(in.withoutAlerts, t.name)
		return nil
	}

	for _, w := range alerts {
		for last, err := range t.ListAttempts(ctx, w.ID, client.AttemptFilter{Since: w.UpdatedAt, Limit: 1}) {
			if err != nil {
				return err
			}
			if last.Status == "succeeded" {
				return nil
			}
		}
	}

	in.untestedAlerts = append(in.untestedAlerts, webhookRef{id: alerts[0].ID, name: alerts[0].Name, tenant: t.name})
	return nil
}

// reportsOutages reports whether a webhook works, and hears of the outages of all other webhooks of its tenant. A
// receiver of ordinary events doesn't count, because it can't be told of its own outage.
func reportsOutages(w *client.Webhook) bool {
	works := w.Status == "active" && w.State.Severity != "problem"
	hearsOfAll := registry.Covers(w.Events, outageEvent) && w.Customer == "" && len(w.Channels) == 0 && w.Filter == ""
	getsOrdinaryEvents := slices.ContainsFunc(w.Events, func(pattern string) bool { return !relay.Reserved(pattern) })
	return works && hearsOfAll && !getsOrdinaryEvents
}

func hasScheme(url, scheme string) bool {
	return strings.HasPrefix(strings.ToLower(strings.TrimSpace(url)), scheme+"://")
}
