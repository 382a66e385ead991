package api

import (
	"math"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
)

// tenantHandler serves tenants, which the API calls stores.
type tenantHandler struct{ *request }

type tenantJSON struct {
	Name      string  `json:"name"`
	CreatedAt *string `json:"created_at"` // null for the default tenant
}

func newTenantJSON(t relay.Tenant) tenantJSON {
	return tenantJSON{t.Name, timeOrNull(t.CreatedAt)}
}

func (h tenantHandler) list() error {
	p := params{request: h.request}
	text := p.text()
	if p.err != nil {
		return p.err
	}
	found := slices.DeleteFunc(h.opt.KeyStore.Tenants("", math.MaxInt), func(t relay.Tenant) bool {
		return !strings.Contains(t.Name, text)
	})
	return listSorted(h.request, found, func(t relay.Tenant) string { return t.Name }, newTenantJSON)
}

func (h tenantHandler) create() error {
	t := relay.Tenant{CreatedAt: h.opt.Now().Unix()}
	var settings relay.Settings
	if err := h.readFields(func(key string, raw []byte) error {
		if key == "built_in_event_types" {
			return readBuiltInTypes(raw, &settings)
		}
		return onlyText("name", &t.Name, 63)(key, raw)
	}); err != nil {
		return err
	}
	if settings.NoBuiltInTypes {
		t.Settings = &settings
	}
	if !relay.ValidStore(t.Name) {
		return relay.Invalid("name", "must be 1 to 63 characters of a-z, 0-9, _ and -, and start with a letter or digit")
	}
	ctx := h.audited(t.Name)
	relay.AuditFromContext(ctx).OfNewStore = true
	stored, err := h.opt.Keys.CreateTenant(ctx, t)
	if err != nil {
		return err
	}
	return h.succeed(201, newTenantJSON(*stored))
}

func (h tenantHandler) delete() error {
	t, ok := h.opt.KeyStore.TenantByName(h.id)
	switch {
	case !ok:
		return relay.NotFound("no such tenant; GET /api/stores lists them")
	case t.Ordinal == relay.DefaultTenant.Ordinal:
		return &relay.Error{Code: relay.CodeConflict, Message: "the tenant default can't be deleted, because every cluster has it"}
	}
	if err := h.opt.Keys.DeleteTenant(h.auditedIn(t.Ordinal, t.Name, nil), t.Ordinal); err != nil {
		return err
	}
	return h.succeed(200, map[string]string{"id": t.Name})
}
