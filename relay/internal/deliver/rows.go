package deliver

import (
	"errors"
	"maps"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/turn"
	"github.com/omnisales/edgerelay/relay/internal/queue"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// This file brings deliveries that have a row into their lane. A lane reads them only when it is about to attempt them.

const (
	// minReadAhead is how many rows a lane reads at once if none of its attempts ends.
	minReadAhead = 4
	// bytesPerLoad and rowsPerLoad limit the events that are loaded before the lane has said that it has room for them.
	bytesPerLoad = 1 << 20
	rowsPerLoad  = 64
	// deliveryOverhead is about the memory of a delivery and its event, without the body.
	deliveryOverhead = 512
	// ownPart is the part of the limit for parked deliveries that a lane may use, whatever the others use.
	ownPart = 256
)

// readAhead returns how many deliveries to read at once: what the lane attempts in about a second, or one batch.
// So the backlogs of receivers that hang or fail take little memory.
func (l *lane) readAhead() int {
	return min(max(l.throughput.recent(), minReadAhead, l.eventsPerBatch()), max(l.longQueue()/2, 1))
}

// longQueue returns from how many deliveries on the lane's queue counts as long. They can fill two batches, unless
// their bodies would be larger than the window.
func (l *lane) longQueue() int {
	byNumber := max(l.d.engine.bounds.laneParked, 2*l.batching.maxEvents())
	return min(byNumber, int(l.d.engine.bounds.bytes)/max(l.typicalBody, 1))
}

// noteBody adds a delivery to typicalBody.
func (l *lane) noteBody(dl *delivery) {
	const averagedOver = 32
	l.typicalBody += (len(dl.body) - l.typicalBody) / averagedOver
}

// park records that a delivery with a row is in memory.
func (l *lane) park(dl *delivery) {
	l.unpark(dl.sequence)
	l.parked[dl.sequence] = dl
	l.unlist(dl)
	dl.parkedBytes = int32(len(dl.body) + deliveryOverhead)
	l.parkedBytes += int64(dl.parkedBytes)
	l.d.parkedBytes += int64(dl.parkedBytes)
}

// unpark undoes park, and returns the delivery or nil.
func (l *lane) unpark(sequence uint64) *delivery {
	dl := l.parked[sequence]
	if dl != nil {
		delete(l.parked, sequence)
		l.parkedBytes -= int64(dl.parkedBytes)
		l.d.parkedBytes -= int64(dl.parkedBytes)
	}
	return dl
}

// hasMemoryFor reports whether the lane may park another delivery. The lanes of a partition share one limit. Beyond
// it, a lane still gets what it needs for the next request of each source, so none waits for another.
func (l *lane) hasMemoryFor(s turn.Source) bool {
	limit := l.d.engine.bounds.bytes
	return l.d.parkedBytes < limit || l.parkedBytes < limit/ownPart ||
		l.queue.LenOf(s) == 0 || l.queue.Len() < l.eventsPerBatch()
}

// hasRows reports whether a source has rows that the lane has not read.
func (l *lane) hasRows(s turn.Source) bool {
	switch s {
	case turn.FromBacklog:
		return l.hasDueBacklog()
	case turn.FromKey, turn.FromResentKey:
		return l.ordering != nil && l.ordering.wanting(s).Len() > 0
	}
	return l.due(s) != nil && l.due(s).Len() > 0
}

// due returns the list of a source's unread rows, or nil if the source has no such list.
func (l *lane) due(s turn.Source) *queue.Numbers {
	switch s {
	case turn.FromHold:
		return &l.dueUnheld
	case turn.FromDoubt:
		return &l.dueDoubtful
	case turn.FromRetry:
		return &l.dueRetries
	case turn.FromResend:
		return &l.dueResends
	case turn.FromResendRetry:
		return &l.dueResendRetries
	case turn.FromFailure:
		return &l.dueFailures
	}
	return nil
}

var sourcesOfRows = []turn.Source{
	turn.FromBacklog, turn.FromHold, turn.FromDoubt, turn.FromRetry, turn.FromResend, turn.FromResendRetry,
	turn.FromFailure, turn.FromKey, turn.FromResentKey,
}

func (l *lane) hasAnyRows() bool { return slices.ContainsFunc(sourcesOfRows, l.hasRows) }

// wantsRows reports whether the lane is about to run out of the deliveries of a source.
func (l *lane) wantsRows(s turn.Source) bool {
	if !l.hasRows(s) || l.paused {
		return false
	}
	return (l.runsLow(s) || l.lacksGroups(s)) && l.hasMemoryFor(s)
}

func (l *lane) runsLow(s turn.Source) bool {
	return l.queue.LenOf(s) <= l.readAhead()/2 || l.queue.Len() < l.eventsPerBatch()
}

func (l *lane) wantsAnyRows() bool { return slices.ContainsFunc(sourcesOfRows, l.wantsRows) }

// refillLanes reads rows for the lanes that have few deliveries left in memory.
func (d *Dispatcher) refillLanes() (err error) {
	e := d.engine
	e.mu.Lock()
	var steps []func() error
	now := e.opt.Now()
	for l := range d.needMaintenance {
		l.throughput.measure(now)
		switch {
		case l.ordering != nil && l.ordering.rowsUnknown:
			steps = append(steps, l.findOrderedRows)
		case !l.wantsAnyRows():
		case l.blocked():
			l.rest()
		default:
			steps = append(steps, l.refill)
		}
	}
	e.mu.Unlock()

	for _, step := range steps {
		err = errors.Join(err, step())
	}
	return err
}

// refill reads once from each source that runs low.
func (l *lane) refill() error {
	for _, s := range sourcesOfRows {
		if err := l.refillFrom(s); err != nil {
			return err
		}
	}

	l.d.engine.mu.Lock()
	defer l.d.engine.mu.Unlock()
	l.requestEvents()
	l.updateMaintenance()
	l.dropIfDeleted()
	if l.wantsAnyRows() { // the rows that were read may have been ordered or settled
		l.d.wake()
	}
	return nil
}

func (l *lane) refillFrom(s turn.Source) error {
	l.d.engine.mu.Lock()
	wanted := l.wantsRows(s)
	n := l.readAhead()
	if wanted && !l.runsLow(s) {
		n = min(l.ordering.groupsWantingRows(), rowsPerLoad) // one key for each group; see lacksGroups
	}
	hasLateRows := l.backlog.late.Len() > 0
	l.d.engine.mu.Unlock()

	switch {
	case !wanted:
		return nil
	case l.due(s) != nil:
		return l.queueListed(l.due(s), n, s)
	case s == turn.FromBacklog && hasLateRows:
		return l.queueListed(&l.backlog.late, n, s)
	case s == turn.FromBacklog:
		return l.scanBacklog(n)
	}
	return l.readKeys(n, s)
}

// queueListed queues the first deliveries of a list, at most n, and removes them from the list.
func (l *lane) queueListed(list *queue.Numbers, n int, s turn.Source) error {
	taken, err := l.queueRows(l.peek(list, n), s)

	l.d.engine.mu.Lock()
	defer l.d.engine.mu.Unlock()
	for range taken {
		list.Pop()
	}
	return err
}

func (l *lane) peek(list *queue.Numbers, n int) []uint64 {
	l.d.engine.mu.Lock()
	defer l.d.engine.mu.Unlock()
	return list.Peek(n)
}

// queueRows queues the deliveries of some events, and returns for how many the lane had room. The row of each delivery
// decides whether it may start, so a sequence may be outdated or repeated. Only Dispatcher.run calls it.
func (l *lane) queueRows(sequences []uint64, s turn.Source) (taken int, err error) {
	var readMore func() *rowRead
	readMore = func() *rowRead {
		n := min(len(sequences)-taken, rowsPerLoad, 1+bytesPerLoad/max(l.typicalBody, 1))
		next := sequences[taken : taken+n]
		onDisk := slices.DeleteFunc(slices.Clone(next), func(sequence uint64) bool { return l.parked[sequence] != nil })

		var loaded map[uint64]*delivery
		l.settledDuringRead = map[uint64]bool{}
		return &rowRead{
			load: func() { loaded, err = l.loadDue(onDisk, s) },
			resume: func() *rowRead {
				admitted := 0
				if err == nil {
					admitted = l.admitLoaded(next, loaded)
				}
				l.settledDuringRead = nil

				taken += admitted
				if admitted < n || taken == len(sequences) {
					return nil
				}
				return readMore()
			},
		}
	}

	if len(sequences) > 0 {
		l.d.engine.withReads(readMore)
	}
	return taken, err
}

// admitLoaded queues the loaded deliveries of some events, and returns for how many events the lane had room.
func (l *lane) admitLoaded(sequences []uint64, loaded map[uint64]*delivery) int {
	for i, sequence := range sequences {
		if dl := loaded[sequence]; dl != nil && !l.admitParked(dl) {
			return i
		}
	}
	return len(sequences)
}

// loadDue returns those deliveries of some events that may start now, by sequence.
func (l *lane) loadDue(sequences []uint64, s turn.Source) (map[uint64]*delivery, error) {
	r := l.d.partition.Reader()
	rows := make(map[uint64]partitionstate.DeliveryRow, len(sequences))
	now := l.d.clock.now().UnixMilli()
	for _, sequence := range sequences {
		row, ok, err := partitionstate.LoadDeliveryRow(r, sequence, l.webhook)
		if err != nil {
			return nil, err
		}
		if ok && row.Waits() && !waitsForTimer(row, now) {
			rows[sequence] = row
		}
	}

	events, err := partitionstate.LoadEvents(r, slices.Sorted(maps.Keys(rows)), l.webhook)
	loaded := make(map[uint64]*delivery, len(events))
	for _, ev := range events {
		loaded[ev.Sequence] = l.newParked(ev, rows[ev.Sequence], s)
	}
	return loaded, err
}

func waitsForTimer(row partitionstate.DeliveryRow, now int64) bool {
	return row.State != relay.Backlog && row.Due > now
}

// admitParked takes a delivery that was read from its row. It returns false if the lane has no room.
func (l *lane) admitParked(dl *delivery) bool {
	switch {
	case l.parked[dl.sequence] != nil || l.settledDuringRead[dl.sequence]:
	case l.d.erasures.includes(dl.windowEvent):
		l.park(dl)
		l.d.erasures.cancel(dl)
	case l.isEarly(dl):
		l.leaveInBacklog(dl)
	case l.isOrdered(dl.orderingGroup) && !l.ordering.isHead(dl):
		l.ordering.addRow(dl.orderingGroup) // it is read again when its key has come to it
	case l.paused || !l.hasMemoryFor(dl.source):
		return false
	default:
		l.add(dl)
	}
	return true
}
