//go:build e2e

package arrivaltest

import (
	"fmt"
	"math"
	"math/bits"
	"slices"
	"time"
)

// These figures are the manual's.
const (
	holdAfter     = 20 // failed requests in a row,
	holdAfterTime = 30 * time.Second
	probeEvery    = 30 * time.Second
	// autoReplayWithin is the time from the first success after an outage to its replay, if one has just run.
	autoReplayWithin = 75 * time.Second
	halvingWait      = 3 * time.Second // of a failed batch
	acceptsFor       = time.Minute     // after a success, "slow down" uses no attempt,
	maxSlowDowns     = 5               // this often for an event
)

// slack is the wait that needs no explanation.
const slack = 5 * time.Second

// verdict judges a shop by what its receiver has seen.
type verdict struct {
	*shop
	nodes, partitions int
	listed            map[string]bool // final failures, by event id
	holds             []period        // in which the circuit breaker may have been open
	excused           []period        // in which nothing needs to arrive
	faults            []string
}

func (s *shop) check(nodes, partitions int) {
	v := verdict{shop: s, nodes: nodes, partitions: partitions, listed: s.failures()}
	s.mu.Lock()
	defer s.mu.Unlock()

	v.findHolds()
	v.excused = []period{s.Pause, s.Outage}
	if s.Down == asksToWait {
		v.excused[1].to += retryAfter
	}

	// An outage lasts until the receiver has worked off the queue that it has left.
	for _, r := range v.requests {
		if s.Workers > 0 && s.Down != 0 && r.from >= s.Outage.to {
			if !r.noRoom {
				break
			}
			v.excused[1].to = max(v.excused[1].to, r.to)
		}
	}

	keyFreeAt := map[string]time.Duration{}
	for n, e := range s.events[:s.published] {
		ready := max(e.at, keyFreeAt[e.key])
		var ended time.Duration
		if e.bad {
			ended = v.checkBadEvent(n, ready)
		} else {
			ended = v.checkGoodEvent(n, ready)
		}
		if s.Ordered && e.key != "" {
			keyFreeAt[e.key] = ended
		}
	}
	v.checkResend()
	v.report()
}

func (v *verdict) fail(format string, args ...any) {
	v.faults = append(v.faults, fmt.Sprintf(format, args...))
}

func (v *verdict) report() {
	if len(v.faults) > 0 {
		v.t.Errorf("-arrival.only %d: %s; %d faults in all\n%+v\n%+v\nholds: %v",
			v.number, v.faults[0], len(v.faults), v.settings, v.troubles, v.holds)
	}
	if *only < 0 && len(v.faults) == 0 { // alone, a scenario may take another course
		return
	}

	for _, r := range v.requests {
		line := fmt.Sprintf("%.2f s: %d for", r.from.Seconds(), r.answer)
		for _, e := range r.events {
			line += fmt.Sprintf(" #%d(%s %s %d)", slices.Index(v.events, e), e.kind, e.key, e.shop)
		}
		v.t.Log(line)
	}
}

// findHolds finds the runs of failures that look like an outage.
func (v *verdict) findHolds() {
	byEnd := slices.SortedStableFunc(slices.Values(v.requests), func(a, b *request) int { return int(a.to - b.to) })
	var first time.Duration
	failed, open := 0, false

	for _, r := range byEnd {
		good := slices.ContainsFunc(r.events, func(e *event) bool { return !e.bad })
		succeeded := r.accepted() && good
		if !succeeded && r.answer.blamesEvent() {
			continue
		}

		if succeeded {
			if open {
				v.holds[len(v.holds)-1].to = r.to
			}
			failed = 0
			open = false
			continue
		}

		if failed == 0 {
			first = r.to
		}
		failed++

		// Nodes report their results a moment late, so the cluster may count a few failures from before a success.
		if !open && failed >= holdAfter-2 && r.to-first >= holdAfterTime-timeout {
			v.holds = append(v.holds, period{r.to, runTime})
			open = true
		}
	}
}

// checkGoodEvent checks the wait before each request of an event that may be sent from the time ready on. It returns
// when the event has freed its ordering key.
func (v *verdict) checkGoodEvent(n int, ready time.Duration) time.Duration {
	e := v.events[n]
	var inOutage, noRoom, withBadEvents int
	var counted bool // a lack of room may have used up an attempt

	for i := 0; ; i++ {
		// Only an outage may use up the attempts of a good event, and only until the breaker opens.
		mayHaveFailed := inOutage > 0 && i >= v.Attempts && !v.isHeld(e.requests[0].from) ||
			counted && i >= v.Attempts
		switch {
		case mayHaveFailed && !v.AutoReplay:
			return v.endOfSchedule(e, ready)
		case mayHaveFailed:
			ready = max(ready, v.firstSuccessAfter(v.Outage.to)) + autoReplayWithin
		}

		if i == len(e.requests) {
			v.checkWait(n, period{ready, runTime}, i > 0)
			return runTime
		}

		r := e.requests[i]
		v.checkWait(n, period{ready, r.from}, i > 0)
		switch {
		case r.accepted():
			return r.to
		case r.inOutage:
			inOutage++
			ready = min(r.to+v.retryDelay(i), v.endOfHoldAfter(r))
		case r.noRoom:
			noRoom++
			counted = counted || noRoom > maxSlowDowns || !v.isSlowDown(r)
			ready = r.to + slowDownDelay(i)
			if counted {
				ready = r.to + v.retryDelay(i)
			}
		default:
			withBadEvents++
			ready = r.to + halvingWait
		}

		if withBadEvents > v.maxRequests()*(1+min(inOutage, 1)) {
			v.fail("event %d was sent %d times together with bad ones", n, withBadEvents)
		}
	}
}

// retryDelay returns the longest wait after an event's request with an index.
func (v *verdict) retryDelay(i int) time.Duration {
	delay := v.RetryDelay
	if delay == 0 {
		delay = time.Duration(5.5 * math.Pow(4, float64(min(i, 4))) * float64(time.Second))
	}
	if v.mayAskToSlowDown() {
		return max(delay, slowDownDelay(i))
	}
	return delay
}

func slowDownDelay(i int) time.Duration { return time.Duration(max(i, 1)) * 1500 * time.Millisecond }

func (v *verdict) mayAskToSlowDown() bool {
	return v.Limit+v.Workers > 0 || v.Down == 503 || v.Down == asksToWait
}

// isSlowDown reports whether a request without room must not use up an attempt, because the receiver accepts others.
func (v *verdict) isSlowDown(r *request) bool {
	var last *request
	refusedBefore := false
	for _, other := range v.requests {
		if other.answer == 200 && other.to < r.to-time.Second {
			last = other
		}
	}
	if last == nil || r.from-last.from > acceptsFor {
		return false
	}

	for _, other := range v.requests {
		refusedBefore = refusedBefore || other.noRoom && other.to < last.from && r.to-other.to < probeEvery
	}
	if v.nodes > 1 && !refusedBefore {
		return false // nodes share their successes only after a failure
	}

	switch r.answer {
	case 503:
		return refusedBefore
	case hangs:
		return v.Bad == 0 && last.to-last.from > timeout/2
	}
	return true
}

// endOfHoldAfter returns when a hold has ended that was certainly open in the outage of a request, or runTime.
func (v *verdict) endOfHoldAfter(r *request) time.Duration {
	if len(v.holds) != 1 || !v.isHeld(v.Outage.to-1) {
		return runTime
	}
	return max(r.to, v.holds[0].to)
}

// endOfSchedule returns the latest time at which a delivery that may have failed can have ended.
func (v *verdict) endOfSchedule(e *event, ready time.Duration) time.Duration {
	if i := slices.IndexFunc(e.requests, (*request).accepted); i >= 0 && !e.bad {
		return e.requests[i].to
	}
	if !v.listed[v.eventID(slices.Index(v.events, e))] {
		return runTime
	}
	return max(ready, e.requests[len(e.requests)-1].to)
}

// maxRequests returns how often a delivery is sent at most, including the halves of its batch.
func (v *verdict) maxRequests() int {
	n := v.Attempts + bits.Len(uint(v.Batch))
	if v.Pause.to > 0 {
		n += bits.Len(uint(v.Batch)) // a changed webhook starts with full batches again
	}
	if v.Batch > 0 && v.RetryDelay != time.Second && !v.Bad.blamesEvent() {
		n += min(v.Batch, int(holdAfterTime/halvingWait)) // while nothing succeeds, one event at a time leaves the batch
	}
	if v.Workers > 0 && (v.Bad == hangs || v.Bad == closesConnection) {
		n += maxSlowDowns // these attempts may time out as if they had waited in the queue
	}
	if v.Bad == closesConnection {
		return 2 * n // a request is repeated if its connection was not new
	}
	return n
}

// checkBadEvent checks that a bad event becomes a listed failure, unless the receiver may be down. It returns when the
// event has freed its ordering key.
func (v *verdict) checkBadEvent(n int, ready time.Duration) time.Duration {
	e := v.events[n]
	ended := v.endOfSchedule(e, ready)
	mayBeDown := !v.Bad.blamesEvent() && (len(v.holds) > 0 || v.AutoReplay)
	if mayBeDown || v.AutoReplay && v.Bad == refusesItem { // a receiver that is down may refuse each item
		return ended
	}

	counted := 0
	for i, r := range e.requests {
		ready = r.to + v.retryDelay(i)
		if !r.inOutage && !r.noRoom {
			counted++
		}

		repeated := i > 0 && e.requests[i-1].answer == closesConnection && e.requests[i-1].to == r.from
		if repeated && r.noRoom { // both requests are one attempt, which has come too fast
			counted--
		}
	}

	schedules := 1
	if v.Job != "" {
		schedules++
	}
	if v.AutoReplay {
		schedules++
	}

	earlyRetries := len(v.holds) // the end of a hold or a pause adds an attempt
	if v.Pause.to > 0 {
		earlyRetries++
	}
	if counted > schedules*v.maxRequests()+earlyRetries {
		v.fail("bad event %d was sent %d times", n, counted)
	}

	mayBeReplayed := schedules > 1 && len(e.requests) >= v.Attempts
	if !v.listed[v.eventID(n)] && !mayBeReplayed {
		v.checkWait(n, period{ready, runTime}, len(e.requests) > 0)
	}
	return ended
}

// isHeld reports whether the breaker has certainly been open for some time.
func (v *verdict) isHeld(at time.Duration) bool {
	const certain = 2 * holdAfter // an attempt may make two requests
	failed := slices.DeleteFunc(slices.Clone(v.requests), func(r *request) bool { return !r.inOutage })
	if certain >= len(failed) || !v.Outage.has(at) {
		return false
	}

	return slices.ContainsFunc(failed[certain:], func(r *request) bool {
		return r.from > failed[0].to+timeout+holdAfterTime && r.to+time.Second < at
	})
}

func (v *verdict) firstSuccessAfter(at time.Duration) time.Duration {
	for _, r := range v.requests {
		if r.from >= at && r.answer == 200 {
			return r.to
		}
	}
	return runTime
}

// checkWait checks one wait of an event for its next request.
func (v *verdict) checkWait(n int, wait period, isRetry bool) {
	wait = v.withoutJob(n, wait)
	if wait.to-wait.from <= slack {
		return
	}

	// While all requests time out, the newest event of a group goes first.
	newestFirst := v.Bad == hangs || v.Down == hangs

	// An automatic replay queues behind the resent events that wait already.
	older := func(r *request, e *event) bool {
		takesTurns := !isRetry && !newestFirst && r == e.requests[0] && v.groupOf(e) != v.groupOf(v.events[n])
		return e.at <= wait.from && !takesTurns && (isRetry && v.AutoReplay || !v.isResend(r, e))
	}
	if bound := v.bound(wait, isRetry, older); wait.to-wait.from > bound {
		v.fail("event %d waited %v, which is more than %v", n, wait, bound)
	}
}

func (v *verdict) isResend(r *request, e *event) bool {
	first := slices.IndexFunc(e.requests, (*request).accepted)
	return !e.bad && first >= 0 && e.requests[first].from < r.from
}

// bound returns how long a wait may last. older reports whether an event in a request is work that came before.
func (v *verdict) bound(wait period, isRetry bool, older func(*request, *event) bool) time.Duration {
	overlap := func(p period) time.Duration { return max(0, min(p.to, wait.to)-max(p.from, wait.from)) }

	// Each partition may have a turn first, and each of these requests may hang.
	work := time.Duration(v.partitions) * v.cost(v.Latency)
	if v.Bad == hangs {
		work = time.Duration(v.partitions) * v.cost(timeout)
	}
	for _, r := range v.requests {
		if overlap(r.period) > 0 && slices.ContainsFunc(r.events, func(e *event) bool { return older(r, e) }) {
			work += v.cost(r.to - r.from)
		}
	}

	if !isRetry {
		work *= time.Duration(v.countGroups())
	}

	bound := slack + v.shares()*work
	for _, p := range v.excused {
		bound += overlap(p)
	}
	for _, hold := range v.holds {
		bound += min(overlap(hold), v.heldFor(hold, isRetry))
	}
	return bound
}

// cost returns for how long a request uses the webhook's limits.
func (v *verdict) cost(took time.Duration) time.Duration {
	slots := v.MaxInFlight
	if v.Down != 0 || v.Pause.to > 0 || len(v.holds) > 0 || v.Workers > 0 {
		slots = min(slots, 2) // deliveries start slowly after these
	}
	if v.Workers > 0 && v.Bad == hangs {
		slots = 1 // once the queue has overflowed, these timeouts count as its own
	}

	const handover = 20 * time.Millisecond // of a slot to another node
	cost := (took + handover) / time.Duration(slots)
	if v.Rate > 0 {
		cost += time.Second / time.Duration(v.Rate)
	}
	if v.Limit > 0 {
		cost += time.Second / time.Duration(v.Limit)
	}
	return cost
}

// shares returns how many kinds of deliveries take turns.
func (v *verdict) shares() time.Duration {
	n := time.Duration(1)
	fails := v.Bad != 0 || v.Down != 0 || v.Limit+v.Workers > 0
	if fails {
		n++
	}
	if v.Job != "" || fails && v.AutoReplay || len(v.holds) > 0 {
		n++
	}

	if n > 1 && v.partitions > 1 {
		n *= 2 // they take turns in each partition, and between them
	}
	if v.Ordered {
		n *= 2 // ordering keys take turns too
	}
	return n
}

// heldFor returns how long a hold may delay a delivery that the receiver would accept.
func (v *verdict) heldFor(hold period, isRetry bool) time.Duration {
	aboutReceiver := v.Down == 401 || v.Down == 503 || v.Down == asksToWait
	switch {
	case isRetry && v.Bad != 0:
		return longestPause + timeout // the probes may be bad events, so the next good one ends the hold
	case isRetry, aboutReceiver && hold.from < v.Outage.to+timeout, v.Limit > 0:
		return probeEvery + timeout
	}
	return 0
}
