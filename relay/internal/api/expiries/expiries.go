// Package expiries serves the list of keys and certificates that should be replaced.
package expiries

import (
	"fmt"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/expiry"
)

type expiryJSON struct {
	Kind      expiry.Kind `json:"kind"`
	Tenant    *string     `json:"tenant"` // null for a key of the cluster
	ID        string      `json:"id"`
	Name      string      `json:"name"`
	ExpiresAt string      `json:"expires_at"`
	Expired   bool        `json:"expired"`
	Label     string      `json:"label"`
	Advice    string      `json:"advice"`
}

// List serves GET /api/expiries.
func List(r *web.Request) error {
	p := web.Params{Request: r}
	all := p.Choice("all_tenants", "true", "false") == "true"
	if p.Err != nil {
		return p.Err
	}

	isAdmin := r.Principal.Role == relay.RoleAdmin
	if all && !isAdmin {
		const message = "all_tenants needs the role admin; leave it out"
		return &relay.Error{Code: relay.CodeForbidden, Field: "all_tenants", Message: message}
	}

	selected := func(tenant uint32) bool { return all || tenant == r.Tenant || isAdmin && tenant == 0 }
	items := expiry.Find(r.Node.KeyStore, r.Node.Registry, selected, r.Node.Now())
	return web.ListSorted(r, items, expiry.Item.Position, func(i expiry.Item) expiryJSON { return newJSON(r, i) })
}

func newJSON(r *web.Request, i expiry.Item) expiryJSON {
	s := expiryJSON{
		Kind:      i.Kind,
		Tenant:    web.OrNull(r.Node.KeyStore.TenantName(i.Tenant)),
		ID:        i.ID,
		Name:      i.Name,
		ExpiresAt: relay.FormatTime(i.Until.Unix()),
		Expired:   !r.Node.Now().Before(i.Until),
	}

	certificate := "certificate"
	if i.Subject != "" {
		certificate = fmt.Sprintf("certificate %.64q", i.Subject)
	}

	switch i.Kind {
	case expiry.APIKey:
		s.Label = fmt.Sprintf("API key %q", i.Name)
		s.Advice = "Give its users a new key, then revoke this one. Expired keys are refused."
	case expiry.ClientCertificate:
		s.Label = fmt.Sprintf("client %s of the webhook %q", certificate, i.Name)
		s.Advice = "Receivers refuse expired certificates. Replace tls.certificate and tls.key."
	case expiry.CACertificate:
		s.Label = fmt.Sprintf("CA %s of the webhook %q", certificate, i.Name)
		s.Advice = "An expired CA verifies no receiver. Replace it in tls.ca, or remove it if it is not needed."
	}
	return s
}
