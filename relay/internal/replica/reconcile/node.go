package reconcile

import (
	"context"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/cluster/sleep"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
)

// Node has the parts of this package on one node.
type Node struct {
	*host
	Status     *Status
	Cluster    *Cluster
	Leaders    *Leaders
	clocks     *Clocks
	reconciler *Reconciler
	wg         sync.WaitGroup
}

// New returns the parts of a node that stops when ctx ends.
func New(ctx context.Context, opt Options) *Node {
	opt.Self.RaftServerID = opt.Node.ServerID()
	h := &host{opt, ctx}
	status := &Status{host: h}
	clocks := &Clocks{h, status, make(chan struct{}, 1)}
	operations := &Cluster{status}
	return &Node{
		host:    h,
		Status:  status,
		Cluster: operations,
		Leaders: &Leaders{h, status, clocks},
		clocks:  clocks,
		reconciler: &Reconciler{
			Cluster:          operations,
			departedAt:       map[string]time.Time{},
			unreachableSince: map[string]time.Time{},
			readIndexes:      map[cluster.GroupID]uint64{},
		},
	}
}

// Start serves the other nodes and opens the partitions in the background, which takes a majority of the nodes.
func (n *Node) Start() {
	peers := n.Metadata.Peers
	peers.Handle(peer.MethodStatus, func(context.Context, string, []byte) ([]byte, error) { return peer.JSON(n.Status.status(), nil) })
	peers.Handle(peer.MethodConfirmClock, n.clocks.serveConfirm)
	peers.Handle(peer.MethodRemoved, n.reconciler.serveRemoved)
	n.Partitions.Handle(peer.MethodReleaseReplica, n.serveReleaseReplica)
	n.Node.Handle(peer.MethodIsMember, func(ctx context.Context, from string, server []byte) ([]byte, error) {
		// The caller may not be a member, so peers.Handle would reject it.
		return peer.JSON(n.reconciler.isMember(ctx, from, string(server)))
	})
	n.wg.Go(n.reconciler.rediscoverPeers)
	n.wg.Go(n.run)
}

// Close waits until nothing runs any more. The context must have ended.
func (n *Node) Close() { n.wg.Wait() }

// run waits until the metadata log has been replayed, then opens the partitions and keeps them as planned. Until then
// the registry may be outdated: events would miss new webhooks, or go to deleted ones.
func (n *Node) run() {
	select {
	case <-n.Metadata.CaughtUp():
	case <-n.ctx.Done():
		return
	}
	n.retry("compare the clocks", n.clocks.compare)
	n.wg.Go(n.followUpgrade)
	n.retry("raise the format of old members", n.raiseOldMembers)

	var placed *relay.Placement
	n.retry("register this node and read the placement", func(ctx context.Context) (err error) {
		if err = n.Metadata.RegisterSelf(ctx); err == nil {
			placed, err = n.reconciler.ensurePlacement(ctx)
		}
		return err
	})
	n.retry("activate the command format", n.Metadata.ActivateFormat)
	if n.ctx.Err() != nil {
		return
	}
	if err := n.Partitions.Open(placed); err != nil {
		n.Fatal(err)
		return
	}
	n.wg.Go(n.clocks.watch)
	n.wg.Go(n.clocks.correctTimes)
	n.wg.Go(n.Leaders.balance)
	n.wg.Go(n.Status.watchLeaders)
	n.wg.Go(n.Status.watchFitness)
	n.wg.Go(n.reconciler.run)
}

// retry calls do until it succeeds or the node stops.
func (n *Node) retry(what string, do func(context.Context) error) {
	for wait := peer.LeaderRetry; ; wait = min(2*wait, metadata.LeaseDuration/5) {
		ctx, cancel := context.WithTimeout(n.ctx, metadata.LeaseDuration)
		err := do(ctx)
		cancel()
		if err == nil {
			return
		}
		n.Logger.Debug("retrying: failed to "+what, "error", err)
		if !sleep.For(n.ctx, wait) {
			return
		}
	}
}
