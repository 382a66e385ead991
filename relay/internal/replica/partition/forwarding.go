package partition

import (
	"context"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// forwarding sends publishes to a partition's leader. While the leader is congested, single events of a tenant that
// arrive at about the same time share a call, because a call costs both nodes more CPU than its event.
type forwarding struct {
	send func(ctx context.Context, events []state.NewEvent) ([]state.Accepted, error)

	mu         sync.Mutex
	open       map[uint32]*sharedCall // by tenant: the call that events can still join
	inFlight   map[uint32]int         // publishes by tenant, whether they share a call or not
	congestion congestion
}

func newForwarding(send func(context.Context, []state.NewEvent) ([]state.Accepted, error)) *forwarding {
	return &forwarding{send: send, open: map[uint32]*sharedCall{}, inFlight: map[uint32]int{}}
}

// sharedCall is sent by the publish that opened it. The others read accepted and err after done is closed.
type sharedCall struct {
	events   []state.NewEvent
	done     chan struct{}
	accepted []state.Accepted
	err      error
}

// Limits of a shared call. They keep it below cluster.MaxCall.
const (
	maxSharedEvents = 64
	maxSharedData   = 16 << 10 // of each event
)

// forward returns the same as send would.
func (f *forwarding) forward(ctx context.Context, events []state.NewEvent) ([]state.Accepted, error) {
	if e := events[0].Event; len(events) > 1 || len(e.Data) > maxSharedData || relay.Reserved(e.Type) {
		return f.send(ctx, events)
	}
	call, position, wait := f.join(events[0])
	defer f.leave(events[0].Event.Store)
	if position == 0 {
		f.run(ctx, call, wait)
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
	return f.send(ctx, events) // nothing was accepted, and the reason may be another event
}

// join adds an event to its tenant's open call, or to a new one. wait is how long a new call stays open.
func (f *forwarding) join(n state.NewEvent) (call *sharedCall, position int, wait time.Duration) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.inFlight[n.Event.Store]++
	call = f.open[n.Event.Store]
	if call == nil || len(call.events) == maxSharedEvents {
		call = &sharedCall{done: make(chan struct{})}
		if delay := f.congestion.delay(); delay > 0 && f.inFlight[n.Event.Store] > 1 {
			f.open[n.Event.Store], wait = call, min(delay, maxGather)/2
		}
	}
	call.events = append(call.events, n)
	return call, len(call.events) - 1, wait
}

func (f *forwarding) leave(tenant uint32) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.inFlight[tenant]--; f.inFlight[tenant] == 0 {
		delete(f.inFlight, tenant)
	}
}

// run waits for more events, and sends the call.
func (f *forwarding) run(ctx context.Context, call *sharedCall, wait time.Duration) {
	defer close(call.done)
	if wait > 0 {
		time.Sleep(wait)
		f.mu.Lock()
		if tenant := call.events[0].Event.Store; f.open[tenant] == call {
			delete(f.open, tenant)
		}
		f.mu.Unlock()
	}
	began := time.Now()
	if call.accepted, call.err = f.send(ctx, call.events); call.err == nil {
		f.mu.Lock()
		f.congestion.observe(time.Since(began))
		f.mu.Unlock()
	}
}
