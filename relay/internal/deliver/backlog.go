package deliver

import (
	"github.com/omnisales/edgerelay/relay/internal/deliver/turn"
	"github.com/omnisales/edgerelay/relay/internal/queue"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// backlog knows which backlog rows of a lane have been read. Rows are read in the order of their events. Engine.mu
// guards it: Dispatcher.Applied adds rows, and Dispatcher.run reads them.
type backlog struct {
	exists   bool   // some deliveries exist only as rows; new ones get rows too until all have been read
	readUpTo uint64 // position of the last row that was read
	restart  bool   // the next read starts at the first row again
	// late has the rows that were written below readUpTo. They are looked up one by one, because a scan from there
	// might pass a million tombstones.
	late queue.Numbers
	// setAside lets new deliveries pass the rows, until all rows have been read.
	setAside bool
	// duringScan has the rows that are written while a scan runs, which may miss them. It is nil at other times.
	duringScan []uint64
}

// add records a new row.
func (b *backlog) add(sequence uint64) {
	b.exists = true
	switch {
	case b.duringScan != nil:
		b.duringScan = append(b.duringScan, sequence)
	case sequence <= b.readUpTo:
		b.late.Push(sequence)
	}
}

// beginScan returns after which row to read.
func (b *backlog) beginScan() (after uint64) {
	if b.restart {
		b.readUpTo = 0
		b.restart = false
	}
	b.duringScan = []uint64{}
	return b.readUpTo
}

// endScan records the last row that the lane has taken. more tells that rows may follow it.
func (b *backlog) endScan(through uint64, more bool) {
	written := b.duringScan
	b.duringScan = nil
	b.readUpTo = through
	b.exists = more || b.restart || b.late.Len() > 0

	for _, sequence := range written {
		b.add(sequence)
	}
}

// addBacklogRow records that a delivery has a backlog row, unless it is in memory.
func (l *lane) addBacklogRow(sequence uint64) {
	if l.parked[sequence] != nil {
		return
	}
	l.backlog.add(sequence)
	l.updateMaintenance()
	l.d.wake()
}

// scanBacklog queues the next backlog rows, at most n.
func (l *lane) scanBacklog(n int) error {
	through := l.beginBacklogScan()
	all, err := partitionstate.ReadBacklog(l.d.partition.Reader(), l.webhook, through, n)
	var rows []partitionstate.BacklogEntry
	if err == nil {
		rows, err = l.dueRows(all)
	}

	sequences := l.skipOrdered(rows)
	taken := 0
	if err == nil {
		taken, err = l.queueRows(sequences, turn.FromBacklog)
	}

	switch {
	case taken < len(sequences):
		through = sequences[taken] - 1
	case len(rows) < len(all) && err == nil:
		through = all[len(rows)].Sequence - 1
	case len(rows) > 0:
		through = rows[len(rows)-1].Sequence
	}

	l.d.engine.mu.Lock()
	defer l.d.engine.mu.Unlock()
	l.backlog.endScan(through, err != nil || taken < len(sequences) || len(rows) < len(all) || len(all) == n)
	l.delay.keysInBacklog = l.delay.keysInBacklog && l.backlog.exists
	l.updateSetAside()
	return err
}

func (l *lane) beginBacklogScan() (through uint64) {
	l.d.engine.mu.Lock()
	defer l.d.engine.mu.Unlock()
	l.delay.rowsUntil = 0
	return l.backlog.beginScan()
}

// skipOrdered returns the sequences of the rows that belong to no ordering key. The key's queue reads the others.
func (l *lane) skipOrdered(rows []partitionstate.BacklogEntry) (sequences []uint64) {
	l.d.engine.mu.Lock()
	defer l.d.engine.mu.Unlock()

	for _, row := range rows {
		if l.isOrdered(row.OrderingGroup) {
			l.ordering.addRow(row.OrderingGroup)
		} else {
			sequences = append(sequences, row.Sequence)
		}
	}
	return sequences
}
