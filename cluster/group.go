package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/omnisales/edgerelay/cluster/internal/tables"
	"github.com/omnisales/edgerelay/cluster/mux"
)

// Errors of a proposal.
var (
	// ErrOverloaded means that nothing was proposed, because too many proposals are pending.
	ErrOverloaded = errors.New("too many proposals are pending")
	// ErrNotLeader means that nothing was proposed, because this node does not lead the group.
	ErrNotLeader = errors.New("this node does not lead the group")
	// ErrOutcomeUnknown means that the proposal may or may not be committed.
	ErrOutcomeUnknown = errors.New("it is not known whether the proposal was committed")
)

// LeadershipChange is passed to the functions registered with Watch.
type LeadershipChange struct {
	Leader bool
	Term   uint64
}

// Group is this node's replica of a raft group.
type Group struct {
	id          GroupID
	generation  uint32
	node        *Node
	machine     StateMachine
	raft        *raft.Raft
	logs        *logStore
	snapshots   *snapshotStore
	applied     atomic.Uint64
	pending     atomic.Int64 // bytes
	broken      error        // set and read by raft's apply goroutine
	transport   *transport
	lease       leaderLease
	removedEnd  logEnd      // where the log ended when the replica was last removed, or its generation began
	rejoining   atomic.Bool // the log ends before removedEnd: see allowElection
	waiters     applyWaiters
	kept        keptLog
	incoming    atomic.Pointer[snapshotProgress] // nil unless another node is sending a snapshot
	pushedIndex atomic.Uint64                    // replicas were notified of commits up to here
	ctx         context.Context
	cancel      context.CancelFunc

	// snapshotting is held during a truncation, because raft's TrailingLogs and kept.truncation are set just before it.
	// It is a channel because the holder waits for the disk: tests run in virtual time, which stops while a goroutine
	// waits for a sync.Mutex.
	snapshotting chan struct{}

	gate proposalGate

	startedAlone  bool                     // as the only voter
	caughtUpAfter atomic.Value             // string: equals Node.lostIn unless the replica is in doubt
	promises      atomic.Pointer[promises] // see bound

	notify   chan bool
	stop     chan struct{}
	stopping sync.Once
	wg       sync.WaitGroup

	leaderReady atomic.Bool // leadership.Leader, readable without waiting for the watchers
	mu          sync.Mutex
	leadership  LeadershipChange
	watchers    []func(LeadershipChange)
}

// StartGroup opens a group, or bootstraps it with this node as its only voter. The state machine continues from the
// state on disk; later entries are applied as raft finds them committed.
func (n *Node) StartGroup(id GroupID, m StateMachine) (*Group, error) {
	return n.StartGroupOf(id, m, []string{n.ServerID()})
}

// StartGroupOf opens a group, or bootstraps it with the given servers as voters. Each of them must bootstrap it with
// the same list. If voters is empty, a group that is new on this node waits until its leader adds this node.
func (n *Node) StartGroupOf(id GroupID, m StateMachine, voters []string) (*Group, error) {
	if n.Group(id) != nil {
		return nil, fmt.Errorf("group %d runs already", id)
	}
	g := &Group{id: id, node: n, machine: m, notify: make(chan bool, 16), stop: make(chan struct{}), snapshotting: make(chan struct{}, 1), gate: proposalGate{empty: make(chan struct{})}}
	g.kept.reported = map[string]uint64{}
	g.ctx, g.cancel = context.WithCancel(n.ctx)
	if err := n.continueAfterState(id, voters); err != nil {
		return nil, fmt.Errorf("open group %d: %w", id, err)
	}

	caughtUpAfter, _, err := tables.Get(n.log, tables.GroupKey(id, 'd'))
	if err != nil {
		return nil, err
	}
	g.caughtUpAfter.Store(string(caughtUpAfter))

	if g.snapshots, err = openSnapshots(g); err != nil {
		return nil, fmt.Errorf("open snapshots of group %d: %w", id, err)
	}
	if err := g.reload(); err != nil {
		return nil, err
	}
	if at := g.snapshots.applied(); g.applied.Load() < at {
		return nil, fmt.Errorf("%w: group %d: the state stands at entry %d, but its log was cut at %d",
			ErrDamaged, id, g.applied.Load(), at)
	}
	g.logs, err = openLogStore(&logStore{
		group: id, db: n.log, fatal: n.opt.Fatal, onWrite: n.flusher.addBytes, progress: n.progress,
		committed:    func() uint64 { return g.raft.CommitIndex() },
		flushedIndex: g.snapshots.index, lastUnneeded: g.lastUnneeded, base: g.snapshots.base,
	})
	if err != nil {
		return nil, fmt.Errorf("open log of group %d: %w", id, err)
	}
	if g.logs.diverges() { // a crash interrupted the installation of a snapshot
		if err := g.logs.DeleteRange(g.logs.bounds()); err != nil {
			return nil, err
		}
	}
	if err := g.logs.checkComplete(); err != nil {
		return nil, err
	}
	if err := g.startRaft(voters); err != nil {
		return nil, fmt.Errorf("start raft of group %d: %w", id, err)
	}
	g.wg.Go(g.watchLeadership)
	n.mu.Lock()
	n.groups = append(n.groups, g)
	n.mu.Unlock()
	return g, nil
}

// Group returns this node's running replica of a group, or nil.
func (n *Node) Group(id GroupID) *Group {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, g := range n.groups {
		if g.id == id {
			return g
		}
	}
	return nil
}

// reload reads the applied index from the state. After a snapshot was installed, it also notifies the state machine.
func (g *Group) reload() error {
	if err := g.node.bulk.Seal(g.node.state, g.id); err != nil {
		return err
	}

	a, err := readApplied(g.View())
	if err != nil {
		return err
	}
	if err := g.node.recordState(g.id, a); err != nil {
		return err
	}
	g.applied.Store(a.index)
	g.waiters.wake(a.index)
	if g.raft == nil {
		return nil
	}
	return g.machine.OnRestored()
}

func (g *Group) startRaft(voters []string) error {
	c := g.raftConfig()
	g.transport = &transport{
		group: g.id, server: c.LocalID, mesh: g.node.mesh, heartbeat: c.HeartbeatTimeout, ctx: g.ctx, consume: make(chan raft.RPC, consumeQueue),
		answering: &g.node.serving, spares: newSpares(g.isMajority), hooks: g.hooks(),
	}
	var err error
	if g.removedEnd, err = g.node.removedEnd(g.id); err != nil {
		return err
	}
	term, err := g.node.StoredTerm(g.id)
	if err != nil {
		return err
	}
	// While a replica receives the log of earlier generations, it may see itself as a voter of their configurations.
	g.generation = GenerationOf(term)
	if begin := (logEnd{term: firstTerm(g.generation)}); g.removedEnd.before(begin) {
		g.removedEnd = begin
	}
	end, err := g.node.logEnd(g.id)
	if err != nil {
		return err
	}
	// If the log has lost entries that the state contains, this replica would skip its own new entries as a leader.
	if applied := g.node.progress.newest(g.id); g.applied.Load() > max(end.index, g.snapshots.applied()) {
		if state := (logEnd{applied.Term, applied.Last}); g.removedEnd.before(state) {
			g.removedEnd = state
		}
	}
	if end.before(g.removedEnd) {
		g.rejoining.Store(true)
		c.HeartbeatTimeout, c.ElectionTimeout = noTimeout, noTimeout
	}
	existing, err := raft.HasExistingState(g.logs, g.logs, g.snapshots)
	if err != nil {
		return err
	}
	if !existing && len(voters) > 0 {
		var servers raft.Configuration
		for _, v := range voters {
			servers.Servers = append(servers.Servers, raft.Server{Suffrage: raft.Voter, ID: raft.ServerID(v), Address: raft.ServerAddress(v)})
		}
		if err := raft.BootstrapCluster(c, g.logs, g.logs, g.snapshots, g.transport, servers); err != nil {
			return err
		}
	}
	g.lease.begin(g.node.opt.HeartbeatTimeout)
	r, err := raft.NewRaft(c, (*fsm)(g), g.logs, g.logs, g.snapshots, g.transport)
	if err != nil {
		return err
	}
	g.lease.mu.Lock() // onAck may already be running on raft's goroutines
	g.raft = r
	g.lease.mu.Unlock()
	g.onConfiguration(g.raft.GetConfiguration().Configuration())
	g.startedAlone = g.lease.soleVoter.Load()
	if g.startedAlone {
		g.transport.startElection() // no other voter can answer, so there is no reason to wait for a timeout
	}
	return nil
}

// noTimeout is a timeout that never expires in practice.
const noTimeout = 1000 * time.Hour

// allowElection lets a replica that was removed and added again start elections, once it has applied everything that it
// had before its removal.
//
// Such a replica starts with an empty log and receives the group's log from the beginning. For a while it sees an old
// configuration in which it was a voter. The members of that time could elect it although it lacks entries that were
// acknowledged since.
func (g *Group) allowElection(applied logEnd) {
	if !g.rejoining.Load() || applied.before(g.removedEnd) {
		return
	}
	g.rejoining.Store(false)
	g.wg.Go(func() { // in a goroutine, because raft must go on applying entries while it takes the new configuration
		g.snapshotting <- struct{}{}
		defer func() { <-g.snapshotting }()
		c := g.raft.ReloadableConfig()
		c.HeartbeatTimeout, c.ElectionTimeout = g.node.opt.HeartbeatTimeout, g.node.opt.HeartbeatTimeout
		if err := g.raft.ReloadConfig(c); err != nil {
			g.node.opt.Fatal(fmt.Errorf("let group %d stand for election again: %w", g.id, err))
		}
	})
}

func (g *Group) raftConfig() *raft.Config {
	c := raft.DefaultConfig()
	c.LocalID = raft.ServerID(g.node.identity.server)
	c.Logger = raftLogger(g.node.opt.Logger, g.id)
	c.NotifyCh = g.notify
	c.NoLegacyTelemetry = true
	c.NoSnapshotRestoreOnStart = true // the state is on disk already: DESIGN.md
	c.BatchApplyCh = true
	c.MaxAppendEntries = maxAppendEntries
	c.SnapshotThreshold = 1 << 62 // the flusher takes the snapshots
	c.SnapshotInterval = 24 * time.Hour
	c.TrailingLogs = 0
	c.CommitTimeout = 200 * time.Millisecond
	c.HeartbeatTimeout, c.ElectionTimeout = g.node.opt.HeartbeatTimeout, g.node.opt.HeartbeatTimeout
	// With a shorter timeout, overloaded nodes keep losing the leadership, and their work in flight is done twice.
	c.LeaderLeaseTimeout = c.HeartbeatTimeout // LeaseValid has a shorter limit of its own
	c.ShutdownOnRemove = false                // the application calls RemoveGroup
	return c
}

// shutdown stops raft and the goroutine that watches the leadership.
func (g *Group) shutdown() {
	g.stopping.Do(func() {
		g.drain()
		g.cancel() // raft's shutdown waits for its outgoing messages
		if err := g.raft.Shutdown().Error(); err != nil {
			g.node.opt.Logger.Error("failed to shut down raft", "group", g.id, "error", err)
		}
		close(g.stop)
		g.wg.Wait()
		g.logs.close()
	})
}

// MaxEntry is the maximum size of an entry in bytes. An entry must fit in a frame: otherwise no other replica would
// ever receive it, or anything after it.
const MaxEntry = mux.MaxBody - 4096

// Propose submits an entry to the group. It does not wait for the disk.
func (g *Group) Propose(data []byte) *Proposal {
	if len(data) > MaxEntry {
		return &Proposal{err: fmt.Errorf("an entry of %d bytes is larger than %d", len(data), MaxEntry)}
	}
	size := int64(len(data)) + 256
	if g.pending.Add(size) > g.node.opt.MaxPendingBytes {
		g.pending.Add(-size)
		return &Proposal{err: ErrOverloaded}
	}
	if !g.gate.enter() {
		g.pending.Add(-size)
		return &Proposal{err: ErrNotLeader}
	}
	defer g.gate.leave()

	entry := raft.Log{Data: data}
	if !g.lease.soleVoter.Load() { // a single node sends nothing, and its log needs no owners
		entry.Extensions = g.compressEntry(data)
	}
	return &Proposal{group: g, size: size, future: g.raft.ApplyLog(entry, time.Second)}
}

// Proposal is a submitted entry whose outcome may not be known yet.
type Proposal struct {
	group  *Group
	size   int64
	future raft.ApplyFuture
	once   sync.Once
	result any
	err    error
}

// Wait returns the result of StateMachine.Apply for the entry. It must be called for every proposal, from any
// goroutine.
func (p *Proposal) Wait() (any, error) {
	p.once.Do(func() {
		if p.future == nil {
			return
		}
		p.err = fromRaftError(p.future.Error())
		p.group.pending.Add(-p.size)
		if p.err != nil {
			return
		}
		p.result = p.future.Response()
		if _, broken := p.result.(error); broken || p.result == nil {
			p.result, p.err = nil, ErrOutcomeUnknown
		}
	})
	return p.result, p.err
}

// Done returns a channel that is closed when Wait would not block.
func (p *Proposal) Done() <-chan struct{} {
	done := make(chan struct{})
	go func() { // ends with the proposal, at the latest when the group stops
		_, _ = p.Wait()
		close(done)
	}()
	return done
}

func fromRaftError(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, raft.ErrEnqueueTimeout):
		return ErrOverloaded
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrLeadershipTransferInProgress):
		return ErrNotLeader
	}
	return ErrOutcomeUnknown
}

// View returns a view of the group's committed state. Each read sees the newest state.
func (g *Group) View() View { return View{g.id, g.node.state} }

// AppliedIndex returns the index of the last entry that the state contains.
func (g *Group) AppliedIndex() uint64 { return g.applied.Load() }

// Term returns raft's current term.
func (g *Group) Term() uint64 { return g.raft.CurrentTerm() }

// IsLeader reports whether this node leads the group, as far as it knows.
func (g *Group) IsLeader() bool { return g.raft.State() == raft.Leader }

// DiskUsage estimates how many bytes the keys lower <= key < upper take on disk.
func (g *Group) DiskUsage(lower, upper []byte) (uint64, error) {
	v := g.View()
	return g.node.state.EstimateDiskUsage(v.key(nil, lower), v.key(nil, upper))
}

// Watch calls fn whenever the leadership changes, and immediately if this node leads. A new leader is reported only
// after everything that was committed before its term is applied here. Calls never overlap.
func (g *Group) Watch(fn func(LeadershipChange)) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.watchers = append(g.watchers, fn)
	if g.leadership.Leader {
		fn(g.leadership)
	}
}

func (g *Group) watchLeadership() {
	for {
		select {
		case isLeader := <-g.notify:
			g.finishLeadershipChange(isLeader)
		case <-g.stop:
			g.notifyWatchers(LeadershipChange{})
			return
		}
	}
}

func (g *Group) finishLeadershipChange(isLeader bool) {
	term := g.raft.CurrentTerm()
	if !isLeader {
		g.notifyWatchers(LeadershipChange{Term: term})
		return
	}
	err := g.barrier()
	for errors.Is(err, raft.ErrLeadershipTransferInProgress) { // the transfer may fail, and raft would not report that
		select {
		case <-time.After(g.node.opt.HeartbeatTimeout / 10):
		case <-g.stop:
			return
		}
		err = g.barrier()
	}
	// If the leadership has changed since, raft sends another notification.
	if err != nil || g.raft.CurrentTerm() != term {
		return
	}
	g.notifyWatchers(LeadershipChange{Leader: true, Term: term})
}

// barrier waits until everything that was proposed before is applied.
func (g *Group) barrier() error {
	if !g.gate.enter() {
		return ErrNotLeader
	}
	defer g.gate.leave()
	return g.raft.Barrier(0).Error()
}

func (g *Group) notifyWatchers(l LeadershipChange) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.leadership == l || !g.leadership.Leader && !l.Leader {
		return
	}
	g.leadership = l
	g.leaderReady.Store(l.Leader)
	for _, fn := range g.watchers {
		fn(l)
	}
}
