package health

import (
	"cmp"
	"math"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// Ramp is the slow start of one node towards one receiver. It begins with few requests and small batches, and raises
// both as far as the answers leave time before the timeout. Pace applies in addition, to all nodes together.
type Ramp struct {
	clustered bool
	isHTTP    bool
	timeout   time.Duration

	gained   float64       // slots beyond those of the start
	events   int           // in a batch; 0: nothing is known yet
	perEvent time.Duration // the least time for an event since the last quiet time; 0: not known
	silent   bool          // all requests have timed out, and none was answered since

	usedAt      time.Time // when more than half of the slots were last in use
	raisedAt    time.Time // when slots were last added, which may be long after the start of the request
	timedOutAt  time.Time // start of the last request that has timed out
	restartedAt time.Time // when all requests last timed out
	hangsUntil  time.Time // requests that start earlier and time out are blamed on their events
}

const (
	// startSlots are few enough for a small server that divides its time among all requests.
	startSlots = 4
	unlimited  = 1 << 20

	// A batch may take these shares of the timeout. While further slots may follow, it needs time to wait in the
	// receiver's queue.
	busyShare    = 0.25
	idleShare    = 2.0 / 3
	longestShare = 0.9

	// cautiousFor is how long after a timeout only busyShare applies.
	cautiousFor = 5 * time.Minute
	// queuedFrom is the factor by which an answer must be slower than the quickest one to have waited behind others.
	queuedFrom = 1.5
	// probedSlots are added after a silence, if the receiver could answer that many in time one after the other.
	probedSlots = 16
	// shortQueue is how many deliveries for each slot of the start may wait behind events that hang. More are an import.
	shortQueue = 8

	quietAfter = 30 * time.Second
	// hangsFor is how long an answer shows that the receiver works while some events make it hang.
	hangsFor = 2 * time.Minute
)

// Configure applies the webhook, and whether other nodes send to its receiver too.
func (r *Ramp) Configure(w *relay.Webhook, clustered bool) {
	r.timeout = w.Timeout()
	r.isHTTP = destination.KindOf(w.URL).Requests
	r.clustered = clustered
}

// start returns the node's part of startSlots. With only one, a single event that hangs would stop the others.
func (r *Ramp) start() int {
	switch {
	case !r.isHTTP: // a broker or a mail server only stores a message, so few slots would save it no work
		return unlimited
	case r.clustered:
		return startSlots / 2
	}
	return startSlots
}

// Slots returns how many requests the node may have in flight.
func (r *Ramp) Slots() int { return r.start() + int(math.Floor(r.gained)) }

// Events returns how many events a batch may have. The first ones are small, because their work is lost if they time
// out.
func (r *Ramp) Events() int { return cmp.Or(r.events, r.start()) }

// Silent reports whether the last requests have all timed out. The next ones should then be other events than those
// that have waited longest, which may all make the receiver hang.
func (r *Ramp) Silent() bool { return r.silent }

// Restart returns to the slots of the start.
func (r *Ramp) Restart() { r.gained = 0 }

// wasBusy reports whether the slots were in use during a request. Otherwise it says nothing about a higher number.
func (r *Ramp) wasBusy(a *Attempt) bool { return !r.usedAt.Before(a.Started) }

// Sent counts the start of a request, which inFlight includes. Slots that have long been unused are taken back.
func (r *Ramp) Sent(inFlight int, now time.Time) {
	switch {
	case 2*inFlight > r.Slots():
		r.usedAt = now
	case now.Sub(Later(r.usedAt, r.raisedAt)) > quietAfter:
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

	eventsIn := func(share float64) float64 {
		return min(float64(a.Events)*share*float64(r.timeout)/float64(took), math.MaxInt32)
	}

	fitting := eventsIn(busyShare)
	hasRoom := !r.wasBusy(a) && a.Started.Sub(r.timedOutAt) > cautiousFor
	if hasRoom && a.Events >= r.Events() { // rounded up, or a small batch that is slow at any size would stay small
		fitting = min(math.Ceil(eventsIn(idleShare)), eventsIn(longestShare))
	}
	r.events = max(r.Events(), int(fitting))

	r.answered(a)
}

// Failed counts an unsuccessful request. last has the answers of all nodes, and waiting counts the requests that
// wait on this one.
func (r *Ramp) Failed(a *Attempt, last Latest, waiting int) {
	switch {
	case a.SlowDown == relay.SlowDownTimeout:
		r.events = min(r.Events(), max(a.Events/4, 1))
		r.timedOutAt = a.Started
		r.timedOut(a, last, waiting)
	case a.SlowDown == 0 && a.Answered:
		r.answered(a)
	}
}

// answered adds up to one slot. With one for each answer, the slots double in each round of requests.
func (r *Ramp) answered(a *Attempt) {
	if r.silent && a.Took < r.timeout/probedSlots { // the receiver has room, so the events have caused the timeouts
		r.hangsUntil = a.Started.Add(hangsFor)
		r.raise(probedSlots, a)
	}
	r.silent = false

	if !r.wasBusy(a) {
		return
	}

	// At worst, the answers slow down by the same factor as the slots rise, and that shows only a round later.
	// So they use only a third of the time that is left.
	timesLeft := float64(r.timeout-a.Took) / float64(max(a.Took, 1))
	gain := min(max(timesLeft/3, 0), 1)

	queued := gain < 1 && r.perEvent > 0 && float64(a.Took) > queuedFrom*float64(r.perEvent)*float64(a.Events)
	if queued {
		gain /= float64(r.Slots())
	}
	r.raise(gain, a)
}

// raise adds slots at the end of a request.
func (r *Ramp) raise(slots float64, a *Attempt) {
	r.gained += slots
	r.raisedAt = a.Started.Add(a.Took)
}

// timedOut starts again if nothing was answered during the request, unless events are the likelier cause.
func (r *Ramp) timedOut(a *Attempt, last Latest, waiting int) {
	inProgress := a.Started.Add(a.Took / 4) // a request that started with it may just have been the last good one
	overtaken := last.Answered.After(inProgress)
	hadLittleLoad := r.Slots() <= 2*startSlots && waiting <= shortQueue*r.start() && last.Answered.After(r.restartedAt)

	mayHang := !a.TooFast && a.Events == 1
	if mayHang && (overtaken || hadLittleLoad) {
		r.hangsUntil = last.Answered.Add(hangsFor)
	}

	switch {
	case mayHang && a.Started.Before(r.hangsUntil):
		if r.wasBusy(a) { // good events wait behind those that hang
			r.raise(startSlots, a)
		}
	case last.Answered.Add(last.Took).Before(inProgress):
		r.Restart()
		r.restartedAt = a.Started
		r.silent = true
		if r.clustered && r.wasBusy(a) { // two from each node may have been too many
			r.gained = -1
		}
	}
}
