package cluster

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// pipeline sends append requests without waiting for the answers to earlier ones.
type pipeline struct {
	t          *transport
	to         raft.ServerID
	ctx        context.Context
	cancel     context.CancelFunc
	inFlight   chan *appendFuture
	done       chan raft.AppendFuture
	wg         sync.WaitGroup
	unanswered atomic.Int64 // requests without an answer

	// What the last request contained. Only raft's sending goroutine uses these fields.
	sentIndex, sentCommit uint64
	sentAt                time.Time
	sentBacklog           bool
	sentReady             chan struct{} // closed when it is answered

	usualAnswer atomic.Int64 // a moving average of durations; only deliverInOrder writes it
}

const (
	// pipelineDepth is how many requests to one server may be outstanding.
	pipelineDepth = 32
	// repeatInterval is after how long an unchanged commit index is sent again, because a server that has restarted
	// does not remember it.
	repeatInterval = time.Second
	// answerSlack is how much longer than twice the usual time an answer may take before the spares are recalled.
	answerSlack = 2 * time.Millisecond
)

// AppendEntriesPipeline implements raft.Transport.
func (t *transport) AppendEntriesPipeline(id raft.ServerID, _ raft.ServerAddress) (raft.AppendPipeline, error) {
	p := &pipeline{t: t, to: id, inFlight: make(chan *appendFuture, pipelineDepth), done: make(chan raft.AppendFuture)}
	p.ctx, p.cancel = context.WithCancel(t.ctx)
	p.wg.Go(p.deliverInOrder)
	return p, nil
}

// AppendEntries blocks while too many requests are outstanding, and while a spare rests. Raft repeats the commit index
// several times per second. An unchanged index is not sent, because raft uses heartbeats to check its leadership.
func (p *pipeline) AppendEntries(args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	if err := p.t.hooks.muted(); err != nil {
		return nil, err
	}
	if removesReceiver(args, p.to) {
		return nil, errReceiverRemoved
	}
	last, now := args.PrevLogEntry+uint64(len(args.Entries)), time.Now()
	// Before a leadership transfer, raft repeats the request until it is answered.
	if len(args.Entries) == 0 && p.unanswered.Load() == 0 &&
		last == p.sentIndex && args.LeaderCommitIndex == p.sentCommit && now.Sub(p.sentAt) < repeatInterval {
		return nil, nil
	}

	// Raft sends one request of a pipeline for each new entry, or every CommitTimeout. In a quiet group, a long backlog
	// would take hours that way. Without a pipeline, raft sends request after request.
	backlog := isBacklog(args)
	if backlog && last < args.LeaderCommitIndex && p.sentBacklog && p.unanswered.Load() == 0 {
		return nil, errPipelineClosed
	}
	if backlog != p.sentBacklog { // the request takes another connection, and must not overtake earlier ones
		if err := p.waitAnswered(); err != nil {
			return nil, err
		}
	}

	p.sentIndex, p.sentCommit, p.sentAt = last, args.LeaderCommitIndex, now
	p.sentBacklog = backlog
	p.unanswered.Add(1)
	f := p.t.send(p.ctx, p.to, args, resp)
	p.sentReady = f.ready
	if hasNewEntry(args) && p.t.spares.reliesOn(p.to) {
		f.late = time.AfterFunc(2*time.Duration(p.usualAnswer.Load())+answerSlack, p.t.spares.recall)
	}

	select {
	case p.inFlight <- f:
	case <-p.ctx.Done():
		return nil, errPipelineClosed
	}

	if len(args.Entries) > 0 {
		p.t.spares.afterSend(p.ctx, p.to, args.Entries)
	}
	return f, nil
}

// waitAnswered waits for the answer to the last request.
func (p *pipeline) waitAnswered() error {
	if p.sentReady == nil {
		return nil
	}

	select {
	case <-p.sentReady:
		return nil
	case <-p.ctx.Done():
		return errPipelineClosed
	}
}

var errPipelineClosed = errors.New("the pipeline is closed")

// deliverInOrder passes the answers to raft in the order of their requests. After a failed one raft reads no more, so
// the pipeline is closed: otherwise a sender that waits for space would wait forever.
func (p *pipeline) deliverInOrder() {
	defer p.t.spares.forget(p.to)

	for {
		var f *appendFuture
		select {
		case f = <-p.inFlight:
		case <-p.ctx.Done():
			return
		}
		select {
		case <-f.ready:
			p.noteAnswer(f)
		case <-p.ctx.Done():
			return
		}
		select {
		case p.done <- f:
		case <-p.ctx.Done():
			return
		}
		if f.failed {
			p.cancel()
			return
		}
		p.unanswered.Add(-1)
	}
}

// hasNewEntry reports whether a commit may wait for the answer to a request.
func hasNewEntry(a *raft.AppendEntriesRequest) bool {
	return len(a.Entries) > 0 && a.Entries[len(a.Entries)-1].Index > a.LeaderCommitIndex
}

// noteAnswer passes an answer on to the choice of spares.
func (p *pipeline) noteAnswer(f *appendFuture) {
	if f.late != nil {
		f.late.Stop()
	}
	if f.failed || !hasNewEntry(f.args) {
		return
	}

	took := int64(time.Since(f.start))
	usual := cmp.Or(p.usualAnswer.Load(), took)
	p.usualAnswer.Store((7*usual + took) / 8)
	p.t.spares.noteAnswer(p.to, f.args.PrevLogEntry+uint64(len(f.args.Entries)))
}

// Consumer implements raft.AppendPipeline.
func (p *pipeline) Consumer() <-chan raft.AppendFuture { return p.done }

// Close implements raft.AppendPipeline.
func (p *pipeline) Close() error {
	p.cancel()
	p.wg.Wait()
	return nil
}

// appendFuture is an append request that was sent, in one or more parts.
type appendFuture struct {
	start     time.Time
	args      *raft.AppendEntriesRequest
	resp      *raft.AppendEntriesResponse
	partsLeft atomic.Int32
	ready     chan struct{}
	late      *time.Timer // recalls the spares; nil: there are none, or no commit waits

	mu     sync.Mutex
	err    error
	failed bool
}

// finishPart records the answer to one part.
func (f *appendFuture) finishPart(r *raft.AppendEntriesResponse, err error) {
	f.mu.Lock()
	if !f.failed { // answers to later parts mean nothing
		*f.resp, f.err = *r, err
		f.failed = err != nil || !r.Success
	}
	f.mu.Unlock()
	if f.partsLeft.Add(-1) == 0 {
		close(f.ready)
	}
}

// Error implements raft.AppendFuture.
func (f *appendFuture) Error() error {
	<-f.ready
	return f.err
}

// Start implements raft.AppendFuture.
func (f *appendFuture) Start() time.Time { return f.start }

// Request implements raft.AppendFuture.
func (f *appendFuture) Request() *raft.AppendEntriesRequest { return f.args }

// Response implements raft.AppendFuture.
func (f *appendFuture) Response() *raft.AppendEntriesResponse { return f.resp }
