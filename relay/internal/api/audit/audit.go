// Package audit serves the audit log, and finds the fields that a change has altered.
package audit

import (
	"fmt"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
)

// Service has what the handlers need besides the request.
type Service struct {
	Log Log
}

// Log reads the audit log. metadata.Changes implements it.
type Log interface {
	AuditLog(before uint32, fn func(*relay.Audit) bool) error
}

// Handler serves the audit log.
type Handler struct {
	*web.Request
	*Service
}

// For returns the handler of a request.
func (s *Service) For(r *web.Request) Handler { return Handler{r, s} }

type auditJSON struct {
	ID        string         `json:"id"`
	At        any            `json:"at"`
	Actor     string         `json:"actor"`
	ActorName *string        `json:"actor_name"`
	Action    string         `json:"action"`
	Tenant    string         `json:"store"`
	Target    *string        `json:"target"`
	Name      *string        `json:"target_name"`
	Changes   []relay.Change `json:"changes"`
	Address   string         `json:"address"`
	RequestID *string        `json:"request_id"`
}

// maxAuditRecords limits how many records one request reads.
const maxAuditRecords = 5000

// List lists the changes, newest first. Without a tenant in the request, it lists those of all tenants.
func (h Handler) List() error {
	limit, before, err := h.PageBefore()
	if err != nil {
		return err
	}

	passes, err := h.readFilter()
	if err != nil {
		return err
	}

	items := []auditJSON{}
	next := ""
	checked := 0
	err = h.Log.AuditLog(uint32(before), func(a *relay.Audit) bool {
		if len(items) == limit || checked == maxAuditRecords {
			next = h.CursorOf(before)
			return false
		}
		checked++
		before = a.Number
		if passes(a) {
			items = append(items, h.newJSON(a))
		}
		return true
	})
	if err != nil {
		return err
	}
	return h.RespondPage(items, next)
}

// readFilter returns a function that reports whether the request asks for a record. A record before since doesn't end
// the search, because the times come from the clocks of different nodes.
func (h Handler) readFilter() (func(*relay.Audit) bool, error) {
	p := web.Params{Request: h.Request}
	actor := strings.ToLower(p.Get("actor"))
	since, until := p.TimeRange()
	if p.Err != nil {
		return nil, p.Err
	}
	if until < since {
		return nil, relay.Invalid("until", "must not be before since")
	}

	return func(a *relay.Audit) bool {
		inTenant := !h.TenantNamed || a.Tenant == h.Tenant
		inRange := since <= a.At && a.At <= until
		byActor := strings.EqualFold(a.Actor, actor) || strings.Contains(strings.ToLower(h.actorName(a)), actor)
		return inTenant && inRange && byActor
	}, nil
}

// actorName returns the name of a record's actor, or "". Older releases stored none, but the key may still exist.
func (h Handler) actorName(a *relay.Audit) string {
	if a.ActorName != "" {
		return a.ActorName
	}
	if k := h.Node.KeyStore.Key(a.Actor); k != nil {
		return k.Name
	}
	return ""
}

func (h Handler) newJSON(a *relay.Audit) auditJSON {
	return auditJSON{
		ID:        fmt.Sprintf("aud_%d", a.Number),
		At:        web.TimeOfMS(a.At),
		Actor:     a.Actor,
		ActorName: web.OrNull(h.actorName(a)),
		Action:    a.Action,
		Tenant:    h.Node.KeyStore.TenantName(a.Tenant),
		Target:    web.OrNull(a.Target),
		Name:      web.OrNull(a.TargetName),
		Changes:   web.OrEmpty(a.Changes),
		Address:   a.Address,
		RequestID: web.OrNull(a.RequestID),
	}
}
