package partitionstate

import (
	"slices"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// evict never passes the cursor, like expire. It changes no pending or failed delivery.
func (a *applier) evict(c *Evict) {
	a.advance(c.Stamp)
	a.result.Evicted = true
	cursor := a.fsm.status.Cursor

	a.dropDetails(c.Details)
	a.evictBodies(min(c.Bodies, cursor))
	a.evictEvents(c.After, min(c.Through, cursor))
	a.evictAttempts(c.Logs, c.Attempts)
}

func (a *applier) evictBodies(through uint64) {
	s := &a.fsm.status
	after := max(s.BodiesEvictedThrough, s.EvictedThrough)
	if through <= after {
		return
	}

	var unheld []sequenceRange
	for _, r := range a.deliveryRowsIn(after+1, through) {
		unheld = append(unheld, sequenceRange{after, r.sequence - 1})
		after = r.sequence
	}
	a.deleteBodies(append(unheld, sequenceRange{after, through})...)
	s.BodiesEvictedThrough = through
}

func (a *applier) evictEvents(after, through uint64) {
	if through <= after {
		return
	}

	held := map[uint64]bool{}
	for k := range state.Scan(a, keyDelivery(after+1, 0), keyDelivery(through+1, 0), false, &a.err) {
		held[be64(k[1:])] = true
	}

	s := &a.fsm.status
	s.EvictedThrough = max(s.EvictedThrough, through)
	if deleted := a.deleteUnheld(after+1, through, held); len(deleted) > 0 {
		s.NewestEvicted = min(max(s.NewestEvicted, deleted[len(deleted)-1].AcceptedAt), s.Stamp)
	}
}

func (a *applier) evictAttempts(logs []uint64, below uint64) {
	if below == 0 {
		return
	}
	for _, log := range logs {
		a.deleteExisting(keyInLog(log, 0), keyInLog(log, below))
	}
	a.dropProofs(0, below) // without the feed, an erasure would not find them
	a.deleteExisting([]byte{tableFeed}, state.KeyByNumber(tableFeed, below))
}

// keyInLog returns the key of an attempt in one of Evict.Logs.
func keyInLog(log, logIndex uint64) []byte { return keyAttempt(uint32(log>>32), uint32(log), logIndex) }

// EvictableAttempts returns the Logs and Attempts of an Evict that deletes all attempts which were logged before the
// event after a sequence was accepted.
func EvictableAttempts(r state.Reader, sequence uint64) (logs []uint64, below uint64, err error) {
	status, err := LoadStatus(r)
	if err != nil {
		return nil, 0, err
	}

	lastDay := dayOf(status.Stamp)
	_, below, err = searchByTime(r, tableFeed, 0, status.LastAttempt+1, func(_ uint64, v []byte) (bool, error) {
		row, err := decodeFeedRow(v)
		later := row.sequence > sequence
		if later {
			lastDay = min(lastDay, row.day)
		}
		return later, err
	})
	if err != nil {
		return nil, 0, err
	}

	for log := uint64(0); ; log++ {
		k, _, err := state.FirstRow(r, keyInLog(log, 0), keyDay(tableAttempt, lastDay+1, 0), false)
		if err != nil || k == nil {
			return logs, below, err
		}

		log = be64(k[1:])
		if be64(k[9:]) < below {
			logs = append(logs, log)
		}
	}
}

// EvictFailures frees disk space when Evict has nothing left to delete. It deletes the failures of the events From to
// To, and the data of these events if none of their deliveries is pending. The leader sends it for a limited range at a
// time.
type EvictFailures struct {
	Stamp    int64
	From, To uint64
}

// Encode writes the command.
func (e *EvictFailures) Encode() []byte {
	return codec.AppendUints(state.StampedCommand(kindEvictFailures, e.Stamp, 20), e.From, e.To)
}

func readEvictFailures(d *codec.Reader) *EvictFailures {
	return &EvictFailures{Stamp: d.Sint(), From: d.Uint(), To: d.Uint()}
}

func (a *applier) evictFailures(c *EvictFailures) {
	a.advance(c.Stamp)
	a.result.Evicted = true

	s := &a.fsm.status
	to := min(c.To, s.Cursor)
	if c.From > to {
		return
	}
	pending := map[uint64]bool{}
	rows := a.deliveryRowsIn(c.From, to)
	for _, r := range rows {
		if r.State != relay.Dead {
			pending[r.sequence] = true
		}
	}

	var freed []uint64
	for _, r := range rows {
		if r.State == relay.Dead {
			a.dropFailure(r.sequence, r.webhook, r.Failure)
		}
		if !pending[r.sequence] {
			freed = append(freed, r.sequence)
		}
	}

	freed = slices.Compact(freed)
	bodies := make([]sequenceRange, len(freed))
	for i, sequence := range freed {
		bodies[i] = onlyEvent(sequence)
	}
	a.deleteBodies(bodies...)
	a.deleteFreed(freed, nil, s.Deleted().Events)
}
