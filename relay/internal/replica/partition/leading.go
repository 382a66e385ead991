package partition

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// Consumer works with the data of the partitions on this node. replica.Service implements it.
type Consumer interface {
	// OnApplied is called whenever a partition's state has grown. It must not block.
	OnApplied()
	// StartDispatcher starts to deliver the events of a partition while this node leads it. It must return quickly,
	// because no entry of the partition is applied in the meantime.
	StartDispatcher(src partitionstate.Leader, term uint64) partitionstate.Dispatcher
	// RunJobs processes the replay jobs of a partition that this node leads, until ctx ends.
	RunJobs(ctx context.Context, p *Partition)
}

// leading starts and stops what runs while this node leads the partition.
type leading struct {
	p    *Partition
	term atomic.Uint64 // the leader term in which this node dispatches; 0: it does not lead

	// applying is held while log entries are applied, from machine.Apply to machine.OnApplied. So a dispatcher starts
	// between two entries: the state that it reads and the entries that it gets afterwards have no gap and no overlap.
	// It guards dispatcher, writer and stopJobs.
	applying   sync.Mutex
	dispatcher partitionstate.Dispatcher
	writer     *outcomeWriter
	stopJobs   func() // stops the job worker; nil: none is running

	mu     peer.Mutex // serializes starting and stopping the dispatcher
	paused bool       // this node leads without a dispatcher, because deliveries are paused; guarded by mu
}

// onLeadershipChange starts and stops the dispatcher.
func (l *leading) onLeadershipChange(c cluster.LeadershipChange) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.stop()
	if c.Leader {
		l.startDispatcher(c.Term)
	}
}

// startDispatcher starts the dispatcher for a leader term, unless deliveries are paused.
func (l *leading) startDispatcher(term uint64) {
	l.applying.Lock()
	defer l.applying.Unlock()
	select {
	case <-l.p.stop:
		return
	default:
	}
	if l.paused = l.p.meta.Pauses().Paused(); l.paused {
		l.term.Store(term)
		return
	}
	l.p.holds.Store(nil)
	l.writer = newOutcomeWriter(l.p, term)
	l.dispatcher = l.p.opt.Consumer.StartDispatcher(l.writer, term)
	l.term.Store(term)
	ctx, cancel := context.WithCancel(l.p.ctx)
	var worker sync.WaitGroup
	worker.Go(func() { l.p.opt.Consumer.RunJobs(ctx, l.p) })
	l.stopJobs = func() { cancel(); worker.Wait() }
}

func (l *leading) stop() {
	l.term.Store(0)
	l.stopDispatcher(partitionstate.Dispatcher.Stop)
}

// stopDispatcher stops the dispatcher. The node still accepts events as the leader.
func (l *leading) stopDispatcher(end func(partitionstate.Dispatcher)) {
	l.applying.Lock()
	d, w, stopJobs := l.dispatcher, l.writer, l.stopJobs
	l.dispatcher, l.writer, l.stopJobs = nil, nil, nil
	l.applying.Unlock()
	if d != nil {
		stopJobs()
		end(d)
		w.close()
	}
}

func (l *leading) dispatcherStopped() bool {
	l.applying.Lock()
	defer l.applying.Unlock()
	return l.dispatcher == nil
}

// Dispatcher returns the dispatcher of the partition, or nil unless this node delivers its events.
func (p *Partition) Dispatcher() partitionstate.Dispatcher {
	p.leading.applying.Lock()
	defer p.leading.applying.Unlock()
	return p.leading.dispatcher
}

// resumeDispatcher starts a stopped dispatcher again if this node still leads in the given term. If it has just lost
// the leadership, onLeadershipChange is about to run. mu must be held.
func (l *leading) resumeDispatcher(term uint64) {
	if term != 0 && l.dispatcherStopped() && l.leadsIn(term) {
		l.startDispatcher(term)
	}
}

func (l *leading) leadsIn(term uint64) bool { return l.p.group.IsLeader() && l.p.group.Term() == term }

// applyPause stops the dispatcher as before a planned leader change, so that no attempt is repeated.
func (l *leading) applyPause() {
	l.mu.Lock()
	defer l.mu.Unlock()
	term, paused := l.term.Load(), l.p.meta.Pauses().Paused()
	switch {
	case term == 0 || paused == l.paused:
	case paused && !l.dispatcherStopped():
		// If the dispatcher is stopped already, a leadership transfer is in progress. startDispatcher then checks for
		// pauses.
		l.stopDispatcher(partitionstate.Dispatcher.StopForTransfer)
		l.paused = true
	case !paused && l.leadsIn(term):
		l.startDispatcher(term)
	}
}

// WithoutDispatcher stops the dispatcher while do runs. Events are accepted in the meantime.
func (p *Partition) WithoutDispatcher(do func() error) error {
	l := &p.leading
	l.mu.Lock()
	defer l.mu.Unlock()
	term := l.term.Load()
	if term == 0 || l.dispatcherStopped() && !l.paused { // another node is about to lead
		return peer.ErrNoLeader
	}
	l.stopDispatcher(partitionstate.Dispatcher.StopForTransfer)
	err := do()
	l.resumeDispatcher(term)
	return err
}

// TransferTimeout limits a planned leader change, including the wait for attempts in flight.
const TransferTimeout = 15 * time.Second

// TransferLeadership makes another node lead the partition once it has caught up: the given one, or any if to is "".
// The dispatcher is stopped first: every attempt in flight gets its outcome or a retry row recorded, so none is
// repeated. Events are accepted until raft changes the leader.
func (p *Partition) TransferLeadership(ctx context.Context, to string) error {
	ctx, cancel := context.WithTimeout(ctx, TransferTimeout)
	defer cancel()
	successor, err := p.group.FindSuccessor(ctx, to)
	if err != nil {
		return err
	}
	l := &p.leading
	l.mu.Lock()
	l.stopDispatcher(partitionstate.Dispatcher.StopForTransfer)
	l.paused = false // until the next leader is known, resuming deliveries must not start a dispatcher here
	l.mu.Unlock()
	if err = p.group.TransferLeadership(ctx, successor.Node); err == nil {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.resumeDispatcher(l.term.Load())
	return err
}
