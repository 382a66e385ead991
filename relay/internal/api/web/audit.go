package web

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
)

// Audited returns the context of a change, with its audit record: who changes target, and which fields. The record
// belongs to the request's tenant, or to none if the cluster is changed.
func (r *Request) Audited(target string, changes ...relay.Change) context.Context {
	tenant := r.Tenant
	if strings.HasPrefix(r.Route.Action, "cluster.") {
		tenant = 0
	}
	return r.AuditedIn(tenant, target, changes)
}

// AuditedIn is like Audited, for a change in a tenant other than the request's.
func (r *Request) AuditedIn(tenant uint32, target string, changes []relay.Change) context.Context {
	return relay.WithAudit(context.Background(), &relay.Audit{
		At:         r.Node.Now().UnixMilli(),
		Actor:      r.Principal.Actor,
		ActorName:  r.Principal.Name,
		Action:     r.Route.Action,
		Tenant:     tenant,
		Target:     target,
		TargetName: r.nameOf(tenant, target, changes),
		Address:    r.ClientAddress().String(),
		RequestID:  string(r.Response.Header.Peek("X-Request-Id")),
		Changes:    slices.DeleteFunc(slices.Clone(changes), func(c relay.Change) bool { return c.Field == "" }),
		Portal:     r.Principal.Customer != "" || r.Route.Action == "portal_link.create",
	})
}

// nameOf returns the name of the webhook or key that an audit record is about, or the customer of a portal link. If
// the object is just being created, only changes has its name.
func (r *Request) nameOf(tenant uint32, id string, changes []relay.Change) string {
	if w := r.Node.Registry.Find(tenant, id); w != nil {
		return w.Name
	}

	field := "name"
	if strings.HasPrefix(id, relay.LinkPrefix) {
		field = "customer"
	}
	for _, c := range changes {
		if c.Field == field && c.New != nil && *c.New != id {
			return *c.New
		}
		if c.Field == field && c.Old != nil && *c.Old != id {
			return *c.Old
		}
	}
	return ""
}

// RecordAudit stores the audit record of a change that is not a command of the metadata group.
func (r *Request) RecordAudit(target string, details ...relay.Change) error {
	return r.Node.Audit.RecordAudit(r.Audited(target, details...))
}

// Detail returns a parameter of an action for its audit record, which leaves it out if the value is zero. The value
// must not be a secret, event data or an ordering key, because an erasure doesn't change the audit log.
func Detail[T comparable](field string, value T) relay.Change {
	var zero T
	if value == zero {
		return relay.Change{}
	}
	return relay.Change{Field: field, New: new(fmt.Sprint(value))}
}
