package problems

import (
	"slices"
	"sync"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/remedy"
)

type concernJSON struct {
	Kind     string `json:"kind"`
	Severity string `json:"severity"`
	Message  string `json:"message"`
	Remedy   string `json:"remedy"`
	// Command ends with a command line, so that it can be copied.
	Command   string `json:"command,omitempty"`
	WebhookID string `json:"webhook_id,omitempty"`
	DismissID string `json:"dismiss_id,omitempty"`
}

var severityOrder = []string{relay.ConcernProblem, relay.ConcernWarning, relay.ConcernNotice}

// ListConcerns serves GET /api/attention.
func (h Handler) ListConcerns() error {
	p := web.Params{Request: h.Request}
	withWebhooks := p.Choice("webhooks", "true", "false") != "false"
	if p.Err != nil {
		return p.Err
	}

	var collecting sync.WaitGroup
	collecting.Go(h.Refused.Collect)
	webhooks := h.survey(h.Tenant)
	collecting.Wait()

	concerns, err := h.tenantConcerns(h.Tenant, webhooks.problems())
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

	slices.SortStableFunc(r.items, func(a, b concernJSON) int {
		return slices.Index(severityOrder, a.Severity) - slices.Index(severityOrder, b.Severity)
	})
	return h.Succeed(200, r.items, r.warnings...)
}

// report describes the concerns of one tenant to the request's key, with details and commands.
type report struct {
	Handler
	tenant   string // that commands must name, or ""
	items    []concernJSON
	warnings []relay.Warning
}

func (r *report) addConcern(c *relay.Concern) {
	item := concernJSON{Kind: c.Kind, Severity: c.Severity, Message: c.Text, Remedy: c.Remedy}
	switch {
	case c.Kind == kindSilence, c.Kind == kindNoWebhook:
		item.DismissID = dismissID(c.ConcernKey)
		item.Command = "If this is intended, run " + remedy.Dismiss(item.DismissID, r.tenant)
	case c.Kind == kindCustomers:
		item.Command = "To list them, run " + remedy.Problems(r.tenant)
	case c.Severity != relay.ConcernNotice:
		item.Command = "When that is settled, run " + remedy.DismissRefused(r.tenant)
	}
	r.items = append(r.items, item)
}
