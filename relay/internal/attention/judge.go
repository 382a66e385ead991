// Package attention decides what needs attention, and the state of a webhook that explains it. Judge.Review makes the
// list of concerns that the API, doctor, the metrics and the system events show.
package attention

import (
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// Judge decides from what the parts of a node know. All exported fields are required.
type Judge struct {
	Partitions Counters
	Queries    query.Cluster
	Receivers  Receivers
	Cluster    Cluster
	Refused    RefusedStore
	Flows      Flows
	Inbound    Inbound
	Registry   *registry.Registry
	KeyStore   *access.KeyStore
	Now        func() time.Time

	pacedAt sync.Map // when a webhook was last seen at its rate limit: unix ms by ordinal
}

// Cluster tells whether all deliveries are paused. reconcile.Cluster implements it.
type Cluster interface {
	Pauses() *relay.Pauses
}

// Counters has the numbers that the partitions keep in memory. partition.Events implements it.
type Counters interface {
	// DeliveryCounts counts the unfinished and the failed deliveries of some webhooks, without reading the state.
	DeliveryCounts(relay.WebhookSet) map[uint32]relay.DeliveryCounts
	// Streaks returns what has gone wrong for some webhooks since their last success. Those in also have an entry even
	// if nothing has.
	Streaks(webhooks relay.WebhookSet, also []uint32) map[uint32]concern.Streaks
}
