package partition

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/omnisales/edgerelay/cluster"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/queue"
	"github.com/omnisales/edgerelay/relay/internal/replica/counts"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/metastate"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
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
	heldBytes  atomic.Int64 // the sum of Outcome.BodyBytes since the last entry
	// responseBytes limits the response events in outcomes, because receivers may be faster than the disk.
	responseBytes *semaphore.Weighted

	positions chan *partitionstate.Positions
	flushSoon chan struct{} // something waits for a queued outcome, or there are enough for an entry
	stop      chan struct{}
	ctx       context.Context // ends when close no longer waits for commits
	cancel    context.CancelFunc
	wg        sync.WaitGroup
	lastJob   atomic.Pointer[jobRate] // the last result of JobRate, which is called for each delivery of a job

	predecessorsClosedAt atomic.Int64 // when the last one was closed, unix ms; 0: not known yet
}

const (
	// batchWindow is the time between two entries of outcomes. Every entry costs a sync on each replica, however small
	// it is, and publishes wait for these syncs. So busy partitions write at the same moments, on all nodes, and share
	// them. An idle partition doesn't wait for the window.
	//
	// Outcomes that a crash loses are delivered again, so the manual states this time and entryOutcomes.
	batchWindow = 200 * time.Millisecond
	// urgentBatchWindow replaces batchWindow if an ordering key, a retry or a response event waits for the outcome,
	// or if the events of the queued outcomes have maxHeldBytes. They stay in memory until the commit.
	urgentBatchWindow = 4 * time.Millisecond
	maxHeldBytes      = 8 << 20
	maxResponseBytes  = 32 << 20
	entryOutcomes     = 1024
	// restOfRequest is how long an entry waits for the other outcomes of a request with several events. If they were
	// committed separately, the next events of their ordering keys would be sent in ever smaller batches.
	restOfRequest = time.Millisecond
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
		positions:   make(chan *partitionstate.Positions, 1),
		cursorMoved: make(chan struct{}, 1),
		flushSoon:   make(chan struct{}, 1),
		stop:        make(chan struct{}),

		responseBytes: semaphore.NewWeighted(maxResponseBytes),
	}
	s.wg.Go(s.run)
	return s
}

// close stops the writer after all queued outcomes were proposed.
func (w *outcomeWriter) close() {
	defer time.AfterFunc(recordTime, w.cancel).Stop()
	close(w.stop)
	w.wg.Wait()
	w.cancel()
}

// Reader returns the partition's committed state.
func (w *outcomeWriter) Reader() state.Reader { return w.p.group.View() }

// HasLease reports whether this node leads the partition in the writer's term, and no other node can. An attempt may
// outlast its term, and another node may have led in between.
func (w *outcomeWriter) HasLease() bool { return w.p.group.LeaseValid() && w.p.group.Term() == w.term }

// DiskIsFull implements partitionstate.Leader.
func (w *outcomeWriter) DiskIsFull() bool { return w.p.opt.Disk.IsFull() }

// HasPredecessors reports whether there are partitions of older partition sets.
func (w *outcomeWriter) HasPredecessors() bool { return len(predecessors(w.p)) > 0 }

// Deleted reports whether a webhook was deleted, as far as this node knows.
func (w *outcomeWriter) Deleted(webhook uint32) bool {
	id, err := metastate.DeletedWebhookID(w.p.meta.View(), webhook)
	if err != nil {
		w.p.opt.Logger.Error("failed to look up a deleted webhook", "error", err)
	}
	return id != ""
}

type jobRate struct {
	job       uint64
	perSecond int
}

// JobRate implements partitionstate.Leader.
func (w *outcomeWriter) JobRate(tenant, webhook uint32, job uint64) int {
	if last := w.lastJob.Load(); last != nil && last.job == job {
		return last.perSecond
	}

	rate := &jobRate{job: job}
	j, err := metastate.LoadJob(w.p.meta.View(), webhook, job)
	if j == nil && err == nil {
		j, err = metastate.LoadJob(w.p.meta.View(), relay.TenantScope(tenant), job)
	}
	if err != nil {
		w.p.opt.Logger.Error("failed to look up a replay job", "error", err)
	} else if j != nil {
		rate.perSecond = j.PerSecond
	}

	w.lastJob.Store(rate)
	return rate.perSecond
}

// SetCursor sets the cursor for the next entry.
func (w *outcomeWriter) SetCursor(sequence uint64) {
	w.cursor.Store(sequence)
	queue.Wake(w.cursorMoved)
}

// RecordOutcome queues an outcome. It blocks while the queue is full, which slows the dispatcher down to the speed of
// the disk.
func (w *outcomeWriter) RecordOutcome(o *relay.Outcome) {
	if o.Response != nil && w.responseBytes.Acquire(w.ctx, int64(responseSize(o))) != nil {
		return // the term is over
	}

	// These are read first, because the writer may change the outcome.
	isAwaited := o.OrderingGroup != 0 || o.HadRow || o.State == relay.Retrying || o.Response != nil
	held := w.heldBytes.Add(int64(o.BodyBytes))

	select {
	case w.outcomes <- o:
	case <-w.stop: // the term is over, so the outcome would be dropped anyway
	}

	if isAwaited || held >= maxHeldBytes || len(w.outcomes) >= entryOutcomes {
		queue.Wake(w.flushSoon)
	}
}

func (w *outcomeWriter) run() {
	var last time.Time
	var lag <-chan time.Time
	wasFull := false // the last entry has left outcomes behind, which may be urgent
	for {
		var first *relay.Outcome
		select {
		case first = <-w.outcomes:
		case <-w.cursorMoved:
			if lag == nil && w.cursor.Load() > w.sentCursor {
				lag = time.After(cursorLag)
			}
			continue
		case p := <-w.positions:
			w.proposePositions(p)
			continue
		case <-lag:
			lag = nil
			if w.cursor.Load() > w.sentCursor {
				w.commitBatch(nil)
			}
			continue
		case <-w.stop:
			w.drain()
			return
		}

		if !wasFull {
			w.waitBatchWindow(last)
		}
		last = time.Now()
		wasFull = w.commitBatch(first)
	}
}

// waitBatchWindow waits for more outcomes after the previous entry.
func (w *outcomeWriter) waitBatchWindow(last time.Time) {
	if time.Since(last) >= batchWindow {
		return
	}
	select {
	case <-cluster.AlignedTick(batchWindow):
		return
	case <-w.stop:
		return
	case <-w.flushSoon:
	}
	if len(w.outcomes) >= entryOutcomes {
		return
	}
	select {
	case <-time.After(time.Until(last.Add(urgentBatchWindow))):
	case <-w.stop:
	}
}

// drain commits the remaining outcomes, because a planned stop must lose none.
func (w *outcomeWriter) drain() {
	for {
		select {
		case o := <-w.outcomes:
			w.commitBatch(o)
		default:
			return
		}
	}
}

// fillEntry returns the given outcome, if any, and as many of the queued ones as fit into an entry.
func (w *outcomeWriter) fillEntry(first *relay.Outcome) (entry []*relay.Outcome, full bool) {
	w.heldBytes.Store(0)

	size := 0
	if first != nil {
		entry = append(entry, first)
		size = outcomeSize(first)
	}

	waited := false
	for len(entry) < entryOutcomes && size < entryBytes {
		select {
		case o := <-w.outcomes:
			entry = append(entry, o)
			size += outcomeSize(o)
		default:
			if waited || !endsWithinRequest(entry) {
				return entry, false
			}
			time.Sleep(restOfRequest)
			waited = true
		}
	}
	return entry, true
}

// endsWithinRequest reports whether an entry lacks outcomes of the request that its last outcome belongs to.
func endsWithinRequest(entry []*relay.Outcome) bool {
	if len(entry) == 0 {
		return false
	}
	request := entry[len(entry)-1].Batch
	if !request.Shared() {
		return false
	}

	missing := request.Size
	for _, o := range entry {
		if o.Batch == request {
			missing--
		}
	}
	return missing > 0
}

// commitBatch writes one entry with the given outcome, if any, and those queued behind it, and waits until it is
// committed. More outcomes are queued in the meantime. It reports whether the entry was full.
func (w *outcomeWriter) commitBatch(first *relay.Outcome) bool {
	batch, full := w.fillEntry(first)
	for _, o := range batch {
		if o.Response != nil {
			w.responseBytes.Release(int64(responseSize(o)))
		}
	}

	w.p.outcomes.building.Lock()
	defer w.p.outcomes.building.Unlock()
	w.p.outcomes.erasures.strip(batch)
	w.sentCursor = w.cursor.Load()
	var reserved counts.Reservation
	defer w.p.Counts.Release(&reserved)
	c := partitionstate.RecordOutcomes{
		Stamp:        w.p.stamp(),
		Term:         w.term,
		Cursor:       w.sentCursor,
		Outcomes:     batch,
		SystemEvents: w.p.systemEventsOf(&reserved, batch),
		InRuns:       len(batch) >= runsFrom,
		DropCauses:   true,
	}
	w.p.meta.OmitInactive(&c)
	data := c.Encode()
	for {
		proposal := w.p.group.Propose(data)
		select {
		case <-proposal.Done():
		case <-w.ctx.Done():
			return full
		}
		_, err := proposal.Wait()
		// Proposals are also rejected during a leadership transfer, which may fail.
		refused := errors.Is(err, cluster.ErrOverloaded) || errors.Is(err, cluster.ErrNotLeader)
		if !refused || !w.p.group.IsLeader() || w.p.group.Term() != w.term {
			return full // recorded, or the term is over and its outcomes are void
		}
		time.Sleep(10 * time.Millisecond) // close waits for this, too: a lost outcome means a repeated delivery
	}
}
