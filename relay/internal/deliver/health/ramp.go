package health

import (
	"cmp"
	"math"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// Ramp is the slow start of one node towards one receiver. It begins with few requests and small batches, and raises
// both as far as the answers leave time before the timeout. Pace applies in addition, to all nodes together.
type Ramp struct {
	clustered bool
	timeout   time.Duration

	gained   float64       // slots beyond those of the start
	events   int           // in a batch; 0: nothing is known yet
	perEvent time.Duration // the least time for an event since the last quiet time; 0: not known

	usedAt      time.Time // when more than half of the slots were last in use
	restartedAt time.Time // when all requests last timed out
	hangsUntil  time.Time // requests that start earlier and time out are blamed on their events
}

const (
	// startSlots are few enough for a small server that divides its time among all requests.
	startSlots = 4

	quietAfter = 30 * time.Second
	// hangsFor is how long an answer shows that the receiver works while some events make it hang.
	hangsFor = 2 * time.Minute
)

// Configure applies the webhook's timeout, and whether other nodes send to the receiver too.
func (r *Ramp) Configure(timeout time.Duration, clustered bool) {
	r.timeout = timeout
	r.clustered = clustered
}

// start returns the node's part of startSlots. With only one, a single event that hangs would stop the others.
func (r *Ramp) start() int {
	if r.clustered {
		return startSlots / 2
	}
	return startSlots
}

// Slots returns how many requests the node may have in flight.
func (r *Ramp) Slots() int { return r.start() + int(r.gained) }

// Events returns how many events a batch may have. The first ones are small, because their work is lost if they time
// out.
func (r *Ramp) Events() int { return cmp.Or(r.events, r.start()) }

// Restart returns to the slots of the start.
func (r *Ramp) Restart() { r.gained = 0 }

// wasBusy reports whether the slots were in use during a request. Otherwise it says nothing about a higher number.
func (r *Ramp) wasBusy(a *Attempt) bool { return !r.usedAt.Before(a.Started) }

// Sent counts the start of a request, which inFlight includes. Slots that have long been unused are taken back.
func (r *Ramp) Sent(inFlight int, now time.Time) {
	switch {
	case 2*inFlight > r.Slots():
		r.usedAt = now
	case now.Sub(r.usedAt) > quietAfter:
		r.gained = float64(max(2*inFlight-r.start(), 0))
		r.perEvent = 0
	}
}

// Accepted counts a successful request.
func (r *Ramp) Accepted(a *Attempt) {
	took := max(a.Took, time.Microsecond)
	if each := took / time.Duration(a.Events); r.perEvent == 0 || each < r.perEvent {
		r.perEvent = each
	}

	// While further slots may follow, batches leave them time to wait in the receiver's queue.
	target := r.timeout / 4
	if a.Events >= r.Events() && !r.wasBusy(a) {
		target = r.timeout * 2 / 3
	}
	fitting := min(time.Duration(a.Events)*target/took, math.MaxInt32)
	r.events = max(r.Events(), int(fitting))

	r.answered(a)
}

// Failed counts an unsuccessful request. last has the answers of all nodes.
func (r *Ramp) Failed(a *Attempt, last Latest) {
	switch {
	case a.SlowDown == relay.SlowDownTimeout:
		r.events = min(r.Events(), max(a.Events/4, 1))
		r.timedOut(a, last)
	case a.SlowDown == 0 && a.Answered:
		r.answered(a)
	}
}

// answered adds up to one slot. With one for each answer, the slots double in each round of requests.
func (r *Ramp) answered(a *Attempt) {
	if !r.wasBusy(a) {
		return
	}

	// At worst, the answers slow down by the same factor as the slots rise, and that shows only a round later.
	timesLeft := float64(r.timeout-a.Took) / float64(max(a.Took, 1))
	gain := min(max(timesLeft/3, 0), 1)

	queued := gain < 1 && r.perEvent > 0 && a.Took > r.perEvent*time.Duration(a.Events)*3/2
	if queued {
		gain /= float64(r.Slots())
	}
	r.gained += gain
}

// timedOut starts again if nothing was answered during the request, unless events are the likelier cause.
func (r *Ramp) timedOut(a *Attempt, last Latest) {
	overtaken := last.Answered.After(a.Started.Add(a.Took / 4))
	hadLittleLoad := r.Slots() <= 2*startSlots && last.Answered.After(r.restartedAt)
	mayHang := !a.TooFast && a.Events == 1
	if mayHang && (overtaken || hadLittleLoad) {
		r.hangsUntil = last.Answered.Add(hangsFor)
	}

	switch {
	case mayHang && a.Started.Before(r.hangsUntil):
		if r.wasBusy(a) { // good events wait behind those that hang
			r.gained += startSlots
		}
	case last.Answered.Add(last.Took).Before(a.Started.Add(a.Took / 4)):
		r.Restart()
		r.restartedAt = a.Started
	}
}
