package sessions

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/ratelimit"
)

// anonymous is the actor of a refused sign-in that has identified nobody.
const anonymous = "anonymous"

// auditTimeout is how long a sign-in waits for its audit record.
const auditTimeout = 5 * time.Second

// audited returns a context with the audit record of an action.
func (h Handler) audited(action string, details ...relay.Change) context.Context {
	ctx := h.AuditedIn(0, "", details)
	record := relay.AuditFromContext(ctx)
	record.Action = action
	record.Actor = cmp.Or(record.Actor, anonymous)

	// Someone who may change nothing must not be able to push changes out of the audit log.
	record.Portal = !h.Principal.Role.Allows(relay.RoleSupport)
	return ctx
}

// record writes to the audit log, or else to the node's log. An admin must be able to sign in to a cluster that has no
// majority.
func (h Handler) record(action string, details ...relay.Change) {
	ctx, cancel := context.WithTimeout(h.audited(action, details...), auditTimeout)
	defer cancel()

	if err := h.Node.Audit.RecordAudit(ctx); err != nil {
		h.Logger.Warn("failed to write to the audit log", "action", action, "actor", h.Principal.Actor,
			"name", h.Principal.Name, "address", h.ClientAddress(), "error", err)
	}
}

// recordRefusal records a refused sign-in, unless there are too many.
func (h Handler) recordRefusal(reason error) {
	limit := &h.knownRefusals
	if h.Principal.Actor == "" {
		limit = &h.anonymousRefusals
	}
	skipped, ok := limit.admit(h.Node.Now())
	if !ok {
		return
	}

	why := detail("reason", reason.Error())
	details := []relay.Change{why}
	if skipped > 0 {
		details = append(details, detail("earlier_refusals_not_recorded", strconv.Itoa(skipped)))
	}

	h.Logger.Warn("refused a sign-in", "request_id", h.RequestID, "name", h.Principal.Name,
		"address", h.ClientAddress(), "reason", *why.New)
	h.record("session.refuse", details...)
}

func detail(field, value string) relay.Change {
	return web.Detail(field, fmt.Sprintf("%.500s", value))
}

// A node records refusalBurst refusals at once, and then one per refusalInterval.
const (
	refusalBurst    = 20
	refusalInterval = time.Minute
)

// refusalLimit limits the records of refused sign-ins. It is safe for concurrent use.
type refusalLimit struct {
	mu      sync.Mutex
	bucket  ratelimit.Bucket
	skipped int
}

// admit reports whether a refusal may be recorded, and how many were skipped since the last record.
func (l *refusalLimit) admit(now time.Time) (skipped int, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()

	wait := l.bucket.Take(refusalInterval, refusalBurst*refusalInterval, now)
	if wait > 0 {
		l.skipped++
		return 0, false
	}

	skipped = l.skipped
	l.skipped = 0
	return skipped, true
}
