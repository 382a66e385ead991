package deliver

import (
	"runtime"
	"time"
)

// burstRest lets bursts use only the CPU time that quiet webhooks leave. Taking turns is not enough, because Go's
// scheduler has no priorities: at each step from its publish to its receiver, an order would wait behind all requests
// of a burst that are ready to run.
//
// While both have deliveries, bursts start their attempts in passes. The rest between two passes grows with the time
// that goroutines wait for a core. Engine.mu guards all fields.
type burstRest struct {
	burstAt time.Time // when a burst last started an attempt
	quietAt time.Time // when a quiet lane last got a delivery during a burst
	started int       // attempts in this pass
	resting bool
	lanes   []*lane // that wait for the next pass
}

const (
	// restFor is how long bursts rest regularly after a delivery of a quiet lane.
	restFor = 2 * time.Second
	// attemptsPerCore is the size of a pass.
	attemptsPerCore = 16
	// A rest takes as long as a goroutine has just waited for a core, and maxRest at most.
	maxRest = 100 * time.Millisecond
)

// inBurst reports whether the lane has so many deliveries waiting that a short rest delays none of them noticeably.
func (l *lane) inBurst() bool {
	return l.hasBacklog() || l.queuedNew+len(l.parked) >= l.longQueue()
}

// noteQuiet records that a lane with an empty queue has got a delivery.
func (r *burstRest) noteQuiet(now time.Time) {
	if now.Sub(r.burstAt) < 2*maxRest {
		r.quietAt = now
	}
}

// holdsBack reports whether a lane must wait for the next pass, which then schedules it.
func (r *burstRest) holdsBack(l *lane) bool {
	if !r.resting || !l.inBurst() {
		return false
	}
	if !l.awaitsPass {
		l.awaitsPass = true
		r.lanes = append(r.lanes, l)
	}
	return true
}

// countBurstAttempt ends the pass if the attempt is its last one. The caller holds mu.
func (e *Engine) countBurstAttempt(now time.Time) {
	r := &e.bursts
	r.burstAt = now
	if now.Sub(r.quietAt).Abs() > restFor {
		return
	}

	r.started++
	if r.started >= e.attemptsPerPass {
		r.started = 0
		r.resting = true
		e.stopping.Go(e.restBursts)
	}
}

// restBursts waits for a core, rests accordingly, and begins the next pass.
func (e *Engine) restBursts() {
	began := time.Now()
	runtime.Gosched()
	time.Sleep(min(time.Since(began), maxRest))

	e.mu.Lock()
	defer e.mu.Unlock()
	r := &e.bursts
	r.resting = false
	for _, l := range r.lanes {
		l.awaitsPass = false
		e.schedule(l)
	}
	r.lanes = nil
}
