package deliver

import (
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// This file keeps a replay job from bringing back an old state. With relay.LatestOnly, a delivery of a job is skipped
// if a newer event of its subject has arrived or is on its way. Callers hold Engine.mu.

// successors has the newest event of each subject that the webhook has got or will get. No index finds events by their
// key, so it is read from the log, backwards, and exists only while a job needs it.
type successors struct {
	queues *orderQueues
	latest *relay.LatestOnly
	newest map[subject]version

	readFrom uint64 // events from this sequence on are in newest
	wanted   uint64 // the oldest event that was asked about
	usedAt   time.Time
	skips    []*relay.Outcome // the next step returns them
	queued   bool             // it is in Dispatcher.steps

	newerSets newerSets
}

// keepSuccessors is how long successors stay after their last use.
const keepSuccessors = time.Minute

// mayHaveSuccessor reports whether a delivery must be compared with later events before it starts.
func (l *lane) mayHaveSuccessor(dl *delivery) bool {
	resent := relay.IsResentGroup(dl.orderingGroup) && !dl.resentByID()
	return resent && l.sendsLatestOnly() && isListed(l.ordering.latest, dl.eventType)
}

// awaitsSuccessors reports whether a delivery must wait until the events after it are read, and has them read.
func (l *lane) awaitsSuccessors(dl *delivery) bool {
	if !l.mayHaveSuccessor(dl) {
		return false
	}

	o := l.ordering
	if o.successors == nil {
		next := l.d.newest + 1
		o.successors = &successors{queues: o, latest: o.latest, newest: map[subject]version{}, readFrom: next, wanted: next}
		o.successors.newerSets.readThrough = map[int]uint64{}
		o.successors.dropLater()
	}

	s := o.successors
	s.usedAt = time.Now()
	s.wanted = min(s.wanted, dl.sequence)
	s.requestStep()
	return s.awaitsNewerSets() || dl.sequence < s.readFrom
}

// skipIfReplaced removes the first delivery of the queue and has it recorded as superseded, if it has a successor.
func (l *lane) skipIfReplaced() bool {
	dl := l.queue.At(0)
	if !l.mayHaveSuccessor(dl) || l.isExpired(dl) || l.awaitsSuccessors(dl) {
		return false
	}

	s := l.ordering.successors
	successor, found := s.newest[dl.subject()]
	if !found || !successor.replaces(dl.version(), s.latest) {
		return false
	}

	s.skips = append(s.skips, supersededOutcome(l.popFirst(), successor.id))
	s.requestStep()
	return true
}

// note adds an event that the webhook has got or will get.
func (s *successors) note(of subject, v version) {
	if known, found := s.newest[of]; !found || v.replaces(known, s.latest) {
		s.newest[of] = v
	}
}

// notePage notes the listed events of a page. It takes Engine.mu.
func (s *successors) notePage(page partitionstate.SuccessorPage) {
	var listed []*windowEvent
	for _, e := range page.Events {
		if isListed(s.latest, e.Type) {
			listed = append(listed, newWindowEvent(e))
		}
	}

	engine := s.queues.lane.d.engine
	engine.mu.Lock()
	defer engine.mu.Unlock()

	s.usedAt = time.Now()
	for _, e := range listed {
		v := e.version()
		v.setsAhead = page.SetsAhead
		s.note(e.subject(), v)
	}
}

// inUse reports whether deliveries may still wait for s.
func (s *successors) inUse() bool {
	o := s.queues
	return o.successors == s && o.lane.ordering == o && !o.lane.d.stopped
}

func (s *successors) requestStep() {
	if !s.queued && (s.wanted < s.readFrom || len(s.skips) > 0) {
		s.queued = true
		s.queues.lane.requestStep(s)
	}
}

// step implements latestStep. It reads the next older events.
func (s *successors) step() (skips []*relay.Outcome, work int, err error) {
	l := s.queues.lane
	if !s.inUse() {
		s.wanted = s.readFrom
	}

	if end := s.readFrom; s.wanted < end {
		from := end - min(end-s.wanted, maxRun)
		work = int(end - from)

		l.d.engine.mu.Unlock()
		var found []*relay.Event
		found, err = partitionstate.Successors(l.d.partition.Reader(), l.webhook, from, end)
		s.notePage(partitionstate.SuccessorPage{Events: found})
		l.d.engine.mu.Lock()

		if err == nil {
			s.readFrom = from
			l.d.engine.schedule(l)
		}
	}

	skips, s.skips = s.skips, nil
	s.queued = false
	s.requestStep()
	return skips, work, err
}

// dropLater frees the memory when no job uses it any more.
func (s *successors) dropLater() {
	o := s.queues
	o.after(keepSuccessors, func() {
		switch {
		case !s.inUse():
		case s.queued || time.Since(s.usedAt) < keepSuccessors:
			s.dropLater()
		default:
			o.successors = nil
		}
	})
}
