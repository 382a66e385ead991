package egress

import (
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
	// maxAsked limits the other nodes that take part in a comparison.
	maxAsked = 4
)

// verdict says which nodes can connect to a receiver.
type verdict int

const (
	down    verdict = iota // no node that answers can
	unknown                // this node can't, and another one was too busy to try
	missed                 // this node can't, but another one can
	reached                // this node can
)

// comparison is one try of several nodes to connect to the receiver of a webhook.
type comparison struct {
	webhook *relay.Webhook
	done    chan struct{} // closed when the fields below are set

	verdict verdict
	via     string    // with missed: a node that can connect
	code    string    // of this node's error
	ended   time.Time // zero while in progress; guarded by Router.mu
}

// olderThan reports whether the comparison has ended at least that long ago. The caller holds Router.mu.
func (c *comparison) olderThan(age time.Duration) bool {
	return !c.ended.IsZero() && time.Since(c.ended) >= age
}

// compare returns a finished comparison that is younger than maxAge, and starts or ends the webhook's detour by it.
// Concurrent calls share one comparison.
func (r *Router) compare(w *sender.Webhook, maxAge time.Duration) *comparison {
	r.mu.Lock()
	c := r.comparisons[w.Ordinal]
	if c != nil && c.webhook.Version == w.Version && !c.olderThan(maxAge) {
		r.mu.Unlock()
		<-c.done
		return c
	}
	c = &comparison{webhook: w.Webhook, done: make(chan struct{})}
	r.comparisons[w.Ordinal] = c
	r.mu.Unlock()

	r.connectEverywhere(w, c)

	r.mu.Lock()
	defer r.mu.Unlock()
	c.ended = time.Now()
	close(c.done)

	switch c.verdict {
	case missed:
		r.detours[w.Ordinal] = c
		queue.Wake(r.found)
	case reached, down:
		delete(r.detours, w.Ordinal)
	case unknown:
	}
	return c
}

// connectEverywhere finds the verdict of a comparison.
func (r *Router) connectEverywhere(w *sender.Webhook, c *comparison) {
	var failure *wire.Error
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

	theirs, via := r.askOthers(w.Webhook)
	<-tried
	if failure == nil {
		c.verdict = reached
		return
	}
	c.verdict = theirs
	c.via = via
	c.code = failure.Code
}

// askOthers lets other nodes connect to a receiver, and returns the verdict for the case that this node can't. The
// node of the current detour stays if it connects, because a change of the node excuses a failed attempt.
func (r *Router) askOthers(w *relay.Webhook) (found verdict, via string) {
	ctx, cancel := context.WithTimeout(r.ctx, connectTimeout+headStart)
	defer cancel()

	nodes := shuffled(r.opt.Peers.OtherNodes())
	if i := slices.Index(nodes, r.route(w)); i > 0 {
		nodes[0], nodes[i] = nodes[i], nodes[0]
	}
	nodes = nodes[:min(len(nodes), maxAsked)]

	verdicts := make([]chan verdict, len(nodes))
	for i, node := range nodes {
		verdicts[i] = make(chan verdict, 1)
		r.wg.Go(func() { verdicts[i] <- r.askToConnect(ctx, node, w) })
	}

	for i, node := range nodes {
		found = max(found, <-verdicts[i])
		if found == missed {
			return missed, node
		}
	}
	return found, ""
}

// shuffled returns a copy in random order.
func shuffled[T any](all []T) []T {
	all = slices.Clone(all)
	rand.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	return all
}
