package egress

import (
	"context"
	"math/rand/v2"

	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
)

// ticket names the lease of one detour. The node that sends the message asks for a confirmation just before it writes.
// A deadline would not do, because a lease is renewed several times during a slow handshake.
type ticket struct {
	Node   string `json:"node"`
	Number uint64 `json:"number"` // random, so that it means nothing after a restart; never 0
}

// newTicket registers a lease in Router.leases. The caller must delete it.
func (r *Router) newTicket(lease wire.Lease) *ticket {
	t := &ticket{Node: r.opt.Peers.Self(), Number: rand.Uint64() | 1}
	r.leases.Store(t.Number, lease)
	return t
}

// confirms reports whether this node still waits for a detour, and has its lease.
func (r *Router) confirms(number uint64) bool {
	lease, waits := r.leases.Load(number)
	return waits && lease.(wire.Lease).HasLease()
}

// remoteLease is the wire.Lease of another node's attempt.
type remoteLease struct {
	router *Router
	ticket ticket
}

// HasLease asks the node that leads the partition. Without an answer, it reports false.
func (l remoteLease) HasLease() bool {
	ctx, cancel := context.WithTimeout(l.router.ctx, answerSlack)
	defer cancel()

	resp, err := l.router.call(ctx, l.ticket.Node, request{Confirm: l.ticket.Number}, nil)
	return err == nil && resp.Confirmed
}
