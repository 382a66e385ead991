package api

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"net/netip"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
)

// keyHandler serves API keys.
type keyHandler struct{ *request }

// Keys changes tenants and API keys. When a method returns, the change is effective on all nodes. The context has the
// audit record of the change. metadata.Changes implements it.
type Keys interface {
	CreateTenant(ctx context.Context, s relay.Tenant) (*relay.Tenant, error)
	DeleteTenant(ctx context.Context, tenant uint32) error
	PutSettings(ctx context.Context, tenant uint32, s relay.Settings) (*relay.Settings, error)
	CreateKey(ctx context.Context, k relay.Key) error
	DeleteKey(ctx context.Context, id string) error
	// RecordAudit stores only the audit record.
	RecordAudit(ctx context.Context) error
	AuditLog(before uint32, fn func(*relay.Audit) bool) error
}

type keyJSON struct {
	ID         string     `json:"id"`
	Name       string     `json:"name"`
	Role       relay.Role `json:"role"`
	Store      *string    `json:"store"` // null for an admin key
	Prefix     string     `json:"prefix"`
	Key        string     `json:"key,omitempty"` // only in the response that creates it
	CreatedAt  string     `json:"created_at"`
	LastUsedAt *string    `json:"last_used_at"`
	ExpiresAt  *string    `json:"expires_at"`
}

func (h keyHandler) newJSON(k *relay.Key) keyJSON {
	return keyJSON{
		ID: k.ID, Name: k.Name, Role: k.Role, Store: orNull(h.opt.KeyStore.TenantName(k.Store)), Prefix: k.Prefix,
		CreatedAt: relay.FormatTime(k.CreatedAt), LastUsedAt: timeOrNull(k.LastUsedAt),
		ExpiresAt: timeOrNull(k.ExpiresAt),
	}
}

func (h keyHandler) list() error {
	return listNamed(h.request, h.opt.KeyStore.Keys, access.KeyPosition, h.newJSON)
}

// create creates an API key. Only this response contains it, because only its hash is stored.
func (h keyHandler) create() error {
	k := relay.Key{CreatedAt: h.opt.Now().Unix()}
	if err := h.readFields(func(key string, raw []byte) error { return h.readField(&k, key, raw) }); err != nil {
		return err
	}
	if err := h.check(&k); err != nil {
		return err
	}
	random := randomBytes(h.random(), 40)
	text := "erk_" + base64.RawURLEncoding.EncodeToString(random[:32])
	k.ID, k.Prefix, k.Hash = "key_"+hex.EncodeToString(random[32:]), text[:10], sha256.Sum256([]byte(text))
	ctx := h.auditedIn(k.Store, k.ID, changesOf(record{}, recordOf(h.newJSON(&k))))
	if err := h.opt.Keys.CreateKey(ctx, k); err != nil {
		return err
	}
	var warnings []relay.Warning
	if h.principal.Actor == access.ActorOpen {
		message := "every request now needs an API key"
		if h.opt.Policy.Check(netip.AddrFrom4([4]byte{127, 0, 0, 1}), nil) != nil {
			message += ", and deliveries to webhooks on this machine now fail; to allow them, start edgerelay with --allow-destinations 127.0.0.0/8"
		}
		warnings = append(warnings, relay.Warning{Code: "api_closed", Message: message})
	}
	s := h.newJSON(&k)
	s.Key = text
	return h.succeed(201, s, warnings...)
}

func (h keyHandler) readField(k *relay.Key, key string, raw []byte) error {
	switch key {
	case "name":
		return readString(raw, key, &k.Name, 200)
	case "role":
		var role string
		err := readString(raw, key, &role, 20)
		k.Role = relay.Role(role)
		return err
	case "store":
		if string(raw) == "null" {
			return nil
		}
		var name string
		if err := readString(raw, key, &name, 63); err != nil {
			return err
		}
		s, ok := h.opt.KeyStore.TenantByName(name)
		if !ok {
			return relay.InvalidBecause(key, fmt.Sprintf("no tenant %q; GET /api/stores lists the tenants, POST /api/stores creates one", name))
		}
		k.Store = s.Ordinal
		return nil
	case "expires_at":
		return readExpiry(raw, h.opt.Now().Unix(), &k.ExpiresAt)
	}
	return unknownField(key)
}

// check validates a key. If the key names no tenant, it gets the request's. The first key must be an admin key: it
// ends the access without a key, so nobody could create another key otherwise.
func (h keyHandler) check(k *relay.Key) error {
	switch {
	case strings.TrimSpace(k.Name) == "":
		return relay.Invalid("name", "is required; say who uses the key")
	case !relay.ValidRole(k.Role):
		return relay.Invalid("role", "must be admin, manage, support, publish, read or monitor")
	case k.Role.OfCluster() && k.Store != 0:
		return relay.InvalidBecause("store", "keys with the role "+string(k.Role)+" belong to no tenant; leave store out")
	case k.Role == relay.RoleAdmin:
		return nil
	case h.principal.Actor == access.ActorOpen:
		return relay.InvalidBecause("role", "the first key must have the role admin, because from then on only an admin can create keys")
	case k.Store == 0 && !k.Role.OfCluster():
		k.Store = h.tenant
	}
	return nil
}

func (h keyHandler) delete() error {
	k, now := h.opt.KeyStore.Key(h.id), h.opt.Now().Unix()
	if k == nil || k.Role == relay.RoleCustomer {
		return relay.NotFound("no such API key; GET /api/keys lists them")
	}
	lastAdmin := k.Role == relay.RoleAdmin && !k.Expired(now) && !h.opt.KeyStore.HasAdminExcept(k.ID, now)
	if lastAdmin && h.principal.Actor != access.ActorFile {
		return &relay.Error{Code: relay.CodeConflict, Message: "this is the last admin key; create another one before you revoke it"}
	}
	ctx := h.auditedIn(k.Store, h.id, changesOf(recordOf(h.newJSON(k)), record{}))
	if err := h.opt.Keys.DeleteKey(ctx, h.id); err != nil {
		return err
	}
	return h.succeed(200, map[string]string{"id": h.id})
}
