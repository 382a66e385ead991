package egress

import (
	"time"

	"github.com/omnisales/edgerelay/relay/internal/deliver/sender"
)

const (
	// excuseUnknownFor is how long the failures of a webhook don't count while no other node tries its receiver.
	excuseUnknownFor = 5 * time.Minute
	// maxExcuses limits the uncounted detours of a delivery that the receiver may have got.
	maxExcuses = 3
	// rememberExcuses is longer than an attempt and the longest wait for an uncounted retry together.
	rememberExcuses = 15 * time.Minute
)

// blames reports whether an attempt without a response is the fault of the node that has made it. via is that node, or
// "" for this one.
func (r *Router) blames(via string, w *sender.Webhook, maxAge time.Duration) bool {
	if r.alone() {
		return false
	}
	if r.ctx.Err() != nil {
		return true
	}

	c := r.compare(w, maxAge)
	if c.verdict == unknown {
		return time.Since(c.unknownSince) < excuseUnknownFor
	}
	return c.verdict != down && c.via != via
}

type delivery struct {
	webhook uint32
	eventID string
}

type excuses struct {
	count int
	last  time.Time
}

// excuse notes a failed detour that the receiver may have got, and reports whether the delivery keeps the attempt.
func (r *Router) excuse(d delivery) bool {
	r.mu.Lock()
	defer r.mu.Unlock()

	count := r.excused[d].count + 1
	r.excused[d] = excuses{count: count, last: time.Now()}
	return count <= maxExcuses
}
