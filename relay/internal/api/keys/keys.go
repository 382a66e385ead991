// Package keys serves API keys.
package keys

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/api/audit"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
)

// Service has what the handlers need besides the request.
type Service struct {
	Keys     Writer
	Webhooks Webhooks
}

// Webhooks is implemented by webhooks.Service.
type Webhooks interface {
	// KeepLocal lets the webhooks that deliver to this machine go on doing so when the API needs a key.
	KeepLocal(r *web.Request) error
}

// Writer changes API keys. metadata.Changes implements it.
// When a method returns, the change is effective on all nodes.
type Writer interface {
	CreateKey(ctx context.Context, k relay.Key) error
	DeleteKey(ctx context.Context, id string) error
}

// Handler serves API keys.
type Handler struct {
	*web.Request
	*Service
}

// For returns the handler of a request.
func (s *Service) For(r *web.Request) Handler { return Handler{r, s} }

type keyJSON struct {
	ID         string     `json:"id"`
	Name       string     `json:"name"`
	Role       relay.Role `json:"role"`
	Tenant     *string    `json:"store"` // null for an admin key
	Prefix     string     `json:"prefix"`
	Key        string     `json:"key,omitempty"` // only in the response that creates it
	CreatedAt  string     `json:"created_at"`
	LastUsedAt *string    `json:"last_used_at"`
	ExpiresAt  *string    `json:"expires_at"`
}

func (h Handler) newJSON(k *relay.Key) keyJSON {
	return keyJSON{
		ID: k.ID, Name: k.Name, Role: k.Role, Tenant: web.OrNull(h.Node.KeyStore.TenantName(k.Tenant)), Prefix: k.Prefix,
		CreatedAt: relay.FormatTime(k.CreatedAt), LastUsedAt: web.TimeOrNull(k.LastUsedAt),
		ExpiresAt: web.TimeOrNull(k.ExpiresAt),
	}
}

// List serves GET /api/keys.
func (h Handler) List() error {
	return web.ListNamed(h.Request, h.Node.KeyStore.Keys, access.KeyPosition, h.newJSON)
}

// Create creates an API key. Only this response contains it, because only its hash is stored.
func (h Handler) Create() error {
	k := relay.Key{CreatedAt: h.Node.Now().Unix()}
	if err := h.ReadFields(func(key string, raw []byte) error { return h.readField(&k, key, raw) }); err != nil {
		return err
	}
	if err := h.check(&k); err != nil {
		return err
	}

	isFirst := h.Principal.Actor == access.ActorOpen
	if isFirst {
		if err := h.Webhooks.KeepLocal(h.Request); err != nil {
			return err
		}
	}

	random := web.RandomBytes(h.Random(), 40)
	text := access.KeyPrefix + base64.RawURLEncoding.EncodeToString(random[:32])
	k.ID, k.Prefix, k.Hash = "key_"+hex.EncodeToString(random[32:]), text[:10], sha256.Sum256([]byte(text))
	ctx := h.AuditedIn(k.Tenant, k.ID, audit.ChangesOf(audit.Record{}, audit.RecordOf(h.newJSON(&k))))
	if err := h.Keys.CreateKey(ctx, k); err != nil {
		return err
	}
	var warnings []relay.Warning
	if isFirst {
		warnings = append(warnings, relay.Warning{Code: "api_closed", Message: "every request now needs an API key"})
	}
	s := h.newJSON(&k)
	s.Key = text
	return h.Succeed(201, s, warnings...)
}

func (h Handler) readField(k *relay.Key, key string, raw []byte) error {
	switch key {
	case "name":
		return decode.String(raw, key, &k.Name, 200)
	case "role":
		var role string
		err := decode.String(raw, key, &role, 20)
		k.Role = relay.RoleNamed(role)
		return err
	case "tenant", "store": // the Go client of 0.6.0 sends store
		if string(raw) == "null" {
			return nil
		}
		var name string
		if err := decode.String(raw, key, &name, 63); err != nil {
			return err
		}
		s, ok := h.Node.KeyStore.TenantByName(name)
		if !ok {
			return relay.InvalidBecause(key, fmt.Sprintf("no tenant %q; GET /api/tenants lists the tenants, POST /api/tenants creates one", name))
		}
		if k.Tenant != 0 && k.Tenant != s.Ordinal {
			return relay.InvalidBecause(key, "tenant and store name different tenants; leave store out")
		}
		k.Tenant = s.Ordinal
		return nil
	case "expires_at":
		return decode.Expiry(raw, h.Node.Now().Unix(), &k.ExpiresAt)
	}
	return decode.UnknownField(key)
}

// check validates a key. If the key names no tenant, it gets the request's. The first key must be an admin key: it
// ends the access without a key, so nobody could create another key otherwise.
func (h Handler) check(k *relay.Key) error {
	switch {
	case strings.TrimSpace(k.Name) == "":
		return relay.Invalid("name", "is required; say who uses the key")
	case !relay.ValidRole(k.Role):
		return relay.Invalid("role", "must be admin, manage, support, send, read or monitor")
	case k.Role.OfCluster() && k.Tenant != 0:
		return relay.InvalidBecause("store", "keys with the role "+string(k.Role)+" belong to no tenant; leave the tenant out")
	case k.Role == relay.RoleAdmin:
		return nil
	case h.Principal.Actor == access.ActorOpen:
		return relay.InvalidBecause("role", "the first key must have the role admin, because from then on only an admin can create keys")
	case k.Tenant == 0 && !k.Role.OfCluster():
		k.Tenant = h.Tenant
	}
	return nil
}

// Delete serves DELETE /api/keys/{id}.
func (h Handler) Delete() error {
	k, now := h.Node.KeyStore.Key(h.PathID), h.Node.Now().Unix()
	if k == nil || k.Role == relay.RoleCustomer {
		return relay.NotFound("no such API key; GET /api/keys lists them")
	}
	lastAdmin := k.Role == relay.RoleAdmin && !k.Expired(now) && !h.Node.KeyStore.HasAdminExcept(k.ID, now)
	keepsAccess := h.Principal.Actor == access.ActorFile || h.Principal.IsPerson()
	if lastAdmin && !keepsAccess {
		return relay.Conflict("this is the last admin key; create another one before you revoke it")
	}
	ctx := h.AuditedIn(k.Tenant, h.PathID, audit.ChangesOf(audit.RecordOf(h.newJSON(k)), audit.Record{}))
	if err := h.Keys.DeleteKey(ctx, h.PathID); err != nil {
		return err
	}
	return h.Succeed(200, map[string]string{"id": h.PathID})
}
