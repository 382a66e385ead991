package partition

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/counts"
	"github.com/omnisales/edgerelay/relay/internal/replica/metadata"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/resend"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// Identity identifies a partition and never changes.
type Identity struct {
	ID       cluster.GroupID
	Index    int    // over all partitions that ever existed, from 0
	Set      uint32 // the partition set that it belongs to
	setIndex int    // position in the set; see relay.Partition
	setSize  int    // number of partitions in the set
}

func identityAt(placed *relay.Placement, i int) Identity {
	placement := &placed.Partitions[i]
	s := Identity{ID: cluster.GroupID(placement.Group), Index: placed.DroppedCount + i, Set: placement.Epoch}
	for j := range placed.Partitions {
		if placed.Partitions[j].Epoch == s.Set {
			if s.setSize++; j < i {
				s.setIndex++
			}
		}
	}
	return s
}

// Partition is this node's view of a partition. With a local replica it batches publishes and outcomes into log
// entries, and feeds the dispatcher while this node leads. Without one it only forwards to other nodes.
type Partition struct {
	Identity
	*host
	partitions *Partitions
	group      *cluster.Group // nil: no local replica
	closed     atomic.Bool    // the local replica has applied the command that closes it: it accepts no new events
	released   atomic.Bool    // the local replica was released, and its state is being deleted
	leaderHint atomic.Uint32  // position of the probable leader in Placement().Replicas; used without a local replica

	fsm         partitionstate.FSM
	sharedCalls *sharedCalls  // forwards events to the leader
	queue       *publishQueue // admitted events until they are committed; nil: no local replica
	triedTotals bool          // only proposeEvents uses it
	resultChans sync.Pool     // of chan publishResult, empty

	appliedSequence atomic.Uint64 // of an event that the local state has applied, usually the last one
	proposals       atomic.Int32  // entries of publishes that wait for their result

	leading  leading
	outcomes outcomes
	lag      lag

	Counts *counts.Counts // empty without a local replica; leading.applying guards Applied, Reset and Close

	holds        atomic.Pointer[map[uint64]*resend.Hold] // by job; see SetHold
	admitting    atomic.Pointer[atomic.Int64]            // see AwaitAdmissions
	wantedCursor atomic.Uint64                           // see WantCursor
	closedIDs    atomic.Pointer[closedIDs]               // see currentIDs

	stopping sync.Once
	stop     chan struct{}
	wg       sync.WaitGroup
}

// newPartition returns a partition without a local replica.
func (p *Partitions) newPartition(id Identity) *Partition {
	partition := &Partition{Identity: id, host: &p.host, partitions: p, stop: make(chan struct{})}
	partition.admitting.Store(new(atomic.Int64))
	partition.Counts = counts.New(counts.Options{
		Registry:    p.opt.Registry,
		Now:         p.opt.Clock.Now,
		Refusals:    p.opt.Refusals,
		MaxPending:  p.opt.MaxPending,
		LimitByDisk: p.opt.Disk.pendingLimit,
		Fatal:       p.opt.Fatal,
	})
	partition.sharedCalls = newSharedCalls(partition.callLeader)
	partition.leading = leading{p: partition, mu: peer.NewMutex()}
	partition.outcomes = outcomes{p: partition, building: peer.NewMutex(), sending: peer.NewMutex()}
	return partition
}

// start opens the local replica. It can lead only after watch.
func (p *Partition) start() error {
	p.queue = newPublishQueue(p.opt.Clock.Now)
	p.leading.applying.Lock()
	group, err := p.opt.Node.StartGroupOf(p.ID, (*machine)(p), p.founders())
	p.group = group
	if err == nil {
		err = p.load()
	}
	p.leading.applying.Unlock()
	if err != nil {
		return fmt.Errorf("start partition %d: %w", p.ID, err)
	}

	publishes := &committer{queue: p.queue, propose: p.proposeEvents, roundTrip: group.RoundTrip, stop: p.stop}
	p.wg.Go(publishes.run)
	p.wg.Go(p.survey)

	ctx, cancel := context.WithCancel(p.ctx)
	p.wg.Go(func() { p.watchLag(ctx) })
	p.wg.Go(func() {
		<-p.stop
		cancel()
	})
	return nil
}

// watch lets the local replica lead, if there is one. The partitions of older partition sets must be in the list by
// then, because the dispatcher has to keep the order with their pending deliveries.
func (p *Partition) watch() {
	if p.group != nil {
		p.group.Watch(p.leading.onLeadershipChange)
	}
}

// founders returns the initial voters of the group, in case it is created now. An existing group has its own members,
// one of which adds this node.
func (p *Partition) founders() []string {
	if p.Set == 0 {
		return p.opt.Voters
	}
	if voters := p.Placement().Voters; slices.Contains(voters, p.opt.Node.ServerID()) {
		return voters
	}
	return nil
}

// load initializes the fields that are kept in memory from the state.
func (p *Partition) load() error {
	closed, err := partitionstate.LoadClosed(p.group.View())
	if err != nil {
		return err
	}
	p.closed.Store(closed != nil)
	p.appliedSequence.Store(0)
	return p.Counts.Reset(p.ctx, p.group)
}

func (p *Partition) close() {
	p.stopping.Do(func() {
		close(p.stop)
		p.leading.stop()
		p.wg.Wait()

		p.leading.applying.Lock()
		defer p.leading.applying.Unlock()
		p.Counts.Close()
	})
}

// Raft returns the local replica, or nil if there is none.
func (p *Partition) Raft() *cluster.Group { return p.group }

// HasReplica reports whether a local replica runs that may serve. One from before a repair must not, from the moment
// when this node knows of the repair: the other lost replicas may have returned too, and elected it.
func (p *Partition) HasReplica() bool {
	return p.group != nil && p.group.Generation() >= p.Placement().Generation
}

// Leads reports whether this node leads the partition.
func (p *Partition) Leads() bool { return p.leading.term.Load() != 0 && p.HasReplica() }

// IsClosed reports whether the partition is known to accept no new events.
func (p *Partition) IsClosed() bool { return p.closed.Load() }

// inClosedSet reports whether a newer set is active. The local replica may not be closed yet.
func (p *Partition) inClosedSet() bool {
	placed := p.meta.Members.Placement()
	return placed != nil && p.Set < placed.PartitionSet
}

// Load returns the number of pending deliveries, and how many events and outcomes there were recently.
func (p *Partition) Load() (pending int, recent uint64) {
	return p.Counts.Pending(), p.Counts.RecentActivity()
}

// isDropped reports whether the partition was removed from the placement, because it had no data left.
func (p *Partition) isDropped() bool { return p.Index < p.meta.Members.Placement().DroppedCount }

// Placement returns the partition's current row of the placement. It is empty if the partition was dropped.
func (p *Partition) Placement() *relay.PartitionPlacement {
	now := p.meta.Members.Placement()
	if p.Index < now.DroppedCount {
		return &relay.PartitionPlacement{}
	}
	return &now.Partitions[p.Index-now.DroppedCount]
}

// IsLocal reports whether the local replica can be read: it leads, or it votes and stays on this node. It may still be
// behind: see IsCurrent.
func (p *Partition) IsLocal() bool {
	return p.Leads() || p.HasReplica() && slices.Contains(p.Placement().Replicas, p.peers.Self()) && metadata.Votes(p.group)
}

// Leader returns the node that leads the partition. Without a local replica it is a guess: the last known or the
// preferred leader.
func (p *Partition) Leader() (node string, ok bool) {
	if p.IsLocal() {
		return p.group.Leader()
	}
	replicas := p.Placement().Replicas
	if len(replicas) == 0 {
		return "", false // the partition was dropped
	}
	return replicas[int(p.leaderHint.Load())%len(replicas)], true
}

// otherReplicas returns the other nodes with a replica, the probable leader first.
func (p *Partition) otherReplicas() (nodes []string) {
	replicas := p.Placement().Replicas
	first := int(p.leaderHint.Load())
	for i := range replicas {
		if node := replicas[(first+i)%len(replicas)]; node != p.peers.Self() {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// ForgetLeader makes Leader guess another node.
func (p *Partition) ForgetLeader() { p.leaderHint.Add(1) }

// CatchUp waits until the local replica has applied everything that was committed before the call. This also applies to
// the leader, because other replicas may apply an entry first.
func (p *Partition) CatchUp(ctx context.Context) error {
	return p.peers.CatchUp(ctx, p, p.group, peer.MethodReadIndex, p.encodeRequest)
}

// Export opens a copy of the local replica.
func (p *Partition) Export() (*cluster.Export, error) {
	e, err := p.group.Export()
	if err == nil && p.released.Load() { // the copy may have been deleted before it was opened
		return nil, errors.Join(e.Close(), peer.ErrNoLeader)
	}
	return e, err
}

// Propose commits a single command on this node, which must lead, and returns its result.
func (p *Partition) Propose(ctx context.Context, data []byte) (*partitionstate.Result, error) {
	if !p.HasReplica() { // this node should have a replica, but has not opened it yet
		return nil, peer.ErrNoLeader
	}
	data, err := p.meta.CheckCommand(ctx, partitionstate.Check, data)
	if err != nil {
		return nil, err
	}
	result, err := peer.Wait(ctx, p.group.Propose(data))
	if err != nil {
		return nil, err
	}
	return result.(*partitionstate.Result), nil
}

// ProposeAtLeader commits a command at the partition's leader and returns how many deliveries it sent again.
func (p *Partition) ProposeAtLeader(ctx context.Context, command []byte) (int, error) {
	command, err := p.meta.CheckCommand(ctx, partitionstate.Check, command)
	if err != nil {
		return 0, err
	}
	return peer.AtLeader(ctx, p.peers, p, func() (int, error) { return p.proposeHere(ctx, command) },
		peer.MethodProposeReplay, func() []byte { return append([]byte{byte(p.Index)}, command...) }, readJSON[int])
}

func readJSON[T any](b []byte) (v T, err error) {
	err = json.Unmarshal(b, &v)
	return v, err
}

// proposeHere is ProposeAtLeader at the leader.
func (p *Partition) proposeHere(ctx context.Context, command []byte) (int, error) {
	if webhook, n := partitionstate.SendsAgain(command); n > 0 && p.Leads() {
		var reserved counts.Reservation
		defer p.Counts.Release(&reserved)
		if err := p.Counts.ReserveAgain(&reserved, webhook, n); err != nil {
			return 0, err
		}
	}
	result, err := p.Propose(ctx, command)
	if err != nil {
		return 0, err
	}
	return len(result.Resent), nil
}

// encodeRequest returns a request about this partition: its index, then v as JSON.
func (p *Partition) encodeRequest(v any) []byte {
	b, err := json.Marshal(v)
	if err != nil {
		panic(err) // cannot happen with our own types
	}
	return append([]byte{byte(p.Index)}, b...)
}

// machine applies the partition's entries. It implements cluster.StateMachine.
type machine Partition

// Apply applies committed entries to the state. Unless it fails, it returns with leading.applying locked. The cluster
// package then writes the batch and calls OnApplied, which unlocks it.
func (m *machine) Apply(b *cluster.Batch, entries []cluster.Entry) ([]any, error) {
	var ids [][]byte
	for _, e := range entries {
		ids = partitionstate.AppendIDKeys(ids, e.Data)
	}
	if err := b.Prefetch(ids); err != nil {
		return nil, fmt.Errorf("look up event ids in partition %d: %w", m.ID, err)
	}

	m.leading.applying.Lock()
	results := make([]any, len(entries))
	for i, e := range entries {
		r, err := m.fsm.Apply(b, e.Term, e.Data)
		if err == nil && r.Checkpoint != 0 {
			err = m.meta.Checkpoints.Add(b, e.Index, r.Checkpoint)
		}
		if err != nil {
			m.leading.applying.Unlock()
			return nil, fmt.Errorf("apply entry %d of partition %d: %w", e.Index, m.ID, err)
		}
		results[i] = r
	}
	return results, nil
}

// OnApplied passes the effects of entries on, after they were written. It unlocks leading.applying, which Apply locked.
func (m *machine) OnApplied(_ []cluster.Entry, results []any) {
	defer m.leading.applying.Unlock()
	for _, result := range results {
		r := result.(*partitionstate.Result)
		for _, e := range r.ErasedEvents {
			m.outcomes.erasures.add(e.Sequence, m.opt.Clock.Now())
			if m.partitions.erased.Add(1)%erasedEventsPerFlush == 0 {
				m.opt.Node.StartFlush()
			}
		}
		if r.Closed {
			m.closed.Store(true)
		}
		m.appliedSequence.Store(r.Sequence)
	}
	m.opt.Consumer.OnApplied()
	for _, r := range results {
		m.Counts.Applied(r.(*partitionstate.Result))
	}
	if dispatcher := m.leading.dispatcher; dispatcher != nil {
		for _, result := range results {
			r := result.(*partitionstate.Result)
			if err := r.OpenPacks(); err != nil {
				m.opt.Fatal(fmt.Errorf("deliver events of partition %d: %w", m.ID, err))
				return
			}
			dispatcher.Applied(r)
		}
	}
}

// OnRestored reloads what is kept in memory after the state was replaced.
func (m *machine) OnRestored() error {
	m.leading.applying.Lock()
	defer m.leading.applying.Unlock()
	m.fsm.Reset()
	m.opt.Consumer.OnApplied() // the restored state has more data, and the next entry may be long in coming
	return (*Partition)(m).load()
}
