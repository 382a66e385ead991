// Package metadata connects a node to the metadata group, the raft group of webhooks, event types, plugins, API keys,
// nodes and the placement. It commits changes at the group's leader, keeps the in-memory copies current, and holds the
// metadata lease.
//
// Guarantee: when a change is acknowledged, it applies on every node that accepts events. See DESIGN.md.
package metadata

import (
	"log/slog"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/replica/clock"
	"github.com/omnisales/edgerelay/relay/internal/share"
	"github.com/omnisales/edgerelay/relay/registry"
)

// GroupID identifies the metadata group. The groups of partitions have higher numbers.
const GroupID cluster.GroupID = 0

// Options configure a Group. All are required.
type Options struct {
	Node *cluster.Node
	Self relay.Node // this node, as the other nodes see it
	// Voters are the initial raft voters of all groups (see cluster.Node.ServerID), the same on every founder of the
	// cluster. It is nil if the groups exist already and will add this node.
	Voters   []string
	Founders map[string]string  // addresses of the founders, by node
	Registry *registry.Registry // receives the webhooks and plugins
	Keyring  *access.Keyring    // encrypts secrets
	KeyStore KeyStore
	Types    Types
	Refusals *share.Refusals // of this node; nil: they are not reported
	Logger   *slog.Logger
	Clock    *clock.Clock
}

// KeyStore is the in-memory copy of the tenants and API keys. access.KeyStore implements it.
type KeyStore interface {
	Reset(tenants []relay.Tenant, keys []*relay.Key, keyed bool)
	PutTenant(s relay.Tenant)
	PutKey(k *relay.Key)
	DeleteKey(id string)
	EndSessions(ended, expired []string)
	// TenantName returns the name of a tenant, for the log.
	TenantName(ordinal uint32) string
	// NameFreeUpTo is for metastate.FSM.
	NameFreeUpTo(name string) uint32
	// KeysOf returns the API keys and portal links of a tenant.
	KeysOf(tenant uint32) []*relay.Key
	// PendingLastUsed returns the keys whose last use is much later than the time recorded in the state.
	PendingLastUsed() map[string]int64
}

// Types is the in-memory copy of the event types that tenants define. catalogue.Types implements it.
type Types interface {
	Put(t *relay.EventType)
	PutTenant(t *relay.Tenant)
	Delete(tenant uint32, name string)
	Reset(all []*relay.EventType)
	References(tenant uint32) map[string][]string
	ReferencesOf(tenant uint32, name string) (fields []string, fingerprint uint32)
}
