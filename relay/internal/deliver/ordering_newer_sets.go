package deliver

import "time"

// newerSets is how far a closed partition has read the successors in newer partition sets. The dispatcher isn't told
// of events in other partitions, so the read is repeated while deliveries of a job wait.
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

const (
	// newerSetsValidFor is how long a read counts as current. An event that is accepted during the read or within this
	// time races with the resent one, as it would with a request in flight.
	newerSetsValidFor = 100 * time.Millisecond
	// newerSetsRetry is the pause after a read has failed.
	newerSetsRetry = time.Second
)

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
		d.engine.opt.Logger.Debug("failed to ask newer partitions", "error", err)
		pause = newerSetsRetry
	} else {
		s.setNewerSetsStatus(newerSetsCurrent)
	}

	select {
	case <-time.After(pause):
		s.setNewerSetsStatus(newerSetsOutdated)
	case <-d.ctx.Done():
	}
}

// setNewerSetsStatus changes the status, and has the lane look at its deliveries again. It takes Engine.mu.
func (s *successors) setNewerSetsStatus(status newerSetsStatus) {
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

	for repeated := false; ; {
		began := time.Now()
		pages, err := l.d.partition.NewerSuccessors(l.webhook, s.newerSets.readThrough)
		if err != nil {
			return err
		}

		more := false
		for partition, page := range pages {
			s.notePage(page)
			s.newerSets.readThrough[partition] = page.Through
			more = more || page.More
		}

		l.d.engine.mu.Lock()
		inUse := s.inUse()
		l.d.engine.mu.Unlock()

		// While one partition elects a leader, the answers of the others become outdated. Such a read is repeated only
		// once, because every read between distant nodes is slow.
		outdated := time.Since(began) > newerSetsValidFor && !repeated
		if !inUse || !more && !outdated {
			return nil
		}
		repeated = !more
	}
}
