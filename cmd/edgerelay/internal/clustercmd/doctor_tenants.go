package clustercmd

import (
	"context"
	"errors"
	"maps"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/remedy"
	"github.com/omnisales/edgerelay/sdk/client"
)

// tenantsAtOnce is the number of tenants that doctor checks at the same time.
const tenantsAtOnce = 8

// tenantCheck is what doctor finds in one tenant.
type tenantCheck struct {
	*client.Client
	name        string // "" if the key decides
	found       findings
	all, active int                        // webhooks
	problems    map[string]*client.Problem // by webhook
	judged      bool                       // problems has every webhook that needs attention
	allPaused   int                        // webhooks
	inOutage    map[string]int             // failed deliveries by webhook
	plugins     map[string]bool            // the plugins of the webhooks, such as cents or cents@2
	forbidden   bool
	failed      bool
}

// tenants checks the webhooks of every tenant that the key and --tenant allow.
func (f *findings) tenants(ctx context.Context, s *cli.Session, r *cli.Connection) {
	checks, err := tenantChecks(ctx, s, r)
	if err != nil {
		f.add("tenants", "failed", "cannot be listed: %v", cli.Explain(err))
		return
	}
	var next atomic.Int64
	var failed atomic.Bool // if one tenant fails, the others would too
	var workers sync.WaitGroup
	for range min(tenantsAtOnce, len(checks)) {
		workers.Go(func() {
			for !failed.Load() {
				i := int(next.Add(1)) - 1
				if i >= len(checks) {
					return
				}
				if checks[i].run(ctx); checks[i].failed {
					failed.Store(true)
				}
			}
		})
	}
	workers.Wait()
	all, active, allPaused := 0, 0, 0
	for _, c := range checks {
		if c.forbidden {
			f.add("webhooks", "warning", "not checked: this needs a key that may read")
			return
		}
		*f = append(*f, c.found...)
		all, active, allPaused = all+c.all, active+c.active, allPaused+c.allPaused
	}
	if allPaused > 0 {
		f.add("webhooks", "warning", "the pause of all deliveries holds back %d %s", allPaused, cli.Plural(allPaused, "webhook", "webhooks"))
	}
	switch unchecked := len(checks) - int(next.Load()); {
	case failed.Load() && unchecked > 0:
		f.add("webhooks", "failed", "%d more tenants were not checked", unchecked)
	case failed.Load():
	case len(checks) > 1:
		f.add("webhooks", "ok", "%d of %d are active, in %d tenants", active, all, len(checks))
	default:
		f.add("webhooks", "ok", "%d of %d are active", active, all)
	}
}

// tenantChecks returns a check for each tenant. Only an admin key can list the tenants: any
// other key has one.
func tenantChecks(ctx context.Context, s *cli.Session, r *cli.Connection) ([]*tenantCheck, error) {
	one := []*tenantCheck{{Client: s.Client, name: r.Tenant}}
	if r.Tenant != "" {
		return one, nil
	}
	transport, err := r.Transport()
	if err != nil {
		return nil, err
	}
	transport.MaxIdleConnsPerHost = tenantsAtOnce
	var checks []*tenantCheck
	for tenant, err := range s.ListTenants(ctx) {
		if forbidden(err) {
			return one, nil
		}
		if err != nil {
			return nil, err
		}
		c, err := r.Client(tenant.Name, client.Options{HTTP: &http.Client{Transport: transport}})
		if err != nil {
			return nil, err
		}
		checks = append(checks, &tenantCheck{Client: c, name: tenant.Name})
	}
	return checks, nil
}

func (c *tenantCheck) run(ctx context.Context) {
	c.attention(ctx)
	if c.webhooks(ctx); c.all > 0 && !c.failed {
		c.outages(ctx)
		c.failures()
		c.limits(ctx)
		c.scripts(ctx)
	}
}

// add adds a finding. It names the tenant unless it is the default one.
func (c *tenantCheck) add(check, status, format string, values ...any) {
	if c.name != "" && c.name != relay.DefaultTenant.Name {
		check += " of tenant " + c.name
	}
	c.found.add(check, status, format, values...)
}

// webhooks reports the webhooks that don't receive all their events.
func (c *tenantCheck) webhooks(ctx context.Context) {
	c.plugins = map[string]bool{}
	for w, err := range c.ListWebhooks(ctx) {
		if forbidden(err) {
			c.forbidden = true
			return
		}
		if err != nil {
			c.failed = true
			c.add("webhooks", "failed", "cannot be listed: %v", cli.Explain(err))
			return
		}
		c.all++
		for _, use := range w.Plugins {
			c.plugins[use.Name] = true
		}
		c.state(w)
	}
}

// temporaryStates usually end by themselves, unlike a pause.
var temporaryStates = []string{"retrying", "retry_after", "slow_receiver", "slow_plugins"}

// state reports the state of a webhook, with a command that helps if there is one.
func (c *tenantCheck) state(w *client.Webhook) {
	label, reason := cli.StateOf(w)
	status := "warning"
	if w.State.Severity == "notice" && slices.Contains(temporaryStates, w.State.Name) {
		status = c.statusOf(w.ID)
	}

	switch s := &w.State; {
	case label == "active":
		c.active++
	case s.Name == "all_paused":
		c.allPaused++
	case s.Name == "limited", len(w.Quarantined) > 0 && w.Status == "paused": // reported with their commands
	case s.Name == "retry_after", s.Name == "on_hold", s.Name == "retrying":
		c.add("webhook "+w.ID, status, "%s (%s): %s. To try now, run %s", w.Name, label,
			strings.TrimSuffix(reason+" "+s.Advice+c.causeOf(w), "."), remedy.TryNow(w.ID, c.name))
	case s.Name == "key_blocked":
		c.add("webhook "+w.ID, "warning", "event %s keeps failing at %s, and holds up the ordering key %s. Other keys may be blocked too. Resend it when the receiver is repaired, or run %s",
			s.EventID, w.Name, s.OrderingKey, remedy.GiveUp(w.ID, c.name, s.EventID))
	default:
		c.add("webhook "+w.ID, status, "%s (%s): %s", w.Name, label,
			strings.TrimSpace(reason+" "+s.Advice)+c.causeOf(w))
	}
	for _, q := range w.Quarantined {
		c.add("webhook "+w.ID, "warning", "%s waits because its plugin %s is quarantined: %s. Upload a fixed version, and name it in the webhook if that names the old one. Or use the plugin again: %s", w.Name, q.Plugin, q.Reason, remedy.Release(w.ID, c.name, q.Plugin))
	}
}

// causeOf returns how the last attempt failed, with the start of the response, to follow the reason for a state.
func (c *tenantCheck) causeOf(w *client.Webhook) string {
	if p := c.problems[w.ID]; p != nil && w.State.Severity == "problem" && p.Problem != "disabled" && p.Message != p.State.Reason {
		return " Last error: " + p.Message
	}
	return ""
}

// failures reports the webhooks with other failed deliveries than those of an outage.
func (c *tenantCheck) failures() {
	for _, id := range slices.Sorted(maps.Keys(c.problems)) {
		p := c.problems[id]
		if n := p.FailedDeliveries - c.inOutage[id]; n > 0 {
			c.add("webhook "+id, "warning", "%s failed %s to %s can be replayed. To see them, run %s",
				strconv.Itoa(n)+cli.Unless(c.inOutage[id] == 0, " more"), cli.Plural(n, "delivery", "deliveries"), p.WebhookName, remedy.Failures(id, c.name))
		}
	}
}

// outages reports the webhooks that lost deliveries while their receiver was unavailable, and how to replay them.
func (c *tenantCheck) outages(ctx context.Context) {
	c.inOutage = map[string]int{}
	for o, err := range c.ListOutages(ctx) {
		var e *client.Error
		if forbidden(err) || errors.As(err, &e) && e.Status == http.StatusNotFound {
			return // webhooks reports a missing permission; nodes of older versions return 404
		}
		if err != nil {
			c.failed = true
			c.add("outages", "failed", "cannot be listed: %v", cli.Explain(err))
			return
		}
		if c.inOutage[o.WebhookID] = int(o.Deliveries); o.AtLeast {
			c.inOutage[o.WebhookID] = math.MaxInt // the others were not counted
		}
		c.outage(o)
	}
}

// outage adds a finding for each command, so that a command ends its message and can be copied.
func (c *tenantCheck) outage(o *client.Outage) {
	deliveries, least := cli.Plural(int(o.Deliveries), "delivery", "deliveries"), ""
	if o.AtLeast {
		least = "at least "
	}
	replay := "To replay them, run " + remedy.Replay(o.WebhookID, c.name, o.Since.UnixMilli())
	if o.Automatic == o.Deliveries {
		replay = "They are replayed when it works again"
	}
	c.add("webhook "+o.WebhookID, "warning", "%s%d %s to %s failed from %s to %s, while the receiver was unavailable. %s",
		least, o.Deliveries, deliveries, o.WebhookName, cli.LocalTime(o.Since), cli.LocalTime(o.Until), replay)
	if o.LongerRetry != "" {
		c.add("webhook "+o.WebhookID, "warning", "a longer retry schedule than %s outlasts a deploy of the receiver. To use one, run %s", o.Schedule, remedy.Retry(o.WebhookID, c.name, o.LongerRetry))
	}
	if !o.AutoReplay {
		c.add("webhook "+o.WebhookID, "warning", "after the next outage, edgerelay can replay failed deliveries to %s by itself. To turn this on, run %s", o.WebhookName, remedy.AutoReplay(o.WebhookID, c.name))
	}
}
