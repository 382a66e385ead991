package webhooks

import (
	"cmp"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/problems"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/attention"
)

// maxCheckedWebhooks limits how many webhooks one request for a filtered list checks. The cursor continues after them.
const maxCheckedWebhooks = 20_000

type webhookFilter struct {
	Handler
	text     string // lower case
	status   string
	customer string
	state    string
	summary  string
	facts    *attention.Facts // of all webhooks of the tenant; only with state or summary
}

// statusOfState has the statuses that the CLI and the admin UI show under the name of their state.
var statusOfState = map[string]string{"switched_off": "disabled", "on_hold": "breaker_open"}

func readWebhookFilter(h Handler) (f webhookFilter, err error) {
	p := web.Params{Request: h.Request}
	f.Handler = h
	f.status = statusOfState[p.Get("status")]
	if f.status == "" {
		f.status = p.Choice("status", "active", "paused", "disabled", "failing", "breaker_open", problems.WithProblem)
	}
	f.text, f.state = p.Text(), p.Choice("state", attention.StateNames...)
	f.summary = p.Choice("summary", attention.Summaries...)
	f.customer = p.Customer()
	own := h.Principal.Customer
	switch {
	case p.Err == nil && own != "" && f.customer != "" && f.customer != own:
		p.Err = relay.InvalidBecause("customer", "you can only list your own webhooks; leave customer out")
	case p.Err == nil && f.customer+own != "" && f.status == problems.WithProblem:
		p.Err = relay.InvalidBecause("status", "problem can't be combined with a customer; choose another status")
	}
	f.customer = cmp.Or(f.customer, own)
	return f, p.Err
}

func (f *webhookFilter) passes(w *relay.Webhook) bool {
	if f.status != "" && f.status != problems.WithProblem &&
		attention.WebhookHealth(f.Judge.Receivers, w).Status != f.status {
		return false
	}
	if f.state != "" && f.facts.StateOf(w).ShownTo(&f.Principal).Name != f.state {
		return false
	}
	if f.summary != "" && f.facts.StateOf(w).ShownTo(&f.Principal).Summary != f.summary {
		return false
	}
	holds := func(s string) bool { return strings.Contains(strings.ToLower(s), f.text) }
	return f.text == "" || holds(w.Name) || holds(f.ShownURL(w)) || holds(w.Description) || holds(w.Customer) || w.ID == f.text || slices.ContainsFunc(w.Events, holds)
}

// List lists the tenant's webhooks, newest first.
func (h Handler) List() error {
	limit, from, err := h.PageBefore()
	if err != nil {
		return err
	}
	f, err := readWebhookFilter(h)
	if err != nil {
		return err
	}
	before, part := uint32(from), h.Node.Registry.List
	if f.customer != "" {
		part = func(tenant, before uint32, limit int) []*relay.Webhook {
			return h.Node.Registry.OfCustomer(tenant, f.customer, before, limit)
		}
	} else if f.status == problems.WithProblem {
		part = problems.ListWebhooks(h.Judge.Find(h.Tenant))
	}
	if f.state != "" || f.summary != "" {
		f.facts = h.Judge.GatherFacts(h.Node.Registry.OfTenant(h.Tenant))
	}
	items, next := []*JSON{}, ""
	var listed []*relay.Webhook
	var ordinals []uint32
	for checked := 0; next == ""; {
		page := part(h.Tenant, before, limit+1)
		for i, w := range page {
			if len(items) == limit || checked == maxCheckedWebhooks {
				next = h.CursorOf(uint64(before))
				break
			}
			if i == limit {
				break // it is the first webhook of the next page
			}
			before, checked = w.Ordinal, checked+1
			if !f.passes(w) {
				continue
			}
			s, err := h.NewJSON(w)
			if err != nil {
				return err
			}
			items, listed, ordinals = append(items, s), append(listed, w), append(ordinals, w.Ordinal)
		}
		if len(page) <= limit {
			break
		}
	}
	if f.facts == nil {
		f.facts = h.Judge.GatherFacts(attention.SetOf(ordinals...))
	}
	for i, s := range items {
		h.addState(s, listed[i], f.facts)
	}
	return h.RespondPage(items, next)
}
