// Package partition accepts events, and stores them and the outcomes of their deliveries in partitions. Each partition
// is a raft group on some of the nodes; this package gives access to all of them from any node.
//
// A published event takes these steps, each in the file of its name: accept, route to a partition, forward to its
// leader, admit, match webhooks, enqueue, commit.
//
// Guarantees: Publisher.Accept returns without an error only for events that are committed and applied. An outcome
// takes effect only in the leader term of its dispatcher.
package partition

import (
	"context"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/cputurn"
	"github.com/omnisales/edgerelay/relay/internal/replica/counts"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// FirstGroup is the raft group of the first partition.
const FirstGroup = metadata.GroupID + 1

// Options configure Partitions. All are required except MaxPending, Cores and Committed.
type Options struct {
	metadata.Options // those of the metadata group
	Metadata         *metadata.Group
	Disk             *Disk
	Consumer         Consumer
	Retention        func() time.Duration // may change at any time
	MaxPending       int                  // pending deliveries of a partition, over all tenants; 0: no limit
	Cores            *cputurn.Cores       // on which batches are matched; nil: no limit
	Fatal            func(error)          // stops the node
	// Committed is called after each commit of published events, with the time that it took; nil: nothing is.
	Committed func(results []partitionstate.Accepted, took time.Duration)
}

// host is the node on which the partitions run.
type host struct {
	opt   Options
	meta  *metadata.Group
	peers *peer.Transport
	ctx   context.Context // ends when this node stops
}

func (h *host) stamp() int64 { return h.opt.Clock.Now().UnixMilli() }

// Partitions has all partitions of the cluster, with or without a replica on this node.
type Partitions struct {
	host
	// all are ordered by index, without gaps. It is nil until the metadata group has caught up. Only Open and then the
	// loop that calls Sync store it.
	all         atomic.Pointer[[]*Partition]
	lost        atomic.Pointer[[]cluster.GroupID]
	searchSlots chan struct{} // limits the text searches that run at the same time
	buildingIDs peer.Mutex    // held while the ids of a replica are read for its filter
	wg          sync.WaitGroup

	deletedUnsent chan counts.DeletedUnsent // from each partition's survey

	erased atomic.Int64 // events, by all replicas on this node
	purges sync.Map     // *purgeRun in progress, by *Partition
}

// New returns the partitions of a node that stops when ctx ends. There are none before Open.
func New(ctx context.Context, opt Options) *Partitions {
	return &Partitions{
		host:        host{opt: opt, meta: opt.Metadata, peers: opt.Metadata.Peers, ctx: ctx},
		buildingIDs: peer.NewMutex(),
		searchSlots: make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/4)),

		deletedUnsent: make(chan counts.DeletedUnsent),
	}
}

// Open opens the partitions of a placement and lets their replicas on this node lead.
func (p *Partitions) Open(placed *relay.Placement) error {
	all := make([]*Partition, len(placed.Partitions))
	for i := range all {
		partition, err := p.open(placed, i)
		if err != nil {
			closeAll(all[:i])
			return err
		}
		all[i] = partition
	}
	if err := p.removeLeftovers(all[0].ID); err != nil {
		closeAll(all)
		return err
	}
	p.meta.Loader.Start()
	p.all.Store(&all)
	for _, partition := range all {
		partition.watch()
	}
	p.wg.Go(p.pollRemote)
	p.wg.Go(p.refreshLeaderHints)
	p.wg.Go(p.resumePurges)
	p.wg.Go(p.keepIDFilters)
	return nil
}

// Close stops the dispatchers and all proposals. The context must have ended.
func (p *Partitions) Close() {
	p.wg.Wait()
	p.peers.WaitLongCalls()
	closeAll(p.All())
}

// closeAll closes partitions concurrently, because each may wait for its attempts in flight.
func closeAll(all []*Partition) {
	var closing sync.WaitGroup
	for _, p := range all {
		closing.Go(p.close)
	}
	closing.Wait()
}

// SetLost sets the partitions that have lost their majority.
func (p *Partitions) SetLost(ids []cluster.GroupID) { p.lost.Store(&ids) }

// IsLost reports whether the partition has lost its majority, as of a moment ago.
func (p *Partition) IsLost() bool {
	lost := p.partitions.lost.Load()
	return lost != nil && slices.Contains(*lost, p.ID)
}

// All returns all partitions of the placement, including those that are not active yet.
func (p *Partitions) All() []*Partition {
	if all := p.all.Load(); all != nil {
		return *all
	}
	return nil
}

// Started returns the partitions of all sets that have been active, oldest first. It is empty until they are open on
// this node.
func (p *Partitions) Started() []*Partition {
	all := p.All()
	if len(all) == 0 {
		return nil
	}
	set := p.meta.Members.Placement().PartitionSet
	for all[len(all)-1].Set > set && len(all) > 1 {
		all = all[:len(all)-1]
	}
	return all
}

// InSet returns the partitions of a set, or nil if they are not open on this node yet.
func (p *Partitions) InSet(set uint32) []*Partition {
	all := p.All()
	from := slices.IndexFunc(all, func(partition *Partition) bool { return partition.Set == set })
	if from < 0 || len(all)-from < all[from].setSize {
		return nil
	}
	return all[from : from+all[from].setSize]
}

// Active returns the partitions that accept events now.
func (p *Partitions) Active() []*Partition {
	if placed := p.meta.Members.Placement(); placed != nil {
		return p.InSet(placed.PartitionSet)
	}
	return nil
}

// At returns the partition with an index, or nil if it is dropped or not open on this node.
func (p *Partitions) At(index int) *Partition {
	all := p.All()
	if len(all) == 0 || index < all[0].Index || index >= all[0].Index+len(all) {
		return nil
	}
	return all[index-all[0].Index]
}

// Complete returns all partitions, or nil while a placed partition is not open on this node yet.
func (p *Partitions) Complete() []*Partition {
	all, placed := p.All(), p.meta.Members.Placement()
	if len(all) == 0 || all[len(all)-1].Index+1 < placed.DroppedCount+len(placed.Partitions) {
		return nil
	}
	return all
}

// waitSet waits until a set is active or closed, and returns its partitions. It returns nil if that takes too long.
func (p *Partitions) waitSet(ctx context.Context, set uint32) (partitions []*Partition) {
	if p.PollUntil(ctx, func() bool {
		partitions = p.InSet(set)
		return partitions != nil && p.meta.Members.Placement().PartitionSet >= set
	}) {
		return partitions
	}
	return nil
}

// waitActive returns the partitions that accept events now, and waits for them if necessary. Right after a switch to a
// new set this node may still be opening them, especially if it has no replica of any.
func (p *Partitions) waitActive(ctx context.Context) []*Partition {
	if p.All() == nil {
		return nil
	}
	return p.waitSet(ctx, p.meta.Members.Placement().PartitionSet)
}

// PollUntil waits until done returns true, for at most peer.LeaderWait.
func (p *Partitions) PollUntil(ctx context.Context, done func() bool) bool {
	for deadline := time.Now().Add(peer.LeaderWait); p.ctx.Err() == nil; {
		if done() {
			return true
		}
		if time.Now().After(deadline) {
			return false
		}
		select {
		case <-time.After(peer.LeaderRetry):
		case <-ctx.Done():
			return false
		case <-p.ctx.Done():
		}
	}
	return false // the node is stopping and must read nothing more
}

// LatestEvent returns the time of the latest event in the replicas of this node, in unix ms.
func (p *Partitions) LatestEvent() (latest int64, err error) {
	for _, partition := range p.Started() {
		if partition.group == nil {
			continue
		}
		status, err := partitionstate.LoadStatus(partition.group.View())
		if err != nil {
			return 0, err
		}
		latest = max(latest, status.Stamp)
	}
	return latest, nil
}

// KeptSince returns the time, in unix ms, before which events are past their retention. Pauses do not count towards it.
// ok is false while nothing may be deleted by age, because the time is not known.
func (p *Partitions) KeptSince() (at int64, ok bool) {
	now, ok := p.opt.Clock.Expiry()
	return p.meta.Pauses().Back(now, p.Retention()).UnixMilli(), ok
}
