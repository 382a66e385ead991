package deliver

import "time"

// newerSets is how far a closed partition has read the successors in newer partition sets. Their events don't pass its
// dispatcher, so it reads them again and again while deliveries of a job wait.
type newerSets struct {
	status      newerSetsStatus // Engine.mu guards it
	readThrough map[int]uint64  // by partition; only the goroutine of refreshNewerSets uses it
}

type newerSetsStatus uint8

const (
	newerSetsOutdated newerSetsStatus = iota
	newerSetsReading
	newerSetsCurrent // only then do deliveries of jobs start
)

// newerSetsValidFor is how long a read counts as current. An event that is accepted within this time races with the
// resent one, as it would with a request in flight.
const newerSetsValidFor = 100 * time.Millisecond

// awaitsNewerSets reports whether deliveries must wait until the newer partition sets are read, and has them read.
func (s *successors) awaitsNewerSets() bool {
	l := s.queues.lane
	if l.d.closedAt == 0 {
		return false
	}

	if s.newerSets.status == newerSetsOutdated && !l.paused {
		s.newerSets.status = newerSetsReading
		go s.refreshNewerSets() // as with predecessorCheck, Dispatcher.Stop doesn't wait for other nodes
	}
	return s.newerSets.status != newerSetsCurrent
}

// refreshNewerSets reads the newer sets, and lets the result become outdated again. It takes Engine.mu.
func (s *successors) refreshNewerSets() {
	d := s.queues.lane.d

	pause := newerSetsValidFor
	if err := s.readNewerSets(); err != nil {
		d.engine.opt.Logger.Debug("failed to ask later partitions", "error", err)
		pause = maxPredecessorPause
	} else {
		s.setNewerSets(newerSetsCurrent)
	}

	select {
	case <-time.After(pause):
		s.setNewerSets(newerSetsOutdated)
	case <-d.ctx.Done():
	}
}

// setNewerSets changes the status, and has the lane look at its deliveries again. It takes Engine.mu.
func (s *successors) setNewerSets(status newerSetsStatus) {
	l := s.queues.lane
	l.d.engine.mu.Lock()
	defer l.d.engine.mu.Unlock()

	s.newerSets.status = status
	if !l.d.stopped {
		l.d.engine.schedule(l)
	}
}

// readNewerSets notes the successors up to the newest events. It takes Engine.mu.
func (s *successors) readNewerSets() error {
	l := s.queues.lane
	mu := &l.d.engine.mu
	mu.Lock()
	defer mu.Unlock()

	for more := true; more && s.inUse(); {
		mu.Unlock()
		pages, err := l.d.partition.NewerSuccessors(l.webhook, s.newerSets.readThrough)
		mu.Lock()
		if err != nil {
			return err
		}

		more = false
		s.usedAt = time.Now()
		for partition, page := range pages {
			for _, e := range page.Events {
				s.note(newWindowEvent(e), partition)
			}
			s.newerSets.readThrough[partition] = page.Through
			more = more || page.More
		}
	}
	return nil
}
