// Package budget limits the memory for the request bodies of a node. A request takes its bytes before it reads or
// decompresses them, and waits while there are none. DESIGN.md has the reasons for the rules.
package budget

import (
	"time"

	"github.com/omnisales/edgerelay/relay"
)

const (
	// SmallBody is the size up to which a body never waits behind larger ones.
	SmallBody = 64 << 10
	// MaxWait is how long a request waits for memory, in total.
	MaxWait = 20 * time.Second
)

// ErrFull refuses a request that has waited for MaxWait.
var ErrFull = relay.Overloaded(2, "large requests arrive faster than this node can process them; send fewer at once")

// Budget is the memory for request bodies. It is safe for concurrent use.
type Budget struct {
	arrivals arrivals
	work     work
}

// New returns a budget of this many bytes. Half is for bodies that are arriving, and half for those that are being
// processed. The copies that a handler makes of its body are not counted.
func New(bytes int) *Budget {
	return &Budget{arrivals: newArrivals(bytes / 2), work: newWork(bytes / 2)}
}

// Sender is who a body counts for.
type Sender struct {
	Tenant uint32 // 0: unknown
	// Outside is true if the request has no key of the tenant: it is for an inbound endpoint, or from a customer.
	Outside bool
}

// Claim is what one request has of a budget. Only the request's goroutine uses it, and must call Release.
type Claim struct {
	budget *Budget
	waited time.Duration
	body   arrival
	shares []share // of the work
}

// NewClaim returns an empty claim. interrupt makes the request's read fail, and must not block. It is called if the
// body arrives too slowly while others wait.
func (b *Budget) NewClaim(from Sender, interrupt func()) *Claim {
	return &Claim{budget: b, body: arrival{from: from, interrupt: interrupt}}
}

// Waited returns how long the request has waited for memory.
func (c *Claim) Waited() time.Duration { return c.waited }

// Release returns everything that the request has taken.
func (c *Claim) Release() {
	c.budget.arrivals.leave(&c.body)
	c.keepWork(0)
}
