package partition

import (
	"context"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// sharedCalls combines calls to a partition's leader. While the leader is congested or many calls wait for it, single
// events of a tenant that arrive at about the same time share a call, because a call costs both nodes more CPU than its
// event.
type sharedCalls struct {
	send func(ctx context.Context, events []partitionstate.NewEvent) ([]partitionstate.Accepted, error)

	mu         sync.Mutex
	open       map[uint32]*sharedCall // by tenant: the call that events can still join
	inFlight   map[uint32]int         // publishes by tenant, whether they share a call or not
	congestion congestion
}

func newSharedCalls(send func(context.Context, []partitionstate.NewEvent) ([]partitionstate.Accepted, error)) *sharedCalls {
	return &sharedCalls{send: send, open: map[uint32]*sharedCall{}, inFlight: map[uint32]int{}}
}

// sharedCall is sent by the publish that opened it. The others read accepted and err after done is closed.
type sharedCall struct {
	events   []partitionstate.NewEvent
	done     chan struct{}
	accepted []partitionstate.Accepted
	err      error
}

// Limits of a shared call. They keep it below cluster.MaxCall.
const (
	maxSharedEvents = 64
	maxSharedData   = 16 << 10 // of each event
)

// usualCalls is about how many calls of a tenant are in flight at most. A distant leader answers late, and it handles a
// limited number of calls at once.
const usualCalls = 16

// singlesStamp is the Stamp of a forwarded partitionstate.Accept whose events are single publishes. The leader sets the time
// itself, so the field has no other use in a call.
const singlesStamp = 1

// encodeForwarded encodes the events of a call to the leader.
func encodeForwarded(events []partitionstate.NewEvent) []byte {
	c := partitionstate.Accept{Events: events}
	if !isBatch(events) {
		c.Stamp = singlesStamp
	}
	return c.Encode()
}

// decodeForwarded is the reverse of encodeForwarded.
func decodeForwarded(request []byte) ([]partitionstate.NewEvent, error) {
	c, err := partitionstate.DecodeAccept(request)
	if err != nil {
		return nil, err
	}

	for i := range c.Events {
		c.Events[i].Single = c.Stamp == singlesStamp
	}
	return c.Events, nil
}

// call returns the same as send would.
func (s *sharedCalls) call(ctx context.Context, events []partitionstate.NewEvent) ([]partitionstate.Accepted, error) {
	if e := events[0].Event; len(events) > 1 || len(e.Data) > maxSharedData || relay.Reserved(e.Type) {
		return s.send(ctx, events)
	}
	call, position, wait := s.join(events[0])
	defer s.leave(events[0].Event.Tenant)
	if position == 0 {
		s.run(ctx, call, wait)
	} else {
		select {
		case <-call.done:
		case <-ctx.Done():
			return nil, peer.ErrOutcomeUnknown()
		}
	}
	switch {
	case call.err == nil:
		return call.accepted[position : position+1 : position+1], nil
	case len(call.events) == 1, call.err == error(peer.ErrNoLeader), peer.CodeOf(call.err) == relay.CodeOutcomeUnknown:
		return nil, call.err
	}
	return s.send(ctx, events) // nothing was accepted, and the reason may be another event
}

// join adds an event to its tenant's open call, or to a new one. wait is how long a new call stays open.
func (s *sharedCalls) join(n partitionstate.NewEvent) (call *sharedCall, position int, wait time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	tenant := n.Event.Tenant
	s.inFlight[tenant]++
	call = s.open[tenant]
	if call == nil || len(call.events) == maxSharedEvents {
		call = &sharedCall{done: make(chan struct{})}
		if wait = s.waitFor(s.inFlight[tenant]); wait > 0 {
			s.open[tenant] = call
		}
	}
	n.Single = true
	call.events = append(call.events, n)
	return call, len(call.events) - 1, wait
}

// waitFor returns how long a new call stays open if a tenant has this many publishes in flight.
func (s *sharedCalls) waitFor(publishes int) time.Duration {
	var wait time.Duration
	if publishes > 1 {
		wait = min(s.congestion.delay(publishes), maxGather) / 2
	}
	if publishes > usualCalls {
		wait = max(wait, min(s.congestion.latest()/usualCalls, maxGather/2))
	}
	return wait
}

func (s *sharedCalls) leave(tenant uint32) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.inFlight[tenant]--; s.inFlight[tenant] == 0 {
		delete(s.inFlight, tenant)
	}
}

// run waits for more events, and sends the call.
func (s *sharedCalls) run(ctx context.Context, call *sharedCall, wait time.Duration) {
	defer close(call.done)
	if wait > 0 {
		time.Sleep(wait)
		s.mu.Lock()
		if tenant := call.events[0].Event.Tenant; s.open[tenant] == call {
			delete(s.open, tenant)
		}
		s.mu.Unlock()
	}
	began := time.Now()
	if call.accepted, call.err = s.send(ctx, call.events); call.err == nil {
		s.mu.Lock()
		s.congestion.observe(time.Since(began))
		s.mu.Unlock()
	}
}
