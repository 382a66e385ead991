// Package customers lists a tenant's customers.
package customers

import (
	"maps"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/problems"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/attention"
)

// Service has what the handlers need besides the request.
type Service struct {
	Judge *attention.Judge
}

// Handler serves a tenant's customers. They are not stored: a customer exists while a webhook or a valid portal
// link names it.
type Handler struct {
	*web.Request
	*Service
}

// For returns the handler of a request.
func (s *Service) For(r *web.Request) Handler { return Handler{r, s} }

type customerJSON struct {
	ID          string `json:"id"`
	Webhooks    int    `json:"webhooks"`
	Problems    int    `json:"problems"` // webhooks that need attention
	PortalLinks int    `json:"portal_links"`
}

// List lists the customers by id.
func (h Handler) List() error {
	p := web.Params{Request: h.Request}
	text, status := p.Text(), p.Choice("status", problems.WithProblem)
	if p.Err != nil {
		return p.Err
	}
	all := h.count()
	maps.DeleteFunc(all, func(id string, c *customerJSON) bool {
		return id == "" || !strings.Contains(strings.ToLower(id), text) || status == problems.WithProblem && c.Problems == 0
	})
	return web.ListSorted(h.Request, slices.Sorted(maps.Keys(all)), func(id string) string { return id },
		func(id string) *customerJSON { return all[id] })
}

// count returns the numbers of all customers. The id "" has those of the tenant itself.
func (h Handler) count() map[string]*customerJSON {
	all := map[string]*customerJSON{}
	of := func(id string) *customerJSON {
		if all[id] == nil {
			all[id] = &customerJSON{ID: id}
		}
		return all[id]
	}
	for w := range h.AllWebhooks {
		of(w.Customer).Webhooks++
	}
	for _, p := range h.Judge.Find(h.Tenant) {
		of(p.Webhook.Customer).Problems++
	}
	now := h.Node.Now().Unix()
	for _, k := range h.Node.KeyStore.KeysOf(h.Tenant) {
		if k.Role == relay.RoleCustomer && !k.Expired(now) {
			of(k.Customer).PortalLinks++
		}
	}
	return all
}
