package egress

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/sender"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/internal/queue"
)

const (
	connectTimeout = 2500 * time.Millisecond
	// headStart is how long this node tries alone. If it connects by then, the other nodes are not asked.
	headStart = 500 * time.Millisecond
	// maxAsked limits the other nodes that take part in a comparison, unless it needs a majority.
	maxAsked = 4
)

// verdict says which nodes can connect to a receiver.
type verdict int

const (
	down     verdict = iota // the nodes that have tried can't, or too few can to overrule a refusal
	unknown                 // this node can't, and the nodes that would decide have not tried
	disputed                // this node refuses; at least as many nodes connect as fail, but they are not a majority
	missed                  // this node can't, but another one can
	reached                 // this node can
)

// comparison is one try of several nodes to connect to the receiver of a webhook.
type comparison struct {
	webhook *relay.Webhook
	began   time.Time
	done    chan struct{} // closed when the fields below are set

	verdict verdict
	via     string    // with missed: a node that can connect
	code    string    // of this node's error
	refused bool      // that error is by policy
	ended   time.Time // zero while in progress; guarded by Router.mu

	unknownSince time.Time // with unknown: the end of the first comparison in a row with that verdict
}

// olderThan reports whether the comparison has ended at least that long ago. The caller holds Router.mu.
func (c *comparison) olderThan(age time.Duration) bool {
	return !c.ended.IsZero() && time.Since(c.ended) >= age
}

// isUnknown reports whether the comparison has ended with the verdict unknown. The caller holds Router.mu.
func (c *comparison) isUnknown() bool { return !c.ended.IsZero() && c.verdict == unknown }

// reusable reports whether the comparison is in progress or recent enough. The caller holds Router.mu.
func (c *comparison) reusable(maxAge time.Duration) bool {
	if c.isUnknown() {
		maxAge = min(maxAge, reuseForLast)
	}
	return !c.olderThan(maxAge)
}

// compare returns a finished comparison that is younger than maxAge, and starts or ends the webhook's detour by it.
// Concurrent calls share one comparison.
func (r *Router) compare(w *sender.Webhook, maxAge time.Duration) *comparison {
	r.mu.Lock()
	last := r.comparisons[w.Ordinal]
	if last != nil && last.webhook.Version == w.Version && last.reusable(maxAge) {
		r.mu.Unlock()
		<-last.done
		return last
	}
	c := &comparison{webhook: w.Webhook, began: time.Now(), done: make(chan struct{})}
	r.comparisons[w.Ordinal] = c
	r.mu.Unlock()

	r.connectEverywhere(w, c)

	r.mu.Lock()
	defer r.mu.Unlock()
	c.ended = time.Now()
	defer close(c.done)

	switch c.verdict {
	case missed, disputed:
		r.missedAt[w.Ordinal] = c.ended
		r.detours[w.Ordinal] = c
		queue.Wake(r.found)
	case reached, down:
		delete(r.detours, w.Ordinal)
	case unknown:
		c.unknownSince = c.ended
		if last != nil && last.isUnknown() {
			c.unknownSince = last.unknownSince
		}
	}
	return c
}

// connectEverywhere finds the verdict of a comparison.
func (r *Router) connectEverywhere(w *sender.Webhook, c *comparison) {
	var failure *relay.AttemptError
	tried := make(chan struct{})
	go func() {
		failure = w.Sender.Connect(connectTimeout)
		close(tried)
	}()

	select {
	case <-tried:
		if failure == nil {
			c.verdict = reached
			return
		}
	case <-time.After(headStart):
	}

	theirs, via := r.askOthers(w.Webhook, 1)
	<-tried
	if failure == nil {
		c.verdict = reached
		return
	}

	if failure == wire.ErrBusy {
		c.verdict = unknown
		return
	}

	// Otherwise the node with the laxest rules would decide which destinations are allowed.
	if theirs == missed && failure.ByPolicy() {
		theirs, via = r.askMajority(w.Webhook)
	}
	c.verdict = theirs
	c.via = via
	c.code = failure.FullCode()
	c.refused = failure.ByPolicy()
}

// askMajority returns the verdict for a receiver that this node refuses. A detour that a majority has allowed continues
// while a part of that majority is away.
func (r *Router) askMajority(w *relay.Webhook) (found verdict, via string) {
	found, via = r.askOthers(w, r.opt.Peers.Majority())
	if found != disputed {
		return found, via
	}

	if before := r.detour(w); before != nil && before.verdict == missed && before.refused {
		return missed, via
	}
	return disputed, ""
}

// askOthers lets other nodes connect to a receiver, and returns the verdict for the case that this node can't. It is
// missed if the needed number of nodes connect. The node of the current detour stays if it connects, because a change
// of the node excuses a failed attempt.
func (r *Router) askOthers(w *relay.Webhook, needed int) (found verdict, via string) {
	ctx, cancel := context.WithTimeout(r.ctx, connectTimeout+headStart)
	defer cancel()

	current := r.route(w)
	nodes := shuffled(r.opt.Peers.OtherNodes())
	if i := slices.Index(nodes, current); i > 0 {
		nodes[0], nodes[i] = nodes[i], nodes[0]
	}
	nodes = nodes[:min(len(nodes), max(maxAsked, 2*needed))]

	responses := make([]chan response, len(nodes))
	for i, node := range nodes {
		responses[i] = make(chan response, 1)
		r.wg.Go(func() {
			resp, _ := r.call(ctx, node, request{Webhook: w.Ordinal, Version: w.Version}, nil) // empty after an error
			responses[i] <- resp
		})
	}

	var connected, failed, awaited, absent int
	for i, node := range nodes {
		switch resp := <-responses[i]; {
		case resp.Connected:
			connected++
			via = cmp.Or(via, node)
		case resp.Tried:
			failed++
		case resp.Busy, r.sendsDetours(node):
			awaited++
		default:
			absent++
		}
		if connected == needed {
			return missed, via
		}
	}

	if connected > failed {
		return disputed, via
	}

	// If another node has failed too, a node that is down must not keep the attempts from counting, unless it is known
	// to reach more than this one.
	if failed == 0 {
		awaited += absent
	}
	if connected+awaited >= needed {
		return unknown, ""
	}
	return down, ""
}

// shuffled returns a copy in random order.
func shuffled[T any](all []T) []T {
	all = slices.Clone(all)
	rand.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}
