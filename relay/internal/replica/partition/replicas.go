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
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
)

// The replicas on this node follow the placement. Only one goroutine may call Sync.

// open opens a partition of the placement. It opens a local replica if this node should have one, still has one that
// was not released, or is one of the partition's initial voters.
func (pa *Partitions) open(placed *relay.Placement, i int) (*Partition, error) {
	placement := &placed.Partitions[i]
	p := pa.newPartition(identityAt(placed, i))
	holds, err := pa.opt.Node.HasGroup(p.ID)
	if err != nil {
		return nil, err
	}
	if holds || slices.Contains(placement.Replicas, pa.peers.Self()) || slices.Contains(placement.Voters, pa.opt.Node.ServerID()) {
		return p, p.start()
	}
	return p, nil
}

// Sync opens the replicas that this node should have and releases the others. A replica that cannot be released yet
// does not delay the rest. fatal is an error after which the node cannot continue.
func (pa *Partitions) Sync(ctx context.Context) (fatal, err error) {
	if err := pa.syncList(); err != nil {
		return err, nil
	}
	for _, p := range pa.All() {
		switch assigned := slices.Contains(p.Placement().Replicas, pa.peers.Self()); {
		case assigned && p.group == nil:
			opened := pa.newPartition(p.Identity)
			if err := opened.start(); err != nil {
				return err, nil
			}
			pa.opt.Logger.Info("partition replica added", "partition", p.ID)
			pa.replace(opened)
			opened.watch()
		case !assigned && p.group != nil && !p.Leads():
			err = errors.Join(err, pa.release(ctx, p))
		}
	}
	return nil, err
}

// release asks the partition's leader to remove this node from the group, then deletes the local replica.
func (pa *Partitions) release(ctx context.Context, p *Partition) error {
	to, _ := p.Leader()
	if _, err := pa.peers.Call(ctx, to, peer.MethodReleaseReplica, append([]byte{byte(p.Index)}, p.group.ServerID()...)); err != nil {
		if errors.Is(err, peer.ErrNoLeader) {
			p.ForgetLeader()
		}
		return err // the next round repeats it
	}
	pa.replace(pa.newPartition(p.Identity))
	p.released.Store(true)
	p.close()
	pa.opt.Logger.Info("partition replica removed", "partition", p.ID)
	return pa.opt.Node.RemoveGroup(p.ID)
}

// syncList opens partitions that are new in the placement, and closes those that were dropped.
func (pa *Partitions) syncList() error {
	placed, old := pa.meta.Members.Placement(), pa.All()
	dropped := 0
	for dropped < len(old) && old[dropped].Index < placed.DroppedCount {
		dropped++
	}
	all := slices.Clone(old[dropped:])
	if len(all) == len(placed.Partitions) && dropped == 0 {
		return nil
	}
	for i := len(all); i < len(placed.Partitions); i++ {
		p, err := pa.open(placed, i)
		if err != nil {
			return err
		}
		all = append(all, p)
	}
	pa.all.Store(&all)
	for _, p := range all[len(old)-dropped:] {
		p.watch()
	}
	for _, p := range old[:dropped] {
		p.released.Store(true)
		p.close()
		pa.opt.Logger.Info("empty partition removed", "partition", p.ID)
	}
	return pa.removeLeftovers(all[0].ID)
}

// replace replaces a partition in the list.
func (pa *Partitions) replace(p *Partition) {
	all := slices.Clone(pa.All())
	all[p.Index-all[0].Index] = p
	pa.all.Store(&all)
}

// removeLeftovers deletes local replicas of partitions before the first one of the placement. This node may have been
// down when they were dropped.
func (pa *Partitions) removeLeftovers(first cluster.GroupID) error {
	for id := FirstGroup; id < first; id++ {
		if holds, err := pa.opt.Node.HasGroup(id); err != nil || !holds {
			if err != nil {
				return err
			}
			continue
		}
		if err := pa.opt.Node.RemoveGroup(id); err != nil {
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

func (pa *Partitions) pollRemote() {
	for {
		select {
		case <-cluster.AlignedTick(remotePollEvery):
		case <-pa.ctx.Done():
			return
		}
		if slices.ContainsFunc(pa.Started(), func(p *Partition) bool { return !p.IsLocal() }) {
			pa.opt.Consumer.OnApplied()
		}
	}
}

// refreshLeaderHints keeps the leader hints of remote partitions current. Other calls would do so too, but there may be
// none, and the owners of webhook quotas are found by these hints.
func (pa *Partitions) refreshLeaderHints() {
	for {
		select {
		case <-cluster.AlignedTick(leaderHintEvery):
		case <-pa.ctx.Done():
			return
		}
		var calls sync.WaitGroup
		for _, p := range pa.Started() {
			if !p.IsLocal() {
				calls.Go(func() { responds(remote{p, ""}) }) // a wrong leader clears its hint
			}
		}
		calls.Wait()
	}
}

// FollowPauses stops and starts the dispatchers of the partitions that this node leads when deliveries are paused or
// resumed, until the node stops.
func (pa *Partitions) FollowPauses() {
	was := false
	for {
		changed := pa.meta.PausesChanged()
		if paused := pa.meta.Pauses().Paused(); paused != was {
			was = paused
			if paused {
				pa.opt.Logger.Warn("all deliveries are paused. To start them, run edgerelay cluster resume")
			} else {
				pa.opt.Logger.Info("deliveries are resumed")
			}
		}
		var applied sync.WaitGroup
		for _, p := range pa.All() {
			applied.Go(p.leading.applyPause)
		}
		applied.Wait()
		select {
		case <-changed:
		case <-pa.ctx.Done():
			return
		}
	}
}

// CatchUpGroup waits until the local replica of a partition has everything that was committed before the call. The
// cluster package calls it before another node copies the replica.
func (pa *Partitions) CatchUpGroup(ctx context.Context, to string, id cluster.GroupID) error {
	if !pa.meta.IsMember(to) {
		return fmt.Errorf("node %s is not a member of this cluster", to)
	}
	for _, p := range pa.All() {
		if p.ID == id && p.IsLocal() {
			return p.CatchUp(ctx)
		}
	}
	return peer.ErrNoLeader
}
