package partition

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/omnisales/edgerelay/cluster/sleep"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/counts"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// outcomes records the outcomes of attempts that no outcomeWriter takes: tests, and attempts that ended after this node
// had transferred the partition.
type outcomes struct {
	p           *Partition
	building    peer.Mutex // held while an entry of outcomes is built and applied
	erasures    recentErasures
	late        outcomeQueue
	sending     peer.Mutex   // held while late outcomes are sent to the new leader
	correctedBy atomic.Int64 // by how many ms the partition's time was last set back
}

// recordAtLeader records outcomes at the partition's leader.
func (o *outcomes) recordAtLeader(ctx context.Context, all []*relay.Outcome) error {
	_, err := peer.AtLeader(ctx, o.p.peers, o.p, func() (struct{}, error) { return struct{}{}, o.recordLocally(ctx, all) },
		peer.MethodRecord, func() []byte { return o.p.encodeRequest(all) }, peer.NoResult)
	return err
}

func (o *outcomes) recordLocally(ctx context.Context, all []*relay.Outcome) error {
	o.building.Lock()
	defer o.building.Unlock()
	o.erasures.strip(all)
	now := o.p.stamp()
	for _, outcome := range all {
		o.correctRetryTime(outcome, now)
	}
	var reserved counts.Reservation
	defer o.p.Counts.Release(&reserved)
	events := o.p.systemEventsOf(&reserved, all)
	c := partitionstate.RecordOutcomes{Stamp: now, Term: o.p.leading.term.Load(), Outcomes: all, SystemEvents: events}
	if c.Term == 0 {
		return peer.ErrNoLeader
	}
	_, err := o.p.Propose(ctx, c.Encode())
	return err
}

// correctRetryTime corrects the retry time of an attempt that began before the partition's time was set back, because
// its dispatcher used the old time.
func (o *outcomes) correctRetryTime(outcome *relay.Outcome, now int64) {
	if by := o.correctedBy.Load(); by > 0 && outcome.NextAt > now+by {
		outcome.NextAt -= by
	}
}

// TimeCorrected notes that the partition's time was set back.
func (p *Partition) TimeCorrected(by time.Duration) { p.outcomes.correctedBy.Store(by.Milliseconds()) }

// RecordLateOutcome records an outcome at the partition's new leader, in one batch with others that arrive while a
// batch is being sent.
func (w *outcomeWriter) RecordLateOutcome(o *relay.Outcome) {
	<-w.ctx.Done() // the retry row that the outcome removes is in the log by then
	q := &w.p.outcomes
	q.late.add(o)
	q.sending.Lock()
	defer q.sending.Unlock()
	for batch := q.late.take(); len(batch) > 0; batch = q.late.take() {
		q.sendLate(batch)
	}
}

// sendLate records outcomes at the leader. During an election it keeps trying.
func (o *outcomes) sendLate(batch []*relay.Outcome) {
	ctx, cancel := context.WithTimeout(o.p.ctx, recordTime)
	defer cancel()
	for len(batch) > 0 {
		err := o.recordAtLeader(ctx, batch)
		if err == nil {
			return
		}
		if peer.CodeOf(err) == relay.CodeOutcomeUnknown {
			// Repeating an outcome that is not final would count the attempt twice.
			batch = slices.DeleteFunc(batch, func(outcome *relay.Outcome) bool { return !outcome.State.Terminal() })
		}
		if !sleep.For(ctx, peer.LeaderRetry) {
			o.p.opt.Logger.Warn("failed to record the outcomes of attempts: these deliveries will be repeated",
				"partition", o.p.ID, "attempts", len(batch), "error", err)
			return
		}
	}
}

// outcomeQueue holds late outcomes until they are sent.
type outcomeQueue struct {
	mu  sync.Mutex
	all []*relay.Outcome
}

func (q *outcomeQueue) add(o *relay.Outcome) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.all = append(q.all, o)
}

// take removes as many outcomes as fit into an entry.
func (q *outcomeQueue) take() (batch []*relay.Outcome) {
	q.mu.Lock()
	defer q.mu.Unlock()
	n := 0
	for size := 0; n < min(len(q.all), entryOutcomes) && size < entryBytes; n++ {
		size += outcomeSize(q.all[n])
		if r := q.all[n].Proof.Response; r != nil && r.Batch != nil { // between nodes, each outcome has a copy
			size += len(r.Body) + 8*len(r.Batch)
		}
	}
	batch, q.all = q.all[:n:n], q.all[n:]
	return batch
}

func outcomeSize(o *relay.Outcome) int {
	size := 64 + len(o.Details) + len(o.SupersededBy) + responseSize(o)
	if r := o.Proof.Response; r != nil && !o.LaterInBatch {
		size += len(r.Body)
	}
	for _, e := range o.SystemEvents {
		size += 128 + len(e.Data) + 4*len(e.Targets)
	}
	return size
}

func responseSize(o *relay.Outcome) int {
	if o.Response == nil {
		return 0
	}
	return len(o.Response.Data)
}
