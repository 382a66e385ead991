package api

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
)

// Keys changes tenants and API keys. When a method returns, the change is effective on all nodes. The context has the
// audit record of the change. metadata.Changes implements it.
type Keys interface {
	CreateStore(ctx context.Context, s relay.Tenant) (*relay.Tenant, error)
	DeleteStore(ctx context.Context, tenant uint32) error
	PutSettings(ctx context.Context, tenant uint32, s relay.Settings) (*relay.Settings, error)
	CreateKey(ctx context.Context, k relay.Key) error
	DeleteKey(ctx context.Context, id string) error
	// RecordAudit stores only the audit record.
	RecordAudit(ctx context.Context) error
	AuditLog(before uint32, fn func(*relay.Audit) bool) error
}

type storeJSON struct {
	Name      string  `json:"name"`
	CreatedAt *string `json:"created_at"` // null for the default tenant
}

func newStoreJSON(s relay.Tenant) storeJSON {
	return storeJSON{s.Name, timeOrNull(s.CreatedAt)}
}

func timeOrNull(unix int64) *string {
	if unix == 0 {
		return nil
	}
	s := relay.FormatTime(unix)
	return &s
}

func (r *request) listStores() error {
	return listSorted(r, r.opt.Directory.Stores(), func(s relay.Tenant) string { return s.Name }, newStoreJSON)
}

func (r *request) createStore() error {
	s := relay.Tenant{CreatedAt: r.opt.Now().Unix()}
	if err := r.readFields(onlyText("name", &s.Name, 63)); err != nil {
		return err
	}
	if !relay.ValidStore(s.Name) {
		return relay.Invalid("name", "must be 1 to 63 characters of a-z, 0-9, _ and -, and start with a letter or digit")
	}
	ctx := r.audited(s.Name)
	relay.AuditFromContext(ctx).OfNewStore = true
	stored, err := r.opt.Keys.CreateStore(ctx, s)
	if err != nil {
		return err
	}
	return r.succeed(201, newStoreJSON(*stored))
}

func (r *request) deleteStore() error {
	s, ok := r.opt.Directory.TenantByName(r.id)
	switch {
	case !ok:
		return relay.NotFound("no such store; GET /api/stores lists them")
	case s.Ordinal == relay.DefaultTenant.Ordinal:
		return &relay.Error{Code: relay.CodeConflict, Message: "the store default can't be deleted, because every cluster has it"}
	}
	if err := r.opt.Keys.DeleteStore(r.auditedIn(s.Ordinal, s.Name, nil), s.Ordinal); err != nil {
		return err
	}
	return r.succeed(200, map[string]string{"id": s.Name})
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

func (r *request) newKeyJSON(k *relay.Key) keyJSON {
	return keyJSON{ID: k.ID, Name: k.Name, Role: k.Role, Store: orNull(r.opt.Directory.StoreName(k.Store)), Prefix: k.Prefix, CreatedAt: relay.FormatTime(k.CreatedAt), LastUsedAt: timeOrNull(k.LastUsedAt), ExpiresAt: timeOrNull(k.ExpiresAt)}
}

func (r *request) listKeys() error {
	newestFirst := func(k *relay.Key) string { return fmt.Sprintf("%020d %s", math.MaxInt64-k.CreatedAt, k.ID) }
	links := func(k *relay.Key) bool { return k.Role == relay.RoleCustomer }
	return listSorted(r, slices.DeleteFunc(r.opt.Directory.Keys(), links), newestFirst, r.newKeyJSON)
}

// createKey creates an API key. Only this response contains it, because only its hash is stored.
func (r *request) createKey() error {
	k := relay.Key{CreatedAt: r.opt.Now().Unix()}
	if err := r.readFields(func(key string, raw []byte) error { return r.keyField(&k, key, raw) }); err != nil {
		return err
	}
	if err := r.checkKey(&k); err != nil {
		return err
	}
	random := randomBytes(r.random(), 40)
	text := "erk_" + base64.RawURLEncoding.EncodeToString(random[:32])
	k.ID, k.Prefix, k.Hash = "key_"+hex.EncodeToString(random[32:]), text[:10], sha256.Sum256([]byte(text))
	if err := r.opt.Keys.CreateKey(r.auditedIn(k.Store, k.ID, changesOf(record{}, recordOf(r.newKeyJSON(&k)))), k); err != nil {
		return err
	}
	var warnings []relay.Warning
	if r.principal.Actor == access.ActorOpen {
		message := "every request now needs an API key"
		if r.opt.Policy.Check(netip.AddrFrom4([4]byte{127, 0, 0, 1}), nil) != nil {
			message += ", and deliveries to webhooks on this machine now fail; to allow them, start edgerelay with --allow-destinations 127.0.0.0/8"
		}
		warnings = append(warnings, relay.Warning{Code: "api_closed", Message: message})
	}
	s := r.newKeyJSON(&k)
	s.Key = text
	return r.succeed(201, s, warnings...)
}

func (r *request) keyField(k *relay.Key, key string, raw []byte) error {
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
		s, ok := r.opt.Directory.TenantByName(name)
		if !ok {
			return relay.InvalidBecause(key, fmt.Sprintf("no store %q; GET /api/stores lists the stores, POST /api/stores creates one", name))
		}
		k.Store = s.Ordinal
		return nil
	case "expires_at":
		return readExpiry(raw, r.opt.Now().Unix(), &k.ExpiresAt)
	}
	return unknownField(key)
}

// readExpiry reads the field expires_at; null keeps the default. now and to are in unix seconds.
func readExpiry(raw []byte, now int64, to *int64) error {
	if string(raw) == "null" {
		return nil
	}
	var at int64
	if err := readTimeField(raw, "expires_at", &at); err != nil {
		return err
	}
	if *to = at / 1000; *to <= now {
		return relay.Invalid("expires_at", "must be in the future")
	}
	return nil
}

// checkKey validates a key. If the key names no tenant, it gets the request's. The first key must be an admin key: it
// ends the access without a key, so nobody could create another key otherwise.
func (r *request) checkKey(k *relay.Key) error {
	switch {
	case strings.TrimSpace(k.Name) == "":
		return relay.Invalid("name", "is required; say who uses the key")
	case !relay.ValidRole(k.Role):
		return relay.Invalid("role", "must be admin, manage, publish, read or monitor")
	case k.Role.OfCluster() && k.Store != 0:
		return relay.InvalidBecause("store", "keys with the role "+string(k.Role)+" belong to no store; leave store out")
	case k.Role == relay.RoleAdmin:
		return nil
	case r.principal.Actor == access.ActorOpen:
		return relay.InvalidBecause("role", "the first key must have the role admin, because from then on only an admin can create keys")
	case k.Store == 0 && !k.Role.OfCluster():
		k.Store = r.store
	}
	return nil
}

func (r *request) deleteKey() error {
	if r.principal.Actor != access.ActorFile && r.lastAdmin(r.id) {
		return &relay.Error{Code: relay.CodeConflict, Message: "this is the last admin key; create another one before you revoke it"}
	}
	all := r.opt.Directory.Keys()
	i := slices.IndexFunc(all, func(k *relay.Key) bool { return k.ID == r.id && k.Role != relay.RoleCustomer })
	if i < 0 {
		return relay.NotFound("no such API key; GET /api/keys lists them")
	}
	if err := r.opt.Keys.DeleteKey(r.auditedIn(all[i].Store, r.id, changesOf(recordOf(r.newKeyJSON(all[i])), record{})), r.id); err != nil {
		return err
	}
	return r.succeed(200, map[string]string{"id": r.id})
}

func (r *request) lastAdmin(id string) bool {
	last := false
	for _, k := range r.opt.Directory.Keys() {
		if k.Role == relay.RoleAdmin && !k.Expired(r.opt.Now().Unix()) {
			if k.ID != id {
				return false
			}
			last = true
		}
	}
	return last
}
