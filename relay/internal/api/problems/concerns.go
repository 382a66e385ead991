package problems

import (
	"slices"
	"sync"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/health/remedy"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/attention"
)

type concernJSON struct {
	Kind     string           `json:"kind"`
	Severity concern.Severity `json:"severity"`
	Message  string           `json:"message"`
	Detail   string           `json:"detail,omitempty"`
	Link     string           `json:"link,omitempty"`
	Remedy   string           `json:"remedy"`
	// Command ends with a command line, so that it can be copied.
	Command   string `json:"command,omitempty"`
	WebhookID string `json:"webhook_id,omitempty"`
	DismissID string `json:"dismiss_id,omitempty"`
}

func newConcernJSON(c *concern.Concern) concernJSON {
	item := concernJSON{
		Kind: c.Kind, Severity: c.Severity, Message: c.Text, Detail: c.Detail, Link: c.Link, Remedy: c.Remedy,
	}
	if c.Webhook != nil {
		item.WebhookID = c.Webhook.ID
	}
	return item
}

// ListConcerns serves GET /api/attention.
func (h Handler) ListConcerns() error {
	p := web.Params{Request: h.Request}
	withWebhooks := p.Choice("webhooks", "true", "false") != "false"
	if p.Err != nil {
		return p.Err
	}

	var collecting sync.WaitGroup
	collecting.Go(h.Refused.Collect)
	webhooks := h.Survey(h.Tenant)
	collecting.Wait()

	concerns, err := h.TenantConcerns(h.Tenant, webhooks.Problems())
	if err != nil {
		return err
	}

	r := report{Handler: h, items: []concernJSON{}}
	operator := h.Principal.Role.OfCluster()
	if operator {
		r.tenant = h.Principal.Tenant.Name
	}
	for _, c := range concerns {
		if h.Visible(&c, operator) {
			r.addConcern(&c)
		}
	}
	if withWebhooks {
		if err := r.addWebhooks(webhooks); err != nil {
			return err
		}
	}

	slices.SortStableFunc(r.items, func(a, b concernJSON) int { return b.Severity.Compare(a.Severity) })
	return h.Succeed(200, r.items, r.warnings...)
}

// report describes the concerns of one tenant to the request's key, with details and commands.
type report struct {
	Handler
	tenant   string // that commands must name, or ""
	items    []concernJSON
	warnings []relay.Warning
}

func (r *report) addConcern(c *concern.Concern) {
	item := newConcernJSON(c)
	switch {
	case c.Kind == attention.KindSilence, c.Kind == attention.KindNoWebhook, c.Kind == attention.KindSwitchedOff:
		item.DismissID = attention.DismissID(c.ConcernKey)
		item.Command = "If this is intended, run " + remedy.Dismiss(item.DismissID, r.tenant)
	case c.Kind == attention.KindCustomers:
		item.Command = "To list them, run " + remedy.Problems(r.tenant)
	case c.Kind == attention.KindKept:
		item.Command = "To retry them, run " + remedy.RetryInbound(c.Subject, r.tenant)
	case c.Severity != concern.SeverityNotice:
		item.Command = "When that is settled, run " + remedy.DismissRefused(r.tenant)
	}
	r.items = append(r.items, item)
}
