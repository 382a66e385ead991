package deliver

import (
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/health"
	"github.com/omnisales/edgerelay/relay/internal/deliver/turn"
)

// This file describes lanes to package turn, which decides who goes next. Callers hold Engine.mu.

// rankOf returns the rank of the first delivery of a source.
func (l *lane) rankOf(dl *delivery) turn.Rank {
	category := dl.source.Category()
	if dl.source == turn.FromBacklog && l.backlog.setAside {
		category = turn.Doubtful
	}
	return turn.Rank{Category: category, Since: time.UnixMilli(dl.waitsSince)}
}

var sourcesThatWait = [...]turn.Source{
	turn.FromRetry, turn.FromResend, turn.FromResentKey, turn.FromResendRetry, turn.FromFailure,
}

// arrange holds the sources whose time has not come, and puts the next delivery at the front of the queue.
func (l *lane) arrange() {
	if l.batching.open != nil {
		return
	}

	for _, s := range sourcesThatWait {
		if l.queue.LenOf(s) == 0 {
			continue
		}

		until := l.nextResend(s)
		if s == turn.FromFailure {
			until = l.endpoint.nextAutoResend(l.queue.FirstOf(s))
			l.endpoint.resting = l.endpoint.resting || !until.IsZero() // the next success ends the wait
		}
		if s.HasRetries() {
			until = health.Later(until, l.endpoint.nextProbe())
		}

		held := !l.deleted && !until.IsZero() && l.d.engine.opt.Now().Before(until)
		l.queue.Hold(s, held)
		if held {
			l.endpoint.wakeAt(until)
		}
	}

	l.queue.Arrange(&l.endpoint.order, l.rankOf)
}

// preferNewest lets the newest delivery of the next group go first, if it is the turn of first attempts.
func (l *lane) preferNewest() {
	source := l.queue.At(0).source
	if l.rankOf(l.queue.At(0)).Category != turn.First || l.queue.LenOf(source) == 1 {
		return
	}

	newest := l.queue.LastOf(source)
	l.queue.Prefer(source, func(dl *delivery) bool { return dl == newest })
}

// nextLane returns the lane that gets the turn of l, which can start. Otherwise one partition could take all that the
// webhook's limits allow.
func (ep *endpoint) nextLane(l *lane) *lane {
	if len(ep.lanes) == 1 || l.chainsDone.Len() > 0 {
		return l
	}

	best, _ := l.queue.Next(&ep.order, l.rankOf)
	for _, other := range ep.lanes {
		if other == l || other.queue.Len() == 0 {
			continue
		}

		other.arrange()
		rank, _ := other.queue.Next(&ep.order, other.rankOf)
		if ep.order.Compare(rank, best) < 0 && other.canStart() {
			l = other
			best = rank
		}
	}
	return l
}

// rank returns this node's place in the line for the webhook's limits. Deliveries that could not start anyway don't
// count, because other nodes would wait for them.
func (ep *endpoint) rank() (best turn.Rank) {
	nodeIsBusy := ep.wait.limit == relay.LimitHost || ep.wait.limit == relay.LimitNode
	if nodeIsBusy || ep.draining || ep.engine.draining {
		return best
	}

	var groups turn.GroupID
	for _, l := range ep.lanes {
		groups = groups.And(l.queue.GroupID())
	}

	order := turn.OrderAt(ep.engine.opt.Now(), groups)
	for _, l := range ep.lanes {
		if l.requestsWanted() == 0 || !l.d.partition.HasLease() {
			continue
		}
		if rank, _ := l.queue.Next(&order, l.rankOf); order.Compare(rank, best) < 0 {
			best = rank
		}
	}

	if best.Category == turn.First {
		best.Groups = groups
	}
	return best
}
