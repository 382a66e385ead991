package egress

import (
	"time"

	"github.com/omnisales/edgerelay/relay/internal/deliver/sender"
)

const (
	// excuseUnknownFor is how long the failures of a webhook don't count while no other node tries its receiver.
	excuseUnknownFor = 5 * time.Minute
	// maxExcuses limits the uncounted attempts of a delivery that the receiver may have got.
	maxExcuses = 3
	// rememberExcuses is longer than an attempt and the longest wait for an uncounted retry together.
	rememberExcuses = 30 * time.Minute
)

// blames reports whether an attempt that has just ended without an answer is the fault of the node that has made it.
// via is that node, or "" for this one. last means that a delivery has no further attempt.
func (r *Router) blames(via string, w *sender.Webhook, last bool) bool {
	if r.alone() {
		return false
	}
	if r.ctx.Err() != nil {
		return true
	}

	maxAge := reuseFor
	if last || via != "" {
		maxAge = reuseForLast
	}
	failedAt := time.Now()
	c := r.compare(w, maxAge)
	if last && c.clears(via) && c.began.Before(failedAt) {
		c = r.compare(w, 0) // the node's fault may be newer than the comparison
	}

	switch c.verdict {
	case down:
		return false
	case unknown:
		return time.Since(c.unknownSince) < excuseUnknownFor
	case disputed:
		r.used.Store(true)
		return true
	}
	return !c.clears(via)
}

// clears reports whether the comparison has chosen a node as the one that can connect. "" is this node.
func (c *comparison) clears(node string) bool {
	return (c.verdict == reached || c.verdict == missed) && c.via == node
}

// wasCutOff reports whether this node has missed a webhook's receiver, or most receivers, after a given time.
func (r *Router) wasCutOff(webhook uint32, after time.Time) bool {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.missedAt[webhook].After(after) || r.unfitAt.After(after)
}

// noteAnswer ends a webhook's row of unknown verdicts, so that its next incident gets all of excuseUnknownFor.
func (r *Router) noteAnswer(webhook uint32) {
	r.mu.RLock()
	c := r.comparisons[webhook]
	wasUnknown := c != nil && c.isUnknown()
	r.mu.RUnlock()
	if !wasUnknown {
		return
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	if r.comparisons[webhook] == c {
		delete(r.comparisons, webhook)
	}
}

type delivery struct {
	webhook uint32
	eventID string
}

type excuses struct {
	count int
	last  time.Time
}

// excuse notes a failed attempt that the receiver may have got, and reports whether the delivery keeps the attempt.
func (r *Router) excuse(d delivery) bool {
	r.mu.Lock()
	defer r.mu.Unlock()

	count := r.excused[d].count + 1
	r.excused[d] = excuses{count: count, last: time.Now()}
	return count <= maxExcuses
}
