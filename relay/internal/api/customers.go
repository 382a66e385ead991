package api

import (
	"maps"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
)

// customerHandler serves a tenant's customers. They are not stored: a customer exists while a webhook or a valid portal
// link names it.
type customerHandler struct{ *request }

type customerJSON struct {
	ID          string `json:"id"`
	Webhooks    int    `json:"webhooks"`
	Problems    int    `json:"problems"` // webhooks that need attention
	PortalLinks int    `json:"portal_links"`
}

// list lists the customers by id.
func (h customerHandler) list() error {
	p := params{request: h.request}
	text, status := p.text(), p.choice("status", withProblem)
	if p.err != nil {
		return p.err
	}
	all := h.count()
	maps.DeleteFunc(all, func(id string, c *customerJSON) bool {
		return id == "" || !strings.Contains(strings.ToLower(id), text) || status == withProblem && c.Problems == 0
	})
	return listSorted(h.request, slices.Sorted(maps.Keys(all)), func(id string) string { return id },
		func(id string) *customerJSON { return all[id] })
}

// count returns the numbers of all customers. The id "" has those of the tenant itself.
func (h customerHandler) count() map[string]*customerJSON {
	all := map[string]*customerJSON{}
	of := func(id string) *customerJSON {
		if all[id] == nil {
			all[id] = &customerJSON{ID: id}
		}
		return all[id]
	}
	for w := range h.allWebhooks {
		of(w.Customer).Webhooks++
	}
	for _, p := range findProblems(&h.opt, h.tenant) {
		of(p.webhook.Customer).Problems++
	}
	now := h.opt.Now().Unix()
	for _, k := range h.opt.KeyStore.KeysOf(h.tenant) {
		if k.Role == relay.RoleCustomer && !k.Expired(now) {
			of(k.Customer).PortalLinks++
		}
	}
	return all
}
