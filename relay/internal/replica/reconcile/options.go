// Package reconcile keeps a cluster as it should be: who belongs to it, where the replicas of partitions are and who
// leads them, and what time it is. Each step compares the actual with the wanted state, so it can be lost or repeated.
package reconcile

import (
	"context"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
)

// Options configure New. All are required except ResolvePeers and the durations.
type Options struct {
	metadata.Options // those of the metadata group
	// ResolvePeers returns addresses where other nodes may be found now, possibly including this node's own. If it is
	// nil, the nodes are expected at their known addresses.
	ResolvePeers func(ctx context.Context) []string
	Metadata     *metadata.Group
	Partitions   *partition.Partitions
	Disk         *partition.Disk
	// FirstPartitions is the initial number of partitions. It is used only if the cluster has no placement yet.
	FirstPartitions int
	// ReplaceDeadAfter is how long a node may be unreachable before it is removed, if other nodes can take over its
	// replicas. 0 means never.
	ReplaceDeadAfter time.Duration
	// AutoRepartitionAfter is how long after a change of the nodes a new partition set starts. 0 means never.
	AutoRepartitionAfter time.Duration
	// Fatal receives the reason why this node cannot continue.
	Fatal func(error)
}

// host is the node on which the parts of this package run.
type host struct {
	Options
	ctx context.Context // ends when the node stops
}

func (h *host) stamp() int64 { return h.Clock.Now().UnixMilli() }
