package relay

import (
	"context"
	"fmt"
	"slices"
)

// Role is what a key may do.
type Role string

// An admin key may do everything, for every tenant. A monitor key may read the metrics and the state of the cluster, and
// nothing else. The other roles belong to one tenant: manage may do everything there, send may only publish events,
// read may see everything except secrets, support may also replay and resend.
const (
	RoleAdmin   Role = "admin"
	RoleManage  Role = "manage"
	RoleSend    Role = "send"
	RoleSupport Role = "support"
	RoleRead    Role = "read"
	RoleMonitor Role = "monitor"
	// RoleCustomer is for portal links only: it may manage the webhooks of one customer of a tenant.
	RoleCustomer Role = "customer"
)

// Roles lists the roles that a key can be created with.
var Roles = []Role{RoleAdmin, RoleManage, RoleSupport, RoleSend, RoleRead, RoleMonitor}

// RoleNamed returns the role of a name in a request or a stored key. publish is another name of send.
func RoleNamed(name string) Role {
	if name == "publish" {
		return RoleSend
	}
	return Role(name)
}

// ValidRole reports whether r is a role.
func ValidRole(r Role) bool { return slices.Contains(Roles, r) }

// OfCluster reports whether keys with this role belong to the cluster instead of a tenant.
func (r Role) OfCluster() bool { return r == RoleAdmin || r == RoleMonitor }

// Allows reports whether a key with this role may do what requires the role need.
func (r Role) Allows(need Role) bool {
	switch r {
	case RoleAdmin:
		return true
	case RoleManage:
		return need != RoleAdmin && need != RoleMonitor
	case RoleSupport:
		return need == RoleRead || need == RoleSupport
	case RoleCustomer:
		return false
	}
	return need == r
}

// Key is an API key. Only the hash of the key itself is stored.
type Key struct {
	ID         string   `json:"id"` // key_ + 16 hex, or NewLinkID
	Name       string   `json:"name"`
	Role       Role     `json:"role" values:"admin,manage,publish,read,monitor:5,customer:7,support:8,send:9"`
	Tenant     uint32   `json:"store,omitempty"` // 0 with Role.OfCluster
	Prefix     string   `json:"prefix"`          // the key's first characters, to tell keys apart
	Hash       [32]byte `json:"hash"`            // SHA-256 of the key
	CreatedAt  int64    `json:"created_at"`      // unix seconds
	LastUsedAt int64    `json:"last_used_at,omitempty"`
	ExpiresAt  int64    `json:"expires_at,omitempty"`
	Customer   string   `json:"customer,omitempty" since:"7"` // only with RoleCustomer
}

// LinkPrefix is the start of the ids of portal links.
const LinkPrefix = "link_"

// NewLinkID returns the id of a portal link. Ids sort by expiry, so expired links are found without reading the others.
func NewLinkID(expiresAt int64, random [8]byte) string {
	return fmt.Sprintf("%s%010x%x", LinkPrefix, expiresAt, random)
}

// Expired reports whether the key has expired. now is in unix seconds.
func (k *Key) Expired(now int64) bool { return k.ExpiresAt != 0 && now >= k.ExpiresAt }

// Audit is a record of who changed what.
type Audit struct {
	Number    uint64 `json:"number"`           // position in the log, ascending
	At        int64  `json:"at"`               // unix ms
	Actor     string `json:"actor"`            // a key's id, "admin-key-file", or "open" if the API needs no key
	Action    string `json:"action"`           // "webhook.create"
	Tenant    uint32 `json:"store"`            // tenant of the changed object; 0: it belongs to none
	Target    string `json:"target,omitempty"` // an id or a name
	Address   string `json:"address"`          // of the client
	RequestID string `json:"request_id,omitempty"`
	// ActorName is the name that the key, person or customer had at the time.
	ActorName string `json:"actor_name,omitempty" since:"9,gateway"`
	// TargetName is the name of a webhook or key, whose Target is an id.
	TargetName string `json:"target_name,omitempty" since:"5,gateway"`
	// Changes are the fields that were changed, or the parameters of an action such as a resend, without secrets.
	Changes []Change `json:"changes,omitempty" since:"5,gateway"`
	// OfNewTenant is true if the record belongs to the tenant that its command creates.
	OfNewTenant bool `json:"of_new_store,omitempty" since:"5,gateway"`
	// Portal is true for an action of a customer, and for a new portal link. People outside can cause any number of
	// these records, so they have a limit of their own and displace no others.
	Portal bool `json:"portal,omitempty" since:"7,gateway"`
}

// Change is a changed field. Old or New is nil if the field had no value before, or has none now.
type Change struct {
	Field string  `json:"field"` // retry.max_delay_ms
	Old   *string `json:"old"`
	New   *string `json:"new"`
}

type auditKey struct{}

// WithAudit returns a context with the audit record of a request.
func WithAudit(ctx context.Context, a *Audit) context.Context {
	return context.WithValue(ctx, auditKey{}, a)
}

// AuditFromContext returns the audit record of a context, or nil.
func AuditFromContext(ctx context.Context) *Audit {
	a, _ := ctx.Value(auditKey{}).(*Audit)
	return a
}
