package api

import (
	"cmp"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
)

// maxCheckedWebhooks limits how many webhooks one request for a filtered list checks. The cursor continues after them.
const maxCheckedWebhooks = 20_000

// withProblem is the value of the parameter status that selects the webhooks of GET /api/problems.
const withProblem = "problem"

type webhookFilter struct {
	*request
	text     string // lower case
	status   string
	customer string
	state    string
	facts    *stateFacts // of all webhooks of the tenant; only with state
}

func readWebhookFilter(r *request) (f webhookFilter, err error) {
	p := params{request: r}
	f.request, f.status = r, p.choice("status", "active", "paused", "disabled", "failing", "breaker_open", withProblem)
	f.text, f.state = p.text(), p.choice("state", stateNames...)
	f.customer = p.customer()
	own := r.principal.Customer
	switch {
	case p.err == nil && own != "" && f.customer != "" && f.customer != own:
		p.err = relay.InvalidBecause("customer", "you can only list your own webhooks; leave customer out")
	case p.err == nil && f.customer+own != "" && f.status == withProblem:
		p.err = relay.InvalidBecause("status", "problem can't be combined with a customer; choose another status")
	}
	f.customer = cmp.Or(f.customer, own)
	return f, p.err
}

func (f *webhookFilter) passes(w *relay.Webhook) bool {
	if f.status != "" && f.status != withProblem && webhookHealth(f.opt.Receivers, w).Status != f.status {
		return false
	}
	if f.state != "" && f.stateName(f.facts.stateOf(w)) != f.state {
		return false
	}
	holds := func(s string) bool { return strings.Contains(strings.ToLower(s), f.text) }
	return f.text == "" || holds(w.Name) || holds(f.shownURL(w)) || holds(w.Description) || holds(w.Customer) || w.ID == f.text || slices.ContainsFunc(w.Events, holds)
}

// list lists the tenant's webhooks, newest first.
func (h webhookHandler) list() error {
	limit, from, err := h.pageBefore()
	if err != nil {
		return err
	}
	f, err := readWebhookFilter(h.request)
	if err != nil {
		return err
	}
	before, part := uint32(from), h.opt.Registry.List
	if f.customer != "" {
		part = func(tenant, before uint32, limit int) []*relay.Webhook {
			return h.opt.Registry.OfCustomer(tenant, f.customer, before, limit)
		}
	} else if f.status == withProblem {
		part = problemWebhooks(findProblems(&h.opt, h.tenant))
	}
	if f.state != "" {
		f.facts = gatherFacts(&h.opt, h.opt.Registry.OfTenant(h.tenant))
	}
	items, next := []*webhookJSON{}, ""
	var listed []*relay.Webhook
	var ordinals []uint32
	for checked := 0; next == ""; {
		page := part(h.tenant, before, limit+1)
		for i, w := range page {
			if len(items) == limit || checked == maxCheckedWebhooks {
				next = h.cursorOf(uint64(before))
				break
			}
			if i == limit {
				break // it is the first webhook of the next page
			}
			before, checked = w.Ordinal, checked+1
			if !f.passes(w) {
				continue
			}
			s, err := h.newJSON(w)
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
		f.facts = gatherFacts(&h.opt, setOf(ordinals...))
	}
	for i, s := range items {
		h.addState(s, listed[i], f.facts)
	}
	return h.respondPage(items, next)
}
