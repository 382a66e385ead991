// Package portal serves the links to the customer portal, and reads its settings.
package portal

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/api/audit"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/keys"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/share"
)

// Service has what the handlers need besides the request.
type Service struct {
	Keys keys.Writer
}

// Handler serves links to the customer portal.
type Handler struct {
	*web.Request
	*Service
}

// For returns the handler of a request.
func (s *Service) For(r *web.Request) Handler { return Handler{r, s} }

// A portal link lets a customer of a tenant manage its own webhooks. It contains a key with the role customer, which is
// stored like any other key, so it expires and can be revoked.

const (
	portalLinkSeconds    = 24 * 3600      // default
	maxPortalLinkSeconds = 30 * 24 * 3600 // a link is sent to people outside, so it must end
)

type portalLinkJSON struct {
	ID         string  `json:"id"`
	Customer   string  `json:"customer"`
	URL        string  `json:"url,omitempty"` // only in the response that creates it
	CreatedAt  string  `json:"created_at"`
	LastUsedAt *string `json:"last_used_at"`
	ExpiresAt  string  `json:"expires_at"`
}

func newPortalLinkJSON(k *relay.Key) portalLinkJSON {
	return portalLinkJSON{
		ID:         k.ID,
		Customer:   k.Customer,
		CreatedAt:  relay.FormatTime(k.CreatedAt),
		LastUsedAt: web.TimeOrNull(k.LastUsedAt),
		ExpiresAt:  relay.FormatTime(k.ExpiresAt),
	}
}

// CreateLink creates a link. Only this response contains it, because only the hash of its key is stored.
func (h Handler) CreateLink() error {
	now := h.Node.Now().Unix()
	k := relay.Key{Role: relay.RoleCustomer, Tenant: h.Tenant, CreatedAt: now, ExpiresAt: now + portalLinkSeconds}
	err := h.ReadFields(func(key string, raw []byte) error {
		switch key {
		case "customer":
			return decode.Customer(raw, &k.Customer)
		case "expires_at":
			return decode.Expiry(raw, now, &k.ExpiresAt)
		}
		return decode.UnknownField(key, "customer", "expires_at")
	})
	switch {
	case err != nil:
		return err
	case h.Principal.Actor == access.ActorOpen:
		return relay.Conflict("create an admin key first (edgerelay keys create --name me --role admin), " +
			"because the link ends the access without a key")
	case k.Customer == "":
		return relay.Invalid("customer", "is required: your id of the customer, as in its webhooks")
	case k.ExpiresAt > now+maxPortalLinkSeconds:
		return relay.Invalid("expires_at", "must be within 30 days")
	}
	if err := h.checkLinkShare(k.Customer, now); err != nil {
		return err
	}
	random := web.RandomBytes(h.Random(), 40)
	text := access.KeyPrefix + base64.RawURLEncoding.EncodeToString(random[:32])
	k.ID = relay.NewLinkID(k.ExpiresAt, [8]byte(random[32:]))
	k.Name = "portal of " + k.Customer
	k.Prefix = text[:10]
	k.Hash = sha256.Sum256([]byte(text))
	s := newPortalLinkJSON(&k)
	if err := h.Keys.CreateKey(h.Audited(k.ID, audit.ChangesOf(audit.Record{}, audit.RecordOf(s))...), k); err != nil {
		return err
	}
	s.URL = fmt.Sprintf("%s/portal/%s#%s", h.BaseURL(), h.Principal.Tenant.Name, text)
	return h.Succeed(201, s)
}

// linkLimit limits the valid links of a cluster, because every node keeps them in memory.
var linkLimit = share.Limit{Total: 400_000, Rule: share.Half}

// checkLinkShare returns an error if the customer or its tenant may have no more links.
func (h Handler) checkLinkShare(customer string, now int64) error {
	count := h.Node.KeyStore.CountLinks
	used := share.Usage{
		All:      count(0, "", now),
		Tenant:   count(h.Tenant, "", now),
		Customer: count(h.Tenant, customer, now),
	}
	who, exceeds := linkLimit.Exceeds(relay.Owner{Tenant: h.Tenant, Customer: customer}, used, 1)
	if !exceeds {
		return nil
	}
	h.Node.Refusals.Note(who, relay.ResourceLinks)
	whose := "this tenant"
	if who.Customer != "" {
		whose = "this customer"
	}
	return relay.Overloaded(60, whose+" has too many portal links; revoke some, or create them with an earlier expires_at")
}

// ListLinks serves GET /api/portal-links.
func (h Handler) ListLinks() error {
	p := web.Params{Request: h.Request}
	customer := p.Customer()
	if p.Err != nil {
		return p.Err
	}
	return web.ListNamed(h.Request, func(after string, limit int) []*relay.Key {
		return h.Node.KeyStore.Links(h.Tenant, customer, after, limit, h.Node.Now().Unix())
	}, access.KeyPosition, newPortalLinkJSON)
}

// DeleteLink serves DELETE /api/portal-links/{id}.
func (h Handler) DeleteLink() error {
	k := h.Node.KeyStore.Key(h.PathID)
	if k == nil || k.Role != relay.RoleCustomer || k.Tenant != h.Tenant || k.Expired(h.Node.Now().Unix()) {
		return relay.NotFound("no such portal link; GET /api/portal-links lists them")
	}

	changes := audit.ChangesOf(audit.RecordOf(newPortalLinkJSON(k)), audit.Record{})
	if err := h.Keys.DeleteKey(h.Audited(h.PathID, changes...), h.PathID); err != nil {
		return err
	}
	return h.Succeed(200, map[string]string{"id": h.PathID})
}
