package api

import (
	"context"
	"fmt"
	"strings"

	"github.com/omnisales/edgerelay/relay"
)

// auditHandler serves the audit log.
type auditHandler struct{ *request }

// audited returns the context of a change, with its audit record: who changes target, and which fields. The record
// belongs to the request's tenant, or to none if the cluster is changed.
func (r *request) audited(target string, changes ...relay.Change) context.Context {
	tenant := r.tenant
	if strings.HasPrefix(r.route.audit, "cluster.") {
		tenant = 0
	}
	return r.auditedIn(tenant, target, changes)
}

// auditedIn is like audited, for a change in a tenant other than the request's.
func (r *request) auditedIn(tenant uint32, target string, changes []relay.Change) context.Context {
	return relay.WithAudit(context.Background(), &relay.Audit{
		At: r.opt.Now().UnixMilli(), Actor: r.principal.Actor, Action: r.route.audit, Store: tenant, Target: target,
		TargetName: r.nameOf(tenant, target, changes), Address: r.clientAddress().String(),
		RequestID: string(r.Response.Header.Peek("X-Request-Id")), Changes: changes,
		Portal: r.principal.Customer != "" || r.route.audit == "portal_link.create",
	})
}

// nameOf returns the name of the webhook or key that an audit record is about. If it is just being created, only
// changes has its name.
func (r *request) nameOf(tenant uint32, id string, changes []relay.Change) string {
	if w := r.opt.Registry.Find(tenant, id); w != nil {
		return w.Name
	}
	for _, c := range changes {
		if c.Field == "name" && c.New != nil && *c.New != id {
			return *c.New
		}
		if c.Field == "name" && c.Old != nil && *c.Old != id {
			return *c.Old
		}
	}
	return ""
}

type auditJSON struct {
	ID        string         `json:"id"`
	At        any            `json:"at"`
	Actor     string         `json:"actor"`
	Action    string         `json:"action"`
	Store     string         `json:"store"`
	Target    *string        `json:"target"`
	Name      *string        `json:"target_name"`
	Changes   []relay.Change `json:"changes"`
	Address   string         `json:"address"`
	RequestID *string        `json:"request_id"`
}

// maxAuditRecords limits how many records one request reads.
const maxAuditRecords = 5000

// list lists the changes, newest first. Without a tenant in the request, it lists those of all tenants.
func (h auditHandler) list() error {
	limit, before, err := h.pageBefore()
	if err != nil {
		return err
	}
	items, next, checked := []auditJSON{}, "", 0
	err = h.opt.Keys.AuditLog(uint32(before), func(a *relay.Audit) bool {
		if len(items) == limit || checked == maxAuditRecords {
			next = h.cursorOf(before)
			return false
		}
		checked++
		before = a.Number
		if !h.tenantNamed || a.Store == h.tenant {
			items = append(items, h.newJSON(a))
		}
		return true
	})
	if err != nil {
		return err
	}
	return h.respondPage(items, next)
}

func (h auditHandler) newJSON(a *relay.Audit) auditJSON {
	return auditJSON{ID: fmt.Sprintf("aud_%d", a.Number), At: at(a.At), Actor: a.Actor, Action: a.Action, Store: h.opt.KeyStore.TenantName(a.Store),
		Target: orNull(a.Target), Name: orNull(a.TargetName), Changes: orEmpty(a.Changes), Address: a.Address, RequestID: orNull(a.RequestID)}
}
