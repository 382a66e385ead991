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
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/replica/clock"
	"github.com/omnisales/edgerelay/relay/internal/share"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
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
	KeyStore *access.KeyStore
	Types    *catalogue.Types
	Refusals *share.Refusals // of this node; nil: they are not reported
	Logger   *slog.Logger
	Clock    *clock.Clock
}
