// Package egress keeps deliveries from failing because of the node that tries them. If this node can't connect to a
// receiver and another node can, the attempts take a detour through that node. If this is so for most receivers, the
// package reports the node as unfit to lead. See ../DESIGN.md.
package egress

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/sender"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/internal/share"
)

// Peers are the other nodes. replica.EgressPeers implements it.
type Peers interface {
	// OtherNodes returns the other members whose release answers calls.
	OtherNodes() []string
	// Self returns the id of this node.
	Self() string
	// Majority returns how many nodes are more than half of all members.
	Majority() int
	// Paused reports whether all deliveries of the cluster are paused.
	Paused() bool
	// Call passes a request to the handler of another node.
	Call(ctx context.Context, node string, request []byte) ([]byte, error)
	// Serve sets the handler of this node.
	Serve(handler func(request []byte) ([]byte, error))
}

// Registry looks up webhooks. registry.Registry implements it.
type Registry interface {
	Webhook(ordinal uint32) *relay.Webhook
	// Tenants returns the tenants that have webhooks, and OfTenant the webhooks of one.
	Tenants() []uint32
	OfTenant(tenant uint32) relay.WebhookSet
}

// Preparer prepares webhooks for sending. *sender.Preparer implements it.
type Preparer interface {
	Prepare(*relay.Webhook) (*sender.Webhook, error)
	Current(w *sender.Webhook, version uint64) bool
}

// Options configure a Router.
type Options struct {
	Peers    Peers // nil: there are no other nodes
	Registry Registry
	Preparer Preparer
	Logger   *slog.Logger
}

// Router decides which node sends the attempts of this node.
type Router struct {
	opt    Options
	ctx    context.Context // ends with Abort
	cancel context.CancelFunc
	wg     sync.WaitGroup
	found  chan struct{} // has a value after a comparison has found a detour

	// One attempt at a time is watched, so that a hanging proxy is found before the attempts time out.
	watched atomic.Pointer[sender.Webhook]
	hangs   *time.Timer // fires hangsAfter after the start of the last watched attempt

	used atomic.Bool // an attempt has needed a detour since the last survey

	leases sync.Map // wire.Lease by ticket, for each of this node's detours in progress

	// For the requests of other nodes.
	sending, connecting share.Gate
	prepared            sync.Map     // *sender.Webhook by ordinal
	serving             atomic.Int32 // detours that are not answered yet
	stopping            atomic.Bool  // new requests are refused

	mu          sync.RWMutex
	comparisons map[uint32]*comparison // the latest one by webhook, which may be in progress
	detours     map[uint32]*comparison // the latest finished one by webhook, if its verdict is missed or disputed
	missedAt    map[uint32]time.Time   // the end of the latest such comparison; it outlasts the detour
	excused     map[delivery]excuses
	problem     *relay.NodeProblem // written by watch
	unfitAt     time.Time          // when a survey last confirmed that the node is unfit
}

// New starts a Router. Close stops it.
func New(opt Options) *Router {
	r := &Router{
		opt:         opt,
		found:       make(chan struct{}, 1),
		hangs:       time.NewTimer(hangsAfter),
		comparisons: map[uint32]*comparison{},
		detours:     map[uint32]*comparison{},
		missedAt:    map[uint32]time.Time{},
		excused:     map[delivery]excuses{},
	}
	r.ctx, r.cancel = context.WithCancel(context.Background())

	if opt.Peers != nil {
		opt.Peers.Serve(r.serve)
		r.wg.Go(r.watch)
	}
	return r
}

// StopServing refuses further requests of other nodes. Those in progress continue.
func (r *Router) StopServing() { r.stopping.Store(true) }

// Serving reports whether this node is making an attempt for another one.
func (r *Router) Serving() bool { return r.serving.Load() > 0 }

// Abort stops waiting for the detours in progress, from and through this node. No new ones start.
func (r *Router) Abort() { r.cancel() }

// Close waits for the comparisons in progress. No call of Send may be running.
func (r *Router) Close() {
	r.Abort()
	r.wg.Wait()
}

// Result is how an attempt has ended.
type Result struct {
	sender.Result
	// Via is the other node that has sent the request, or "".
	Via string
	// Uncounted is set if the failure says nothing about the receiver.
	Uncounted relay.Uncounted
	// InFlightFor is how long another node may still be sending the request, if its answer was lost.
	InFlightFor time.Duration
}

// A failed attempt is judged by a comparison that is at most reuseFor old, so that a receiver that is down gets few
// extra connections. If the delivery would fail permanently, the limit is reuseForLast.
const (
	reuseFor     = 30 * time.Second
	reuseForLast = 2 * time.Second
)

// Send makes one attempt, and leaves the response in b. last means that a delivery has no further attempt. If there is
// no response, Send may take a few seconds more to find out whether a node is to blame.
func (r *Router) Send(w *sender.Webhook, m sender.Message, b *sender.Buffers, last bool) Result {
	if via := r.route(w.Webhook); via != "" {
		return r.takeDetour(via, w, m, b, last)
	}

	result := Result{Result: r.sendHere(w, m, b)}
	if result.NoLease {
		return result
	}
	if result.Answered() {
		r.noteAnswer(w.Ordinal)
		return result
	}

	began := time.Now().Add(-result.Duration)
	switch {
	case result.Busy || r.blames("", w, last):
		result.Uncounted = relay.UncountedNodeFault
	case r.wasCutOff(w.Ordinal, began) && r.excuse(delivery{w.Ordinal, m.EventID}):
		result.Uncounted = relay.UncountedNodeFault // the fault may have ended while the attempt was hanging
	}
	return result
}

// takeDetour is Send for a webhook whose attempts another node makes.
func (r *Router) takeDetour(via string, w *sender.Webhook, m sender.Message, b *sender.Buffers, last bool) Result {
	r.used.Store(true)
	result, mayBeSent := r.sendVia(via, w, m, b)
	if !mayBeSent && wire.Ended(m.Lease) {
		return Result{Result: sender.Result{NoLease: true}}
	}
	if result.Answered() {
		r.noteAnswer(w.Ordinal)
		return result
	}

	if r.blames(via, w, last) {
		result.Uncounted = relay.UncountedNodeFault
	}
	if result.Uncounted != relay.Counted && mayBeSent && !r.excuse(delivery{w.Ordinal, m.EventID}) {
		result.Uncounted = relay.Counted
	}
	return result
}

const hangsAfter = 5 * time.Second

// sendHere makes an attempt on this node.
func (r *Router) sendHere(w *sender.Webhook, m sender.Message, b *sender.Buffers) sender.Result {
	if r.watched.CompareAndSwap(nil, w) {
		r.hangs.Reset(hangsAfter)
		defer r.watched.CompareAndSwap(w, nil)
	}
	return w.Sender.Send(m, b)
}

func (r *Router) alone() bool { return r.opt.Peers == nil || len(r.opt.Peers.OtherNodes()) == 0 }

// route returns the other node that sends the attempts of a webhook, or "".
func (r *Router) route(w *relay.Webhook) string {
	if c := r.detour(w); c != nil {
		return c.via
	}
	return ""
}

// detour returns the entry of Router.detours for this version of a webhook, or nil.
func (r *Router) detour(w *relay.Webhook) *comparison {
	r.mu.RLock()
	defer r.mu.RUnlock()

	if c := r.detours[w.Ordinal]; c != nil && c.webhook.Version == w.Version {
		return c
	}
	return nil
}

// sendsDetours reports whether another node sends the attempts of any webhook for this one.
func (r *Router) sendsDetours(node string) bool {
	r.mu.RLock()
	defer r.mu.RUnlock()

	for _, c := range r.detours {
		if c.via == node {
			return true
		}
	}
	return false
}

func (r *Router) hasDetours() bool {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return len(r.detours) > 0
}
