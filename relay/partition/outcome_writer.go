package partition

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/queue"
	"github.com/omnisales/edgerelay/relay/state"
)

// outcomeWriter commits the outcomes and the cursor of a partition during one leader term. It batches them into log
// entries.
type outcomeWriter struct {
	p           *Partition
	term        uint64
	cursor      atomic.Uint64
	cursorMoved chan struct{} // wakes run; has capacity 1
	// sentCursor is the cursor in the last entry. Only run uses it.
	sentCursor uint64
	outcomes   chan *relay.Outcome
	flushSoon  chan struct{} // something waits for a queued outcome, or there are enough for an entry
	stop       chan struct{}
	ctx        context.Context // ends when close no longer waits for commits
	cancel     context.CancelFunc
	wg         sync.WaitGroup
}

const (
	// batchWindow is the time between two entries of outcomes. Every entry costs a sync on each replica, however small
	// it is, and publishes wait for these syncs. So busy partitions write at the same moments, on all nodes, and share
	// them. Only the cursor and the attempt log are delayed by it. Outcomes that a crash loses are delivered again. An
	// idle partition writes immediately.
	batchWindow = 20 * time.Millisecond
	// maxBatchWindow replaces batchWindow if commits are slow.
	maxBatchWindow = 8 * batchWindow
	// urgentBatchWindow replaces batchWindow if an ordering key or a retry row waits for the outcome.
	urgentBatchWindow = 4 * time.Millisecond
	entryOutcomes     = 1024
	// runsFrom is the smallest number of outcomes for which attempts share rows. With fewer, that saves little.
	runsFrom = 16
	// cursorLag is how long a new cursor may wait if there is no outcome to write. Events without a matching webhook
	// move the cursor too, and expiry depends on it.
	cursorLag = time.Second
	// recordTime is how long close waits if nothing can be committed, and how long late outcomes wait for a leader.
	recordTime = 10 * time.Second
)

func newOutcomeWriter(p *Partition, term uint64) *outcomeWriter {
	ctx, giveUp := context.WithCancel(context.Background())
	s := &outcomeWriter{
		ctx:         ctx,
		cancel:      giveUp,
		p:           p,
		term:        term,
		outcomes:    make(chan *relay.Outcome, 4*entryOutcomes),
		cursorMoved: make(chan struct{}, 1),
		flushSoon:   make(chan struct{}, 1),
		stop:        make(chan struct{}),
	}
	s.wg.Go(s.run)
	return s
}

// close stops the writer after all queued outcomes were proposed.
func (s *outcomeWriter) close() {
	defer time.AfterFunc(recordTime, s.cancel).Stop()
	close(s.stop)
	s.wg.Wait()
	s.cancel()
}

// Reader returns the partition's committed state.
func (s *outcomeWriter) Reader() state.Reader { return s.p.group.View() }

// HasLease reports whether this node leads the partition and no other node can.
func (s *outcomeWriter) HasLease() bool { return s.p.group.LeaseValid() }

// Partitions returns readers of all partitions, by index.
func (s *outcomeWriter) Partitions() []state.Reader { return s.p.shared.ReadLocal() }

// HasPredecessors reports whether there are partitions of older partition sets.
func (s *outcomeWriter) HasPredecessors() bool { return len(predecessors(s.p)) > 0 }

// Predecessors returns current readers of the partitions of older sets. A delivery that is sent again here may have to
// wait for one that was sent again there, which a lagging replica would not know.
func (s *outcomeWriter) Predecessors() ([]state.Reader, error) {
	return readLinearizable(s.p.shared.ctx, predecessors(s.p))
}

// Deleted reports whether a webhook was deleted, as far as this node knows.
func (s *outcomeWriter) Deleted(webhook uint32) bool {
	id, err := state.DeletedWebhookID(s.p.shared.meta.View(), webhook)
	if err != nil {
		s.p.shared.opt.Logger.Error("failed to look up a deleted webhook", "error", err)
	}
	return id != ""
}

// SetCursor sets the cursor for the next entry.
func (s *outcomeWriter) SetCursor(sequence uint64) {
	s.cursor.Store(sequence)
	queue.Wake(s.cursorMoved)
}

// RecordOutcome queues an outcome. It blocks while the queue is full, which slows the dispatcher down to the speed of
// the disk.
func (s *outcomeWriter) RecordOutcome(o *relay.Outcome) {
	select {
	case s.outcomes <- o:
	case <-s.stop: // the term is over, so the outcome would be dropped anyway
	}
	if o.OrderingGroup != 0 || o.HadRow || len(s.outcomes) >= entryOutcomes {
		queue.Wake(s.flushSoon)
	}
}

func (s *outcomeWriter) run() {
	var last time.Time
	var lag <-chan time.Time
	window := batchWindow
	for {
		var first *relay.Outcome
		select {
		case first = <-s.outcomes:
		case <-s.cursorMoved:
			if lag == nil && s.cursor.Load() > s.sentCursor {
				lag = time.After(cursorLag)
			}
			continue
		case <-lag:
			lag = nil
			if s.cursor.Load() > s.sentCursor {
				s.commitBatch(nil)
			}
			continue
		case <-s.stop:
			s.drain()
			return
		}
		s.waitBatchWindow(last, window)
		last = time.Now()
		s.commitBatch(first)
		window = windowAfter(time.Since(last))
	}
}

// windowAfter returns the time between two entries, given how long the last commit took. On busy nodes commits are
// slow, and fewer entries make them faster. Doubling the window keeps the moments common to all partitions.
func windowAfter(commit time.Duration) time.Duration {
	window := batchWindow
	for window < 8*commit && window < maxBatchWindow {
		window *= 2
	}
	return window
}

// waitBatchWindow waits for more outcomes after the previous entry.
func (s *outcomeWriter) waitBatchWindow(last time.Time, window time.Duration) {
	if time.Since(last) >= window {
		return
	}
	select {
	case <-cluster.AlignedTick(window):
		return
	case <-s.stop:
		return
	case <-s.flushSoon:
	}
	if len(s.outcomes) >= entryOutcomes {
		return
	}
	select {
	case <-time.After(time.Until(last.Add(urgentBatchWindow))):
	case <-s.stop:
	}
}

// drain commits the remaining outcomes, because a planned stop must lose none.
func (s *outcomeWriter) drain() {
	for {
		select {
		case o := <-s.outcomes:
			s.commitBatch(o)
		default:
			return
		}
	}
}

// commitBatch writes one entry with the given outcome, if any, and those queued behind it, and waits until it is
// committed. More outcomes are queued in the meantime.
func (s *outcomeWriter) commitBatch(first *relay.Outcome) {
	var batch []*relay.Outcome
	size := 0
	if first != nil {
		batch, size = append(batch, first), outcomeSize(first)
	}
	for len(batch) < entryOutcomes && size < entryBytes {
		select {
		case o := <-s.outcomes:
			batch, size = append(batch, o), size+outcomeSize(o)
			continue
		default:
		}
		break
	}
	inRuns := len(batch) >= runsFrom && s.mayUseRuns()
	s.p.outcomes.building.Lock()
	defer s.p.outcomes.building.Unlock()
	s.p.outcomes.erasures.strip(batch)
	s.sentCursor = s.cursor.Load()
	c := state.RecordOutcomes{
		Stamp:    s.p.shared.stamp(),
		Term:     s.term,
		Cursor:   s.sentCursor,
		Outcomes: batch,
		Notices:  s.p.noticesOf(batch),
		InRuns:   inRuns,
	}
	state.Fit(&c, s.p.shared.meta.Format)
	data := c.Encode()
	for {
		proposal := s.p.group.Propose(data)
		select {
		case <-proposal.Done():
		case <-s.ctx.Done():
			return
		}
		_, err := proposal.Wait()
		// Proposals are also rejected during a leadership transfer, which may fail.
		refused := overloaded(err) || errors.Is(err, cluster.ErrNotLeader)
		if !refused || !s.p.group.IsLeader() || s.p.group.Term() != s.term {
			return // recorded, or the term is over and its outcomes are void
		}
		time.Sleep(10 * time.Millisecond) // close waits for this, too: a lost outcome means a repeated delivery
	}
}

// mayUseRuns reports whether every node can read attempts that share a row, including nodes that join later.
func (s *outcomeWriter) mayUseRuns() bool {
	ctx, cancel := context.WithTimeout(s.ctx, maxBatchWindow)
	defer cancel()
	return s.p.shared.meta.UseFormat(ctx, state.Format7) == nil
}

func overloaded(err error) bool { return errors.Is(err, cluster.ErrOverloaded) }
