package problems

import (
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/attention"
)

type concernJSON struct {
	Kind     concern.Kind     `json:"kind"`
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
		Command: c.Command, DismissID: c.DismissID,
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

	var warnings []relay.Warning
	lastErrors := func(problems []*attention.Problem) (map[uint32]string, error) {
		described, incomplete, err := h.describe(problems)
		warnings = incomplete

		byWebhook := map[uint32]string{}
		for i, d := range described {
			if problems[i].HasFailedAttempts() && d.Message != *d.State.Reason {
				byWebhook[problems[i].Webhook.Ordinal] = d.Message
			}
		}
		return byWebhook, err
	}

	judged, err := h.Review(attention.Scope{
		Tenant:       h.Tenant,
		Operator:     h.Principal.Role.OfCluster(),
		Fresh:        true,
		SkipWebhooks: !withWebhooks,
		Reader:       &attention.Reader{Principal: &h.Principal, LastErrors: lastErrors},
	})
	if err != nil {
		return err
	}

	items := []concernJSON{}
	for _, c := range judged.Concerns {
		items = append(items, newConcernJSON(&c))
	}
	return h.Succeed(200, items, warnings...)
}

// DismissConcern serves DELETE /api/attention/{id}.
func (h Handler) DismissConcern() error {
	silence, c, err := h.FindSilence(h.Tenant, h.PathID)
	if err != nil {
		return err
	}
	return h.Result(map[string]int{"dismissed": 1}, h.Flows.Dismiss(h.Audited(c.Subject), silence))
}
