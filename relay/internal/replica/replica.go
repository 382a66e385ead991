// Package replica assembles a node's replicas of the metadata group and of the partitions, and everything that keeps
// them in order. DESIGN.md explains how several nodes form one gateway.
package replica

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/cputurn"
	"github.com/omnisales/edgerelay/relay/internal/replica/clock"
	"github.com/omnisales/edgerelay/relay/internal/replica/compare"
	"github.com/omnisales/edgerelay/relay/internal/replica/flows"
	"github.com/omnisales/edgerelay/relay/internal/replica/jobs"
	"github.com/omnisales/edgerelay/relay/internal/replica/keyrotation"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/replica/outages"
	"github.com/omnisales/edgerelay/relay/internal/replica/partition"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/replica/reconcile"
	"github.com/omnisales/edgerelay/relay/internal/replica/retention"
	"github.com/omnisales/edgerelay/relay/internal/share"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// Options configure a Service. All are required except ResolvePeers, Committed and the limits.
type Options struct {
	Node *cluster.Node
	Self relay.Node // this node, as the other nodes see it
	// Voters are the initial raft voters of the groups (see cluster.Node.ServerID), the same on every founder of the
	// cluster. It is nil if the groups exist already and will add this node.
	Voters   []string
	Founders map[string]string // addresses of the founders, by node
	// ResolvePeers returns addresses where other nodes may be found now, possibly including this node's own. If it is
	// nil, the nodes are expected at their known addresses.
	ResolvePeers func(ctx context.Context) []string
	// Partitions is the initial number of partitions. It is used only if the cluster has no placement yet.
	Partitions int
	Registry   *registry.Registry // receives the webhooks and plugins of the metadata group
	Keyring    *access.Keyring    // encrypts secrets
	// SaveKeys writes the content of secret.key to disk and syncs it.
	SaveKeys func(content []byte) error
	KeyFile  keyrotation.KeyFile
	KeyStore *access.KeyStore
	Types    *catalogue.Types
	// Fatal receives the reason why this node cannot continue. It may be called once.
	Fatal          func(error)
	Retention      func() time.Duration // may change at any time
	RetentionBytes func() int64         // nil: no limit
	MaxPending     int                  // pending deliveries of a partition, over all tenants; 0: no limit
	Cores          *cputurn.Cores       // on which batches are matched; nil: no limit
	Refusals       *share.Refusals      // of this node; nil: they are not reported
	// Committed is called after each commit of published events, with the time that it took; nil: nothing is.
	Committed func(results []partitionstate.Accepted, took time.Duration)
	// ReplaceDeadAfter is how long a node may be unreachable before it is removed, if other nodes can take over its
	// replicas. 0 means never.
	ReplaceDeadAfter time.Duration
	// AutoRepartitionAfter is how long after a change of the nodes a new partition set starts. 0 means never.
	AutoRepartitionAfter time.Duration
	FreeDisk             func() (free, total uint64, err error)
	PublicURL            string // address of the admin UI, or ""
	Logger               *slog.Logger
	Clock                *clock.Clock
}

// Consumers use the replicated data of a node.
type Consumers struct {
	Deliveries Deliveries
	Quotas     Quotas
	Plugins    metadata.Plugins // nil: plugin versions need no loading
	// Obstacles returns what keeps the events of webhooks from arriving on this node; nil: nothing does.
	Obstacles func(relay.WebhookSet) map[uint32][]relay.Obstacle
	OnApplied func() // called whenever a partition's state has grown; must not block
	// PluginCrashes answers Service.CrashesElsewhere of other nodes; nil: no plugin runs.
	PluginCrashes func(webhook uint32) []relay.PluginCrashes
	// GroupBacklogs returns the groups of a webhook that wait on this node; nil: none do.
	GroupBacklogs func(webhook uint32) []relay.GroupBacklog
}

// Deliveries delivers the events of the partitions that this node leads. deliver.Engine implements it.
type Deliveries interface {
	// StartDispatcher must return quickly, because no entry of the partition is applied in the meantime.
	StartDispatcher(src partitionstate.Leader, term uint64) partitionstate.Dispatcher
}

// Quotas has the limits of webhooks and the health of their receivers. quota.Manager implements it.
type Quotas interface {
	// Health returns the health of a webhook's receiver as this node sees it. Unhealthy returns it for those webhooks
	// whose deliveries fail.
	Health(webhook uint32) relay.DeliveryHealth
	Unhealthy(relay.WebhookSet) map[uint32]relay.DeliveryHealth
	// HandleRequest responds to a request of another node.
	HandleRequest(from string, request []byte) ([]byte, error)
}

// Service has the parts of a node that work with replicated data.
type Service struct {
	Metadata    *metadata.Group
	Changes     *metadata.Changes
	Partitions  *partition.Partitions
	Publisher   *partition.Publisher
	Events      *partition.Events
	Jobs        *jobs.Jobs
	Cluster     *reconcile.Cluster
	Leaders     *reconcile.Leaders
	Health      *Health
	Quotas      *QuotaPeers
	KeyRotation *keyrotation.Rotator
	Outages     *outages.Reporter
	Flows       *flows.Watcher
	Retention   *retention.Keeper
	Comparer    *compare.Comparer

	opt       Options
	disk      *partition.Disk
	consumers Consumers
	nodes     *reconcile.Node
	keyGuard  *keyrotation.Guard
	ctx       context.Context // ends with Close
	cancel    context.CancelFunc
	wg        sync.WaitGroup

	backingUp         atomic.Bool // a full backup is in progress
	backingUpMetadata atomic.Bool // a backup without events is in progress
}

// New connects the parts. Nothing runs before Start.
func New(opt Options) *Service {
	s := &Service{opt: opt, disk: partition.NewDisk(opt.FreeDisk, opt.Logger)}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	common := metadata.Options{
		Node:     opt.Node,
		Self:     opt.Self,
		Voters:   opt.Voters,
		Founders: opt.Founders,
		Registry: opt.Registry,
		Keyring:  opt.Keyring,
		KeyStore: opt.KeyStore,
		Types:    opt.Types,
		Logger:   opt.Logger,
		Refusals: opt.Refusals,
		Clock:    opt.Clock,
	}
	s.Metadata = metadata.New(s.ctx, common)
	s.Partitions = partition.New(s.ctx, partition.Options{
		Options:    common,
		Metadata:   s.Metadata,
		Disk:       s.disk,
		Consumer:   s,
		Retention:  opt.Retention,
		MaxPending: opt.MaxPending,
		Cores:      opt.Cores,
		Fatal:      opt.Fatal,
		Committed:  opt.Committed,
	})
	s.Changes = metadata.NewChanges(s.Metadata, s.Partitions.LatestEvent, s.disk.CheckFull)
	s.Publisher = partition.NewPublisher(s.Partitions)
	s.Events = partition.NewEvents(s.Partitions)
	s.Jobs = jobs.New(s.ctx, s.Metadata, s.Partitions, s.Events, opt.Registry, opt.Clock, opt.Logger)
	s.Health = newHealth(s.Metadata.Peers)
	s.Outages = outages.New(outages.Options{
		Options:   common,
		Metadata:  s.Metadata,
		Events:    s.Events,
		Publisher: s.Publisher,
		Unhealthy: s.Health.Unhealthy,
		PublicURL: opt.PublicURL,
	})
	s.Flows = flows.New(flows.Options{Options: common, Metadata: s.Metadata, Partitions: s.Partitions})
	s.Quotas = &QuotaPeers{s.ctx, s.Metadata.Peers, s.Partitions, s.Metadata}
	s.nodes = reconcile.New(s.ctx, reconcile.Options{
		Options:              common,
		ResolvePeers:         opt.ResolvePeers,
		Metadata:             s.Metadata,
		Partitions:           s.Partitions,
		Disk:                 s.disk,
		FirstPartitions:      opt.Partitions,
		ReplaceDeadAfter:     opt.ReplaceDeadAfter,
		AutoRepartitionAfter: opt.AutoRepartitionAfter,
		Fatal:                opt.Fatal,
	})
	s.Cluster, s.Leaders = s.nodes.Cluster, s.nodes.Leaders
	s.KeyRotation = keyrotation.New(s.ctx, keyrotation.Options{
		Options:  common,
		Metadata: s.Metadata,
		Changes:  s.Changes,
		Save:     opt.SaveKeys,
	})
	s.keyGuard = keyrotation.NewGuard(s.KeyRotation, opt.KeyFile, opt.Fatal)
	s.Cluster.WatchProblems(s.keyGuard.Problems)
	s.Retention = retention.New(s.ctx, retention.Options{
		Options:        common,
		Metadata:       s.Metadata,
		Changes:        s.Changes,
		Partitions:     s.Partitions,
		Events:         s.Events,
		Disk:           s.disk,
		RetentionBytes: opt.RetentionBytes,
	})
	s.Cluster.WatchProblems(s.Retention.Problems)
	s.Comparer = compare.New(s.ctx, compare.Options{Options: common, Metadata: s.Metadata, Partitions: s.Partitions})
	s.Cluster.WatchProblems(s.Comparer.Problems)
	return s
}

// Start opens the metadata group. The partitions are opened in the background once the group has caught up, which takes
// a majority of the nodes.
func (s *Service) Start(c Consumers) error {
	s.consumers = c
	if err := s.Metadata.Start(c.Plugins); err != nil {
		s.cancel()
		return err
	}
	s.Partitions.Serve()
	s.Publisher.Serve()
	s.Comparer.Serve()
	s.Health.serve(s.Metadata.Peers, c)
	s.servePluginCrashes(c)
	s.serveGroupBacklogs()
	s.Quotas.serve(c.Quotas)
	s.KeyRotation.Serve()
	s.Outages.Refused.Serve()
	s.opt.Node.Handle(peer.MethodCanReplace, func(ctx context.Context, from string, _ []byte) ([]byte, error) {
		return nil, s.Cluster.CanReplace(ctx, from)
	})
	s.nodes.Start()
	s.wg.Go(s.Partitions.FollowPauses)
	s.wg.Go(s.Comparer.Run)
	s.wg.Go(func() { s.disk.Watch(s.ctx) })
	s.wg.Go(s.Retention.Run)
	s.wg.Go(s.KeyRotation.Migrate)
	s.wg.Go(s.keyGuard.Watch)
	s.wg.Go(func() { s.Outages.Run(s.ctx) })
	s.wg.Go(func() { s.Flows.Run(s.ctx) })
	return nil
}

// Close stops the dispatchers and all proposals. The caller closes the cluster.Node afterwards.
func (s *Service) Close() {
	s.cancel()
	s.wg.Wait()
	s.KeyRotation.Close()
	s.nodes.Close()
	s.Metadata.Close()
	s.Partitions.Close()
}

// StartDispatcher implements partition.Consumer.
func (s *Service) StartDispatcher(src partitionstate.Leader, term uint64) partitionstate.Dispatcher {
	return s.consumers.Deliveries.StartDispatcher(src, term)
}

// OnApplied implements partition.Consumer.
func (s *Service) OnApplied() { s.consumers.OnApplied() }

// RunJobs implements partition.Consumer.
func (s *Service) RunJobs(ctx context.Context, p *partition.Partition) { s.Jobs.Run(ctx, p) }
