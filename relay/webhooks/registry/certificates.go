package registry

import (
	"maps"
	"slices"
	"sync"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/input/certs"
)

// Certificates tells how long the certificates of a webhook are valid.
type Certificates struct {
	Tenant                 uint32
	WebhookID, WebhookName string
	Client                 *certs.Validity  // nil if there is no client certificate
	CAs                    []certs.Validity // starting with the one that expires first
}

// lazyCertificates parses the certificates of a webhook on its first call, so that a node starts without that work.
type lazyCertificates func() *Certificates

func (t *tenantData) addCertificates(w *relay.Webhook) {
	if w.TLS == nil || !w.Active {
		return
	}

	if t.certificates == nil {
		t.certificates = map[uint32]lazyCertificates{}
	}
	t.certificates[w.Ordinal] = sync.OnceValue(func() *Certificates { return certificatesOf(w) })
}

// certificatesOf ignores errors, because the API has validated both texts, and either may be empty.
func certificatesOf(w *relay.Webhook) *Certificates {
	c := &Certificates{Tenant: w.Tenant, WebhookID: w.ID, WebhookName: w.Name}
	if chain, _ := certs.Parse(w.TLS.Certificate); len(chain) > 0 {
		c.Client = new(certs.ValidityOf(certs.FirstToExpire(chain[0], chain[1:])))
	}

	authorities, _ := certs.Parse(w.TLS.CA)
	for _, ca := range certs.WithoutRenewed(authorities) {
		c.CAs = append(c.CAs, certs.ValidityOf(ca))
	}
	slices.SortFunc(c.CAs, func(a, b certs.Validity) int { return a.Until.Compare(b.Until) })
	return c
}

// Certificates returns the certificates of the active webhooks of the selected tenants, in no order.
func (r *Registry) Certificates(selected func(tenant uint32) bool) []*Certificates {
	var lazy []lazyCertificates
	r.mu.RLock()
	for tenant, data := range r.tenants {
		if !selected(tenant) {
			continue
		}
		lazy = slices.AppendSeq(lazy, maps.Values(data.certificates))
	}
	r.mu.RUnlock()

	all := make([]*Certificates, len(lazy))
	for i, parse := range lazy {
		all[i] = parse()
	}
	return all
}
