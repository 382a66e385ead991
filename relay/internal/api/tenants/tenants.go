// Package tenants serves tenants.
package tenants

import (
	"context"
	"math"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/settings"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
)

// Service has what the handlers need besides the request.
type Service struct {
	Meta Writer
}

// Writer changes tenants. metadata.Changes implements it.
// When a method returns, the change is effective on all nodes.
type Writer interface {
	settings.Writer
	CreateTenant(ctx context.Context, s relay.Tenant) (*relay.Tenant, error)
	DeleteTenant(ctx context.Context, tenant uint32) error
}

// Handler serves tenants.
type Handler struct {
	*web.Request
	*Service
}

// For returns the handler of a request.
func (s *Service) For(r *web.Request) Handler { return Handler{r, s} }

type tenantJSON struct {
	Name      string  `json:"name"`
	CreatedAt *string `json:"created_at"` // null for the default tenant
}

func newTenantJSON(t relay.Tenant) tenantJSON {
	return tenantJSON{t.Name, web.TimeOrNull(t.CreatedAt)}
}

// List serves GET /api/tenants.
func (h Handler) List() error {
	p := web.Params{Request: h.Request}
	text := p.Text()
	if p.Err != nil {
		return p.Err
	}
	found := slices.DeleteFunc(h.Node.KeyStore.Tenants("", math.MaxInt), func(t relay.Tenant) bool {
		return !strings.Contains(t.Name, text)
	})
	return web.ListSorted(h.Request, found, func(t relay.Tenant) string { return t.Name }, newTenantJSON)
}

// Create serves POST /api/tenants.
func (h Handler) Create() error {
	t := relay.Tenant{CreatedAt: h.Node.Now().Unix()}
	var initial relay.Settings
	if err := h.ReadFields(func(key string, raw []byte) error {
		if key == "built_in_event_types" {
			return settings.ReadBuiltInTypes(raw, &initial)
		}
		return decode.OnlyText("name", &t.Name, 63)(key, raw)
	}); err != nil {
		return err
	}
	if initial.NoBuiltInTypes {
		t.Settings = &initial
	}
	if !relay.ValidTenantName(t.Name) {
		return relay.Invalid("name", "must be 1 to 63 characters of a-z, 0-9, _ and -, and start with a letter or digit")
	}
	ctx := h.Audited(t.Name)
	relay.AuditFromContext(ctx).OfNewTenant = true
	stored, err := h.Meta.CreateTenant(ctx, t)
	if err != nil {
		return err
	}
	h.SetETag(web.SettingsTag(stored.Ordinal, &initial))
	return h.Succeed(201, newTenantJSON(*stored))
}

// Delete serves DELETE /api/tenants/{id}.
func (h Handler) Delete() error {
	t, ok := h.Node.KeyStore.TenantByName(h.PathID)
	switch {
	case !ok:
		return relay.NotFound("no such tenant; GET /api/tenants lists them")
	case t.Ordinal == relay.DefaultTenant.Ordinal:
		return relay.Conflict("the tenant default can't be deleted, because every cluster has it")
	}
	if err := h.claimTag(t.Ordinal); err != nil {
		return err
	}
	if err := h.Meta.DeleteTenant(h.AuditedIn(t.Ordinal, t.Name, nil), t.Ordinal); err != nil {
		return err
	}
	return h.Succeed(200, map[string]string{"id": t.Name})
}

// claimTag checks If-Match, and gives the settings a new version. A deletion has many steps, and no other request with
// the same tag may succeed between them.
func (h Handler) claimTag(tenant uint32) error {
	if !h.IsConditional() {
		return nil
	}

	stored := h.Node.KeyStore.SettingsOf(tenant)
	if err := h.CheckIfMatch(web.SettingsTag(tenant, stored)); err != nil {
		return err
	}

	_, err := h.Meta.PutSettings(context.Background(), tenant, *stored, nil)
	return err
}
