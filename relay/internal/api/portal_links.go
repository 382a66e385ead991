package api

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/share"
)

// portalHandler serves links to the customer portal.
type portalHandler struct{ *request }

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
		LastUsedAt: timeOrNull(k.LastUsedAt),
		ExpiresAt:  relay.FormatTime(k.ExpiresAt),
	}
}

// createLink creates a link. Only this response contains it, because only the hash of its key is stored.
func (h portalHandler) createLink() error {
	now := h.opt.Now().Unix()
	k := relay.Key{Role: relay.RoleCustomer, Store: h.tenant, CreatedAt: now, ExpiresAt: now + portalLinkSeconds}
	err := h.readFields(func(key string, raw []byte) error {
		switch key {
		case "customer":
			return readCustomer(raw, &k.Customer)
		case "expires_at":
			return readExpiry(raw, now, &k.ExpiresAt)
		}
		return unknownField(key, "customer", "expires_at")
	})
	switch {
	case err != nil:
		return err
	case h.principal.Actor == access.ActorOpen:
		return &relay.Error{
			Code: relay.CodeConflict,
			Message: "create an admin key first (edgerelay keys create --name me --role admin), " +
				"because the link ends the access without a key",
		}
	case k.Customer == "":
		return relay.Invalid("customer", "is required: your id of the customer, as in its webhooks")
	case k.ExpiresAt > now+maxPortalLinkSeconds:
		return relay.Invalid("expires_at", "must be within 30 days")
	}
	if err := h.checkLinkShare(k.Customer, now); err != nil {
		return err
	}
	random := randomBytes(h.random(), 40)
	text := "erk_" + base64.RawURLEncoding.EncodeToString(random[:32])
	k.ID, k.Name, k.Prefix, k.Hash = relay.NewLinkID(k.ExpiresAt, [8]byte(random[32:])), "portal of "+k.Customer, text[:10], sha256.Sum256([]byte(text))
	s := newPortalLinkJSON(&k)
	if err := h.opt.Keys.CreateKey(h.audited(k.ID, changesOf(record{}, recordOf(s))...), k); err != nil {
		return err
	}
	s.URL = fmt.Sprintf("%s/portal/%s#%s", h.baseURL(), h.principal.Tenant.Name, text)
	return h.succeed(201, s)
}

// linkLimit limits the valid links of a cluster, because every node keeps them in memory.
var linkLimit = share.Limit{Total: 400_000, Rule: share.Half}

// checkLinkShare returns an error if the customer or its tenant may have no more links.
func (h portalHandler) checkLinkShare(customer string, now int64) error {
	count := h.opt.KeyStore.CountLinks
	used := share.Usage{All: count(0, "", now), Tenant: count(h.tenant, "", now), Customer: count(h.tenant, customer, now)}
	who, exceeds := linkLimit.Exceeds(relay.Owner{Tenant: h.tenant, Customer: customer}, used, 1)
	if !exceeds {
		return nil
	}
	h.opt.Refusals.Note(who, relay.ResourceLinks)
	whose := "this tenant"
	if who.Customer != "" {
		whose = "this customer"
	}
	return &relay.Error{
		Code:       relay.CodeOverloaded,
		Message:    whose + " has too many portal links; revoke some, or create them with an earlier expires_at",
		RetryAfter: 60,
	}
}

// baseURL returns the address under which people reach the node, or else the one under which the client did.
func (h portalHandler) baseURL() string {
	if h.opt.PublicURL != "" {
		return strings.TrimRight(h.opt.PublicURL, "/")
	}
	scheme := "http"
	if h.IsTLS() || strings.EqualFold(string(h.Request.Header.Peek("X-Forwarded-Proto")), "https") {
		scheme = "https"
	}
	return scheme + "://" + string(h.Host())
}

func (h portalHandler) listLinks() error {
	p := params{request: h.request}
	customer := p.customer()
	if p.err != nil {
		return p.err
	}
	return listNamed(h.request, func(after string, limit int) []*relay.Key {
		return h.opt.KeyStore.Links(h.tenant, customer, after, limit, h.opt.Now().Unix())
	}, access.KeyPosition, newPortalLinkJSON)
}

func (h portalHandler) deleteLink() error {
	k := h.opt.KeyStore.Key(h.id)
	if k == nil || k.Role != relay.RoleCustomer || k.Store != h.tenant || k.Expired(h.opt.Now().Unix()) {
		return relay.NotFound("no such portal link; GET /api/portal-links lists them")
	}
	if err := h.opt.Keys.DeleteKey(h.audited(h.id, changesOf(recordOf(newPortalLinkJSON(k)), record{})...), h.id); err != nil {
		return err
	}
	return h.succeed(200, map[string]string{"id": h.id})
}
