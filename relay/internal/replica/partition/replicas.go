package partition

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
)

// The replicas on this node follow the placement. Only one goroutine may call Sync.

// open opens a partition of the placement. It opens a local replica if this node should have one, still has one that
// was not released, or is an initial voter that has not taken part yet: the others may need its vote to remove it.
func (p *Partitions) open(placed *relay.Placement, i int) (*Partition, error) {
	placement := &placed.Partitions[i]
	partition := p.newPartition(identityAt(placed, i))
	holds, err := p.opt.Node.HasGroup(partition.ID)
	if err != nil {
		return nil, err
	}
	term, err := p.opt.Node.StoredTerm(partition.ID)
	if err != nil || cluster.GenerationOf(term) < placement.Generation { // Sync takes it through the repair
		return partition, err
	}
	if holds || slices.Contains(placement.Replicas, p.peers.Self()) || term == 0 && len(partition.founders()) > 0 {
		return partition, partition.start()
	}
	return partition, nil
}

// Sync opens the replicas that this node should have and releases the others. A replica that cannot be released yet
// does not delay the rest. fatal is an error after which the node cannot continue.
func (p *Partitions) Sync(ctx context.Context) (fatal, err error) {
	if err := p.syncList(); err != nil {
		return err, nil
	}
	for _, partition := range p.All() {
		placement := partition.Placement()
		current, fatal := p.followRepair(ctx, partition, placement)
		if fatal != nil {
			return fatal, nil
		}
		partition = p.At(partition.Index)
		switch assigned := slices.Contains(placement.Replicas, p.peers.Self()); {
		case !current:
		case assigned && partition.group == nil:
			opened := p.newPartition(partition.Identity)
			if err := opened.start(); err != nil {
				return err, nil
			}
			p.opt.Logger.Info("partition replica added", "partition", partition.ID)
			p.replace(opened)
			opened.watch()
		case !assigned && partition.group != nil && !partition.Leads():
			err = errors.Join(err, p.release(ctx, partition))
		}
	}
	return nil, err
}

// release asks the partition's leader to remove this node from the group, then deletes the local replica.
func (p *Partitions) release(ctx context.Context, partition *Partition) error {
	to, _ := partition.Leader()
	if _, err := p.peers.Call(ctx, to, peer.MethodReleaseReplica, append([]byte{byte(partition.Index)}, partition.group.ServerID()...)); err != nil {
		if errors.Is(err, peer.ErrNoLeader) {
			partition.ForgetLeader()
		}
		return err // the next round repeats it
	}
	p.stopReplica(partition)
	p.opt.Logger.Info("partition replica removed", "partition", partition.ID)
	return p.opt.Node.RemoveGroup(partition.ID)
}

// stopReplica ends all use of a local replica, and keeps its data.
func (p *Partitions) stopReplica(partition *Partition) {
	p.replace(p.newPartition(partition.Identity))
	partition.released.Store(true)
	partition.close()
	p.opt.Node.StopGroup(partition.ID)
}

// followRepair brings this node to a partition's generation, and reports whether it is there. The source of the
// generation keeps its replica. Other nodes keep theirs for a second repair: until the new generation has a leader,
// and has either all its replicas or one on this node.
func (p *Partitions) followRepair(ctx context.Context, partition *Partition, to *relay.PartitionPlacement) (bool, error) {
	if to.Generation == 0 {
		return true, nil
	}
	node := p.opt.Node
	if term, err := node.StoredTerm(partition.ID); err != nil || cluster.GenerationOf(term) >= to.Generation {
		return true, err
	}
	if partition.group != nil {
		p.stopReplica(partition)
	}
	switch to.Source {
	case "":
		return false, nil
	case node.ServerID():
		p.opt.Logger.Warn("rebuilding a partition from the replica of this node", "partition", partition.ID)
		return true, node.BeginGeneration(partition.ID, to.Generation)
	}
	holds, err := node.HasGroup(partition.ID)
	if err != nil {
		return false, err
	}
	if holds {
		spare := slices.Contains(to.Replicas, p.peers.Self()) || len(to.Replicas) >= p.meta.Members.Placement().WantedReplicas()
		if !spare || !slices.ContainsFunc(to.Replicas, func(leader string) bool {
			_, err := p.peers.Call(ctx, leader, peer.MethodReadIndex, partition.encodeRequest(0))
			return err == nil
		}) {
			return false, nil
		}
		p.opt.Logger.Warn("deleting a replica from before the repair of its partition", "partition", partition.ID)
	}
	return true, node.FollowGeneration(partition.ID, to.Generation)
}

// Repairs returns a number that changes when a repair has chosen the replica from which a partition continues.
func (p *Partitions) Repairs() (n uint32) {
	for _, partition := range p.All() {
		if placement := partition.Placement(); !placement.AwaitsSource() {
			n += placement.Generation
		}
	}
	return n
}

// syncList opens partitions that are new in the placement, and closes those that were dropped.
func (p *Partitions) syncList() error {
	placed, old := p.meta.Members.Placement(), p.All()
	dropped := 0
	for dropped < len(old) && old[dropped].Index < placed.DroppedCount {
		dropped++
	}
	all := slices.Clone(old[dropped:])
	if len(all) == len(placed.Partitions) && dropped == 0 {
		return nil
	}
	for i := len(all); i < len(placed.Partitions); i++ {
		partition, err := p.open(placed, i)
		if err != nil {
			return err
		}
		all = append(all, partition)
	}
	p.all.Store(&all)
	for _, partition := range all[len(old)-dropped:] {
		partition.watch()
	}
	for _, partition := range old[:dropped] {
		partition.released.Store(true)
		partition.close()
		p.opt.Logger.Info("empty partition removed", "partition", partition.ID)
	}
	return p.removeLeftovers(all[0].ID)
}

// replace replaces a partition in the list.
func (p *Partitions) replace(partition *Partition) {
	all := slices.Clone(p.All())
	all[partition.Index-all[0].Index] = partition
	p.all.Store(&all)
}

// removeLeftovers deletes local replicas of partitions before the first one of the placement. This node may have been
// down when they were dropped.
func (p *Partitions) removeLeftovers(first cluster.GroupID) error {
	for id := FirstGroup; id < first; id++ {
		holds, err := p.opt.Node.HasGroup(id)
		if err == nil && holds {
			err = p.opt.Node.RemoveGroup(id)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

const (
	// remotePollEvery is how often OnApplied is called because partitions on other nodes may have new entries.
	remotePollEvery = 200 * time.Millisecond
	// leaderHintEvery is how often to check who leads the partitions without a local replica.
	leaderHintEvery = time.Second
)

func (p *Partitions) pollRemote() {
	for cluster.WaitAlignedTick(p.ctx, remotePollEvery) {
		if slices.ContainsFunc(p.Started(), func(partition *Partition) bool { return !partition.IsCurrent() }) {
			p.opt.Consumer.OnApplied()
		}
	}
}

// refreshLeaderHints keeps the leader hints of remote partitions current. Other calls would do so too, but there may be
// none, and the owners of webhook quotas are found by these hints.
func (p *Partitions) refreshLeaderHints() {
	for cluster.WaitAlignedTick(p.ctx, leaderHintEvery) {
		scope := query.Scope{Wait: peer.LeaderWait}
		for _, partition := range p.Started() {
			if !partition.IsLocal() {
				scope.Partitions = append(scope.Partitions, partition.Index)
			}
		}
		if scope.Partitions != nil {
			_, _ = emptyQuery.In(p.ctx, p, struct{}{}, scope) // every answer names the leader
		}
	}
}

var emptyQuery = query.Define("empty", func(query.Source, struct{}) (struct{}, error) { return struct{}{}, nil })

// FollowPauses stops and starts the dispatchers of the partitions that this node leads when deliveries are paused or
// resumed, until the node stops.
func (p *Partitions) FollowPauses() {
	was := false
	for {
		changed := p.meta.PausesChanged()
		if paused := p.meta.Pauses().Paused(); paused != was {
			was = paused
			if paused {
				p.opt.Logger.Warn("all deliveries are paused. To start them, run edgerelay cluster resume")
			} else {
				p.opt.Logger.Info("deliveries are resumed")
			}
		}
		var applied sync.WaitGroup
		for _, partition := range p.All() {
			applied.Go(partition.leading.applyPause)
		}
		applied.Wait()
		select {
		case <-changed:
		case <-p.ctx.Done():
			return
		}
	}
}

// CatchUpGroup waits until the local replica of a partition has everything that was committed before the call. The
// cluster package calls it before another node copies the replica.
func (p *Partitions) CatchUpGroup(ctx context.Context, to string, id cluster.GroupID) error {
	if !p.meta.IsMember(to) {
		return fmt.Errorf("node %s is not a member of this cluster", to)
	}
	for _, partition := range p.All() {
		if partition.ID == id && partition.IsCurrent() {
			return partition.CatchUp(ctx)
		}
	}
	return peer.ErrNoLeader
}
