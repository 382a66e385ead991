package metadata

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/inbound"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// Group is this node's replica of the metadata group.
type Group struct {
	*Lease
	opt     Options
	ctx     context.Context // ends when this node stops
	Peers   *peer.Transport
	Members Members
	Loader  *PluginLoader
	Inbound *inbound.Endpoints
	group   *cluster.Group
	leads   atomic.Bool
	// visibleIndex is the log index up to which the in-memory copies are current.
	visibleIndex atomic.Uint64
	// backupBarrier is the last entry that makes running backups inconsistent; see noteBackupBarrier.
	backupBarrier atomic.Uint64
	jobsChanged   broadcast
	jobs          atomic.Pointer[Jobs]
	pauses        pauses
	plainText     plainText
	usedFormat    atomic.Int64 // the newest command format in use: no node that lacks it can join
	// applying is held from Apply to the end of OnApplied, and while the in-memory copies are loaded, so that they get
	// every change exactly once. It may be held while a plugin is loaded.
	applying peer.Mutex
	wg       sync.WaitGroup

	// Checkpoints has the checkpoints of this group and of the partitions on this node.
	Checkpoints cluster.Checkpoints
	comparison  atomic.Pointer[metastate.Comparison]

	tokenCommands chan struct{} // a semaphore: see maxTokenCommands
}

// New returns the metadata group of a node that stops when ctx ends.
func New(ctx context.Context, opt Options) *Group {
	opt.Self.RaftServerID = opt.Node.ServerID()
	m := &Group{
		opt:      opt,
		ctx:      ctx,
		applying: peer.NewMutex(),
		Inbound:  inbound.NewEndpoints(opt.Keyring),
	}
	m.tokenCommands = make(chan struct{}, maxTokenCommands)
	m.plainText.found = make(chan struct{}, 1)
	m.Peers = peer.New(ctx, opt.Node, opt.Self.ID, m, opt.Logger)
	m.Members.onNodesChanged, m.Members.placementChanged = m.connect, make(chan struct{}, 1)
	m.Lease, m.Loader = newLease(m), newPluginLoader(m)
	return m
}

// Start opens the replica, serves the other nodes, and renews the metadata lease until Close. If plugins is nil, plugin
// versions need no loading.
func (g *Group) Start(plugins Plugins) error {
	g.Loader.plugins = plugins
	if err := g.openReplica(); err != nil {
		return err
	}
	g.serve()
	g.wg.Go(g.renewLoop)
	return nil
}

func (g *Group) openReplica() error {
	g.applying.Lock()
	defer g.applying.Unlock()
	if err := g.loadPlainText(); err != nil {
		return err
	}
	group, err := g.opt.Node.StartGroupOf(GroupID, (*machine)(g), g.opt.Voters)
	if err != nil {
		return fmt.Errorf("start the metadata group: %w", err)
	}
	g.group = group
	if err := g.loadState(); err != nil {
		return err
	}
	group.Watch(g.onLeadershipChange)
	return nil
}

// serve starts to answer calls from other nodes.
func (g *Group) serve() {
	g.Peers.Handle(peer.MethodProposeMeta, func(ctx context.Context, _ string, request []byte) ([]byte, error) {
		return peer.JSON(g.commit(ctx, request))
	})
	g.Peers.Handle(peer.MethodLease, g.serveLease)
	g.Peers.Handle(peer.MethodMetaReadIndex, func(ctx context.Context, _ string, request []byte) ([]byte, error) {
		return peer.ServeReadIndex(ctx, g.group, request)
	})
	g.Peers.Handle(peer.MethodPrefetch, g.Loader.servePrefetch)
	g.Peers.Handle(peer.MethodInboundRequests, g.serveInboundRequests)
}

// Close waits until nothing runs any more. The context must have ended.
func (g *Group) Close() {
	g.wg.Wait()
	g.Loader.stop()
	g.Checkpoints.Close()
}

// onLeadershipChange starts or ends this node's leader term. Nodes that may hold a metadata lease from the previous
// leader are noted first, so that no change is acknowledged before they have it.
func (g *Group) onLeadershipChange(l cluster.LeadershipChange) {
	if l.Leader {
		g.holders.begin(NodesOf(g.group))
		g.holders.begin(g.Members.IDs()) // a node that has just left may hold one, too
	}
	g.leads.Store(l.Leader)
	g.renewSoon()
}

func (g *Group) stamp() int64 { return g.opt.Clock.Now().UnixMilli() }

// Raft returns the raft group.
func (g *Group) Raft() *cluster.Group { return g.group }

// View returns the committed state as this node has applied it.
func (g *Group) View() cluster.View { return g.group.View() }

// Leads reports whether this node leads the group.
func (g *Group) Leads() bool { return g.leads.Load() }

// Leader implements peer.Group.
func (g *Group) Leader() (string, bool) { return g.group.Leader() }

// IsLocal implements peer.Group: every node has a replica.
func (g *Group) IsLocal() bool { return true }

// ForgetLeader implements peer.Group.
func (g *Group) ForgetLeader() {}

// loadState fills the in-memory copies.
func (g *Group) loadState() error {
	if err := g.loadJobs(allTenants); err != nil {
		return err
	}

	view := g.group.View()
	var c registry.Snapshot
	byOrdinal := map[uint32]*relay.Webhook{}
	if err := metastate.Webhooks(view, func(w *relay.Webhook) {
		w = g.open(w)
		c.Webhooks, byOrdinal[w.Ordinal] = append(c.Webhooks, w), w
	}); err != nil {
		return fmt.Errorf("read webhooks: %w", err)
	}
	if err := metastate.Plugins(view, func(p *relay.Plugin) { c.Plugins = append(c.Plugins, p) }); err != nil {
		return fmt.Errorf("read plugins: %w", err)
	}
	if err := metastate.Chains(view, func(h *relay.Chain) {
		if w := byOrdinal[h.Webhook]; w != nil {
			c.Chains = append(c.Chains, g.openChain(w, h))
		}
	}); err != nil {
		return fmt.Errorf("read chains: %w", err)
	}
	var err error
	if c.Revision, err = metastate.Revision(view); err != nil {
		return fmt.Errorf("read revision: %w", err)
	}
	g.opt.Registry.Reset(c)
	var tenants []relay.Tenant
	var keys []*relay.Key
	keyed, err := metastate.LoadAccess(view, func(s *relay.Tenant) { tenants = append(tenants, *s) }, func(k *relay.Key) { keys = append(keys, k) })
	if err != nil {
		return fmt.Errorf("read tenants and keys: %w", err)
	}
	ended, err := metastate.EndedSessions(view)
	if err != nil {
		return fmt.Errorf("read ended sessions: %w", err)
	}
	g.opt.KeyStore.EndSessions(ended, nil)
	g.opt.KeyStore.Reset(tenants, keys, keyed)
	var types []*relay.EventType
	if err := metastate.EventTypes(view, func(t *relay.EventType) { types = append(types, t) }); err != nil {
		return fmt.Errorf("read event types: %w", err)
	}
	g.opt.Types.Reset(types)
	for i := range tenants {
		g.opt.Types.PutTenant(&tenants[i])
	}
	if err := g.loadInbound(view); err != nil {
		return err
	}
	if err := g.Members.load(view); err != nil {
		return err
	}
	paused, err := metastate.LoadPauses(view)
	if err != nil {
		return fmt.Errorf("read the pauses of deliveries: %w", err)
	}
	g.pauses.set(paused)
	comparison, err := metastate.LoadComparison(view)
	if err != nil {
		return fmt.Errorf("read the comparison of replicas: %w", err)
	}
	g.comparison.Store(comparison)
	used, err := metastate.UsedFormat(view)
	if err != nil {
		return fmt.Errorf("read the command format in use: %w", err)
	}
	g.usedFormat.Store(int64(used))
	g.lockOutOlderReleases()
	g.visibleIndex.Store(g.group.AppliedIndex())
	g.renewSoon()
	return nil
}

// Command is a command of the metadata group.
type Command interface{ Encode() ([]byte, error) }

// Propose commits a command at the group's leader, with the audit record of the context if there is one. When it
// returns, the change applies on every node. If c is nil, only the audit record is stored.
func (g *Group) Propose(ctx context.Context, c Command) (*metastate.Result, error) {
	var data []byte
	if c != nil {
		var err error
		if data, err = c.Encode(); err != nil {
			return nil, err
		}
	}
	if a := relay.AuditFromContext(ctx); a != nil {
		var err error
		if data, err = metastate.EncodeAudited(a, data); err != nil {
			return nil, err
		}
	}
	data, err := g.CheckCommand(ctx, metastate.Check, data)
	if err != nil {
		return nil, err
	}
	r, err := peer.AtLeader(ctx, g.Peers, g, func() (*metastate.Result, error) { return g.commit(ctx, data) },
		peer.MethodProposeMeta, func() []byte { return data }, peer.ReadJSON[metastate.Result])
	if err == nil && r.Err != nil {
		if metastate.IsOutdated(r.Err) {
			_ = g.CatchUp(ctx) // otherwise the caller would repeat its change on the same version
		}
		return nil, r.Err
	}
	return r, err
}

// commit commits a command on this node, which must be the leader.
func (g *Group) commit(ctx context.Context, data []byte) (*metastate.Result, error) {
	if !g.leads.Load() {
		return nil, peer.ErrNoLeader
	}
	data, err := g.CheckCommand(ctx, metastate.Check, data)
	if err != nil {
		return nil, err
	}
	result, err := peer.Wait(ctx, g.group.Propose(data))
	if err != nil {
		return nil, err
	}
	r := result.(*metastate.Result)
	if r.Urgent {
		g.group.PushCommitIndex(g.visibleIndex.Load())
	}
	if !r.AffectsRegistry() {
		return r, nil
	}
	index := g.visibleIndex.Load()
	g.group.PushCommitIndex(index)
	return r, g.waitEverywhere(ctx, index)
}

// CatchUp waits until this node has applied everything that was committed before the call.
func (g *Group) CatchUp(ctx context.Context) error {
	return g.Peers.CatchUp(ctx, g, g.group, peer.MethodMetaReadIndex, func(applied any) []byte { return fmt.Append(nil, applied) })
}

// BackupBarrier returns the last entry that makes running backups inconsistent, after running do between two entries.
func (g *Group) BackupBarrier(do func()) uint64 {
	g.applying.Lock()
	defer g.applying.Unlock()
	do()
	return g.backupBarrier.Load()
}
