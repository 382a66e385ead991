package metadata

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/queue"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
)

const (
	// LeaseDuration is how long a metadata lease is valid on the clock of the metadata leader. heldLeaseDuration is how
	// long it is valid on its holder's clock, counted from the request. The difference allows for clock drift.
	LeaseDuration     = 5 * time.Second
	heldLeaseDuration = LeaseDuration / 10 * 9
	leaseRenewEvery   = time.Second
	leaseRetry        = 50 * time.Millisecond
)

// Lease permits this node to accept events and check API keys. While it is valid, this node has applied every
// metadata change that was acknowledged to a client. A grant names a log index and takes effect once this node has
// applied it. Until then the previous lease counts, because newer changes are not acknowledged before this node has
// them.
//
// While this node leads the metadata group, it also grants leases to all nodes.
type Lease struct {
	group        *Group
	base         time.Time     // until is relative to base, so that it uses the monotonic clock
	until        atomic.Int64  // ns after base; written by renewLoop
	renewNow     chan struct{} // there is a new applied index to report, or this node leads now; has capacity 1
	caughtUp     chan struct{} // closed once everything committed before the start is visible
	caughtUpOnce func()
	holders      leaseHolders // used while this node leads

	condition func() error          // see Require; may be nil
	refusal   atomic.Pointer[error] // the last result of condition; written by renewLoop
}

// Require sets a condition for the lease. It is called before each renewal, when the metadata is current. Call Require
// before Start.
func (l *Lease) Require(condition func() error) { l.condition = condition }

// Refusal returns the error of the condition of Require, or nil if the condition was met at the last renewal.
func (l *Lease) Refusal() error {
	if err := l.refusal.Load(); err != nil {
		return *err
	}
	return nil
}

func newLease(g *Group) *Lease {
	l := &Lease{group: g, base: time.Now(), holders: leaseHolders{byNode: map[string]holder{}}, renewNow: make(chan struct{}, 1), caughtUp: make(chan struct{})}
	l.caughtUpOnce = sync.OnceFunc(func() { close(l.caughtUp) })
	return l
}

func (l *Lease) extend(requestedAt time.Time) {
	l.until.Store(int64(requestedAt.Add(heldLeaseDuration).Sub(l.base)))
}

func (l *Lease) valid() bool { return int64(time.Since(l.base)) < l.until.Load() }

var errMetaUnavailable = &relay.Error{
	Code:       relay.CodeMetaUnavailable,
	Message:    "this node has lost contact with the majority of the cluster and can't serve requests",
	RetryAfter: 1,
}

// CaughtUp returns a channel that is closed once everything committed before the start is visible.
func (l *Lease) CaughtUp() <-chan struct{} { return l.caughtUp }

// CheckLease returns an error if this node must not accept events or check API keys.
func (l *Lease) CheckLease() error {
	if l.valid() {
		return nil
	}
	if err := l.Refusal(); err != nil {
		return err
	}
	return errMetaUnavailable
}

// CheckReplayed returns an error if this node may not have applied all metadata that was committed before its
// start, or does not know the time yet.
func (l *Lease) CheckReplayed() error {
	select {
	case <-l.caughtUp:
		if l.group.opt.Clock.Started() {
			return nil
		}
	default:
	}
	if err := l.Refusal(); err != nil {
		return err
	}

	for _, other := range l.group.opt.Node.Peers() {
		if other.TooOld {
			return relay.TryAgain(1, other.Error)
		}
	}
	return relay.TryAgain(1, "this node has just started and is waiting for the majority of the cluster")
}

type leaseRequest struct {
	Applied uint64 `json:"shown"` // the requesting node has applied the metadata log up to here
}

type leaseResponse struct {
	RequiredIndex uint64 `json:"needs"`
}

// renewSoon makes renewLoop request the metadata lease immediately.
func (l *Lease) renewSoon() {
	queue.Wake(l.renewNow)
}

// renewLoop renews the lease periodically, and immediately when there is a new applied index to report.
func (l *Lease) renewLoop() {
	wait := time.NewTimer(0)
	defer wait.Stop()
	for {
		select {
		case <-l.group.ctx.Done():
			return
		case <-wait.C:
		case <-l.renewNow:
		}
		wait.Reset(l.renewLease())
	}
}

// renewLease requests a lease and returns when to request the next one.
func (l *Lease) renewLease() time.Duration {
	ctx, cancel := context.WithTimeout(l.group.ctx, leaseRenewEvery)
	defer cancel()
	requestedAt, reported := time.Now(), l.group.visibleIndex.Load()
	required, err := l.requestLease(ctx, reported)
	if err != nil {
		return leaseRetry
	}
	for l.group.visibleIndex.Load() < required {
		select {
		case <-l.renewNow:
		case <-ctx.Done():
			return leaseRetry
		}
	}

	if l.condition != nil {
		err := l.condition()
		l.refusal.Store(&err)
		if err != nil {
			l.until.Store(0)
			return leaseRenewEvery
		}
	}

	l.extend(requestedAt)
	l.caughtUpOnce()
	if l.group.visibleIndex.Load() > reported {
		return 0 // a change may be waiting for this report
	}
	return leaseRenewEvery
}

// requestLease reports the applied index and returns the index that the lease requires.
func (l *Lease) requestLease(ctx context.Context, shown uint64) (needs uint64, err error) {
	to, ok := l.group.Leader()
	switch {
	case !ok:
		return 0, peer.ErrNoLeader
	case to == l.group.opt.Self.ID:
		return l.grant(to, shown)
	}
	request, err := json.Marshal(leaseRequest{shown})
	if err != nil {
		return 0, err
	}
	response, err := l.group.Peers.CallLeader(ctx, l.group, to, peer.MethodLease, request)
	if err != nil {
		return 0, err
	}
	granted, err := peer.ReadJSON[leaseResponse](response)
	return granted.RequiredIndex, err
}

// leaseHolders are the nodes that may hold a metadata lease, as the metadata leader knows them.
type leaseHolders struct {
	mu      sync.Mutex
	byNode  map[string]holder // by node
	changed broadcast         // at every report
}

type holder struct {
	until   time.Time
	applied uint64
}

// begin assumes that every member holds a lease, because the previous leader may have granted one until a moment ago.
func (h *leaseHolders) begin(members []string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, m := range members {
		h.byNode[m] = holder{until: time.Now().Add(LeaseDuration)}
	}
}

// report records that a node requests a lease and has applied the log up to an index.
func (h *leaseHolders) report(node string, shown uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	// The index may be lower than before if the node has restarted.
	h.byNode[node] = holder{time.Now().Add(LeaseDuration), shown}
	h.changed.notify()
}

// waitUntil returns when the last lease of a node that has not applied the index expires. It returns the zero time if
// there is no such node.
func (h *leaseHolders) waitUntil(index uint64, self string) (until time.Time, changed <-chan struct{}) {
	h.mu.Lock()
	defer h.mu.Unlock()
	now := time.Now()
	for node, l := range h.byNode {
		if node != self && l.applied < index && now.Before(l.until) && l.until.After(until) {
			until = l.until
		}
	}
	return until, h.changed.wait()
}

func (l *Lease) serveLease(_ context.Context, from string, request []byte) ([]byte, error) {
	args, err := peer.ReadJSON[leaseRequest](request)
	if err != nil {
		return nil, err
	}
	needs, err := l.grant(from, args.Applied)
	return peer.JSON(leaseResponse{needs}, err)
}

// grant gives a node a lease. The holder is recorded before the index is read: so a change either waits for the holder
// or is included in the index.
func (l *Lease) grant(node string, shown uint64) (needs uint64, err error) {
	// Raft may not know yet that this node has lost the leadership.
	if !l.group.leads.Load() || !l.group.group.LeaseValid() {
		return 0, peer.ErrNoLeader
	}
	if !slices.Contains(NodesOf(l.group.group), node) { // it has left, or is not added yet
		return 0, peer.ErrNoLeader
	}
	l.holders.report(node, shown)
	return l.group.visibleIndex.Load(), nil
}

// waitEverywhere waits until every node that may accept events has applied the metadata log up to index, or its lease
// has expired. It keeps working after this node loses the leadership: its leases expire, and no new leader grants one
// that does not require index. Neither does this node from now on, so a node that keeps asking without making progress
// (a hung disk, for example) is not waited for.
func (l *Lease) waitEverywhere(ctx context.Context, index uint64) error {
	until, changed := l.holders.waitUntil(index, l.group.Peers.Self())
	out := time.NewTimer(time.Until(until))
	defer out.Stop()
	for !until.IsZero() {
		select {
		case <-changed:
		case <-out.C:
			return nil
		case <-ctx.Done():
			return peer.ErrOutcomeUnknown()
		}
		until, changed = l.holders.waitUntil(index, l.group.Peers.Self())
	}
	return nil
}
