package deliver

import (
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// cursor follows the slowest lane of a partition. Guarded by Engine.mu.
type cursor struct {
	at      uint64  // up to this event, every delivery is final or has a row
	holders []*lane // the lanes that have open or unread deliveries, and some that have settled them since
	slowest *lane   // the holder of the event after the cursor; nil: there is none
	// restoring is set until the positions of the previous leader are known. Lanes take no events before.
	restoring bool

	savedAt time.Time // when savePositions last ran
	mark    uint64    // the newest event at that time
	saved   partitionstate.Positions
}

// holdCursor makes the cursor wait for the lane's position.
func (l *lane) holdCursor() {
	if !l.isHolder {
		l.isHolder = true
		l.d.cursor.holders = append(l.d.cursor.holders, l)
	}
}

// dropSettled forgets the holders that have nothing open or unread.
func (c *cursor) dropSettled() {
	c.holders = slices.DeleteFunc(c.holders, func(l *lane) bool {
		l.isHolder = l.position.oldest() != 0
		return !l.isHolder
	})
}

// advanceCursor reports the cursor if it has moved. It calls SetCursor with Engine.mu held, because two goroutines
// could otherwise report their positions in the wrong order.
func (d *Dispatcher) advanceCursor() {
	c := &d.cursor
	if c.restoring || c.slowest != nil && c.slowest.position.oldest() == c.at+1 {
		return
	}

	c.dropSettled()
	c.slowest = nil
	through := d.newest
	for _, l := range c.holders {
		if oldest := l.position.oldest(); oldest <= through {
			through = oldest - 1
			c.slowest = l
		}
	}

	if through > c.at {
		c.at = through
		d.partition.SetCursor(through)
	}
}

// saveEvery is how often positions are stored while a lane lags.
const saveEvery = time.Second

// savePositions stores which lanes lag, so that the next leader starts all others near the end of the log. A lane lags
// if it has not passed the event that was the newest at the previous call. The caller holds Engine.mu.
func (d *Dispatcher) savePositions() {
	c := &d.cursor
	if time.Since(c.savedAt) < saveEvery {
		return
	}
	p := partitionstate.Positions{Others: c.mark}
	c.savedAt = time.Now()
	c.mark = d.newest

	if p.Others <= c.at+uint64(d.engine.bounds.unsavedLag) {
		return
	}
	for _, l := range c.holders {
		if oldest := l.position.oldest(); oldest != 0 && oldest <= p.Others {
			p.Behind = append(p.Behind, partitionstate.Position{Webhook: l.webhook, Sequence: oldest - 1})
		}
	}

	if p.Others != c.saved.Others || !slices.Equal(p.Behind, c.saved.Behind) {
		c.saved = p
		d.partition.SetPositions(&p)
	}
}

// restorePositions lets each lane continue where the previous leader has left it.
func (d *Dispatcher) restorePositions() (err error) {
	d.engine.withReads(func() *rowRead {
		if !d.cursor.restoring {
			return nil
		}

		cursor := d.cursor.at
		newest := d.newest
		var firstUnread map[uint32]uint64
		return &rowRead{
			load: func() { firstUnread, err = d.findUnread(cursor, newest) },
			resume: func() *rowRead {
				if err == nil {
					d.endRestoring(firstUnread, newest)
				}
				return nil
			},
		}
	})
	return err
}

func (d *Dispatcher) endRestoring(firstUnread map[uint32]uint64, newest uint64) {
	for webhook, first := range firstUnread {
		d.lane(webhook).leaveUnread(first, newest)
	}
	d.cursor.restoring = false
	d.advanceCursor()
}

// findUnread returns for each webhook the first event up to newest that it may not have finished.
func (d *Dispatcher) findUnread(cursor, newest uint64) (map[uint32]uint64, error) {
	r := d.partition.Reader()
	positions, err := partitionstate.LoadPositions(r, cursor)
	if err != nil {
		return nil, err
	}

	firstUnread := map[uint32]uint64{}
	for _, p := range positions.Behind {
		firstUnread[p.Webhook] = p.Sequence + 1
	}

	for after := positions.Others; after < newest; {
		targets, readThrough, err := partitionstate.TargetsAfter(r, after)
		if err != nil || readThrough == 0 {
			return firstUnread, err
		}

		for webhook, first := range targets {
			if firstUnread[webhook] == 0 && first <= newest {
				firstUnread[webhook] = first
			}
		}
		after = readThrough
	}
	return firstUnread, nil
}
