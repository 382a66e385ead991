package partition

import (
	"context"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// publishing batches the events that are published on this node into log entries.
type publishing struct {
	p           *Partition
	queue       *publishQueue
	resultChans sync.Pool // of chan publishResult, empty
	forwarding  *forwarding
}

func (p *publishing) init() { p.queue = newPublishQueue(p.p.shared.opt.Clock.Now) }

// publishRequest holds the events of one request, or a part of them, until they are in a log entry.
type publishRequest struct {
	events []state.NewEvent
	size   int
	done   chan publishResult
}

type publishResult struct {
	accepted []state.Accepted
	err      error
}

const (
	entryBytes  = 256 << 10
	entryEvents = 1024
	// requestBytes limits the size of a request, because all other publishes wait behind it.
	requestBytes = 32 << 20
)

// publish selects the webhooks of a tenant's events and commits them. It rejects them if the disk is full or the tenant
// has too many pending deliveries.
func (p *publishing) publish(ctx context.Context, events []state.NewEvent) ([]state.Accepted, error) {
	if p.p.closed.Load() {
		return p.lookupDuplicates(events)
	}
	if err := p.checkDisk(); err != nil {
		return nil, err
	}
	s, webhooks := p.p.shared, p.p.shared.opt.Registry
	if err := s.meta.RequireFormat(state.EventNeeds(events)); err != nil {
		return nil, err
	}
	if err := s.opt.Resolve(events); err != nil {
		return nil, err
	}
	if err := s.meta.Loader.CheckLoaded(webhooks, events); err != nil {
		return nil, err
	}
	n := 0
	for i := range events {
		n += len(events[i].Event.Targets)
	}
	tenant := events[0].Event.Store
	if relay.Reserved(events[0].Event.Type) { // a full backlog is what a system event may be about
		return p.accept(ctx, 0, events)
	}
	if err := p.p.backlog.admit(tenant, n, s.opt.Disk.backlogLimit(s.opt.MaxBacklog), s.opt.Clock.Now()); err != nil {
		return nil, err
	}
	return p.accept(ctx, tenant, events)
}

// checkDisk returns an error if the disk is full. If another node is about to lead, it returns peer.ErrNoLeader
// instead, so that the caller looks for the new leader.
func (p *publishing) checkDisk() error {
	disk := p.p.shared.opt.Disk
	switch err := disk.CheckFull(); {
	case err == nil:
		return nil
	case p.p.leading.dispatcherStopped() && !p.p.shared.meta.Pauses().Paused():
		return peer.ErrNoLeader
	default:
		disk.rejected.Add(1)
		return err
	}
}

// lookupDuplicates answers a publish from the local replica of a closed partition, whose events can no longer change.
func (p *publishing) lookupDuplicates(events []state.NewEvent) ([]state.Accepted, error) {
	accepted, err := state.LookupDuplicates(p.p.localReader(), events)
	if err != nil {
		p.p.shared.opt.Logger.Error("failed to look up event ids in an earlier partition", "partition", p.p.ID, "error", err)
		return nil, peer.ErrNoLeader
	}
	return accepted, nil
}

// accept commits the events of a request in as many entries as they need. They are queued under the given tenant, which
// is 0 for events of the gateway itself.
func (p *publishing) accept(ctx context.Context, tenant uint32, events []state.NewEvent) ([]state.Accepted, error) {
	if !p.p.Leads() {
		return nil, peer.ErrNoLeader
	}
	parts, size := p.split(events)
	if size > requestBytes && len(events) > 1 {
		return nil, &relay.Error{
			Code:    relay.CodeTooLarge,
			Message: "the events of this batch match too many webhooks in total; split the batch",
		}
	}
	if err := p.queue.enqueue(tenant, parts); err != nil {
		return nil, err
	}
	if len(parts) == 1 {
		return p.waitResult(ctx, parts[0])
	}
	accepted := make([]state.Accepted, 0, len(events))
	complete := true
	for _, q := range parts {
		part, err := p.waitResult(ctx, q)
		accepted, complete = append(accepted, part...), complete && err == nil
	}
	if !complete {
		// Some parts are committed and some are not. The client can send all of them again with the same ids.
		return nil, peer.ErrOutcomeUnknown()
	}
	return accepted, nil
}

// split divides the events of a request into publish requests. None is larger than a log entry, except for a single
// event that is larger by itself.
func (p *publishing) split(events []state.NewEvent) (parts []*publishRequest, size int) {
	from, part := 0, 0
	for i := range events {
		n := 128 + len(events[i].Event.Data) + 4*len(events[i].Event.Targets) + events[i].Event.Trace.Size()
		if i > from && part+n > entryBytes {
			parts = append(parts, p.newPublishRequest(events[from:i], part))
			from, part = i, 0
		}
		part, size = part+n, size+n
	}
	return append(parts, p.newPublishRequest(events[from:], part)), size
}

func (p *publishing) newPublishRequest(events []state.NewEvent, size int) *publishRequest {
	q := &publishRequest{events: events, size: size}
	if q.done, _ = p.resultChans.Get().(chan publishResult); q.done == nil {
		q.done = make(chan publishResult, 1)
	}
	return q
}

func (p *publishing) waitResult(ctx context.Context, q *publishRequest) ([]state.Accepted, error) {
	select {
	case answer := <-q.done:
		p.resultChans.Put(q.done)
		return answer.accepted, answer.err
	case <-ctx.Done():
	case <-p.p.stop:
	}
	return nil, peer.ErrOutcomeUnknown() // The channel cannot be reused, because the result may still arrive.
}

// commit commits an entry and returns the result of each event.
func (p *publishing) commit(batch []*publishRequest, count int) ([]state.Accepted, error) {
	c := state.Accept{Stamp: p.p.shared.stamp(), Events: make([]state.NewEvent, 0, count)}
	for _, f := range batch {
		c.Events = append(c.Events, f.events...)
	}
	state.Fit(&c, p.p.shared.meta.Format)
	since := time.Now()
	result, err := p.p.group.Propose(c.Encode()).Wait()
	if err != nil {
		return nil, peer.APIError(err)
	}
	if committed := p.p.shared.opt.Committed; committed != nil {
		committed(time.Since(since))
	}
	return result.(*state.Result).Accepted, nil
}
