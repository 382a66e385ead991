package partitionstate

import (
	"math"
	"slices"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// CorrectTime sets a partition's time back after a wrong clock moved it ahead. A partition's time never goes back by
// itself. Without the correction, events would be kept too long, retries would wait too long, and logs and statistics
// would show days in the future.
//
// Every time later than Stamp becomes Stamp. The leader sends the command in steps: first for events and attempts, then
// once with Last for timers, failures, statistics and the partition's own time. The partition has no dispatcher while
// the step with Last is applied.
type CorrectTime struct {
	Stamp    int64
	Events   uint64 // sequence of the first event with a later time
	Attempts uint64 // key of the first feed row of a later day
	Most     int    // how many events, and how many feed rows, the command corrects
	Last     bool
}

// minCorrection is how many ms a partition must be ahead for the command to have an effect. It is not 0 because time
// passes until a delayed command is applied.
const minCorrection = 30_000

// Encode writes the command.
func (c *CorrectTime) Encode() []byte {
	b := codec.AppendUints(state.StampedCommand(kindCorrectTime, c.Stamp, 30), c.Events, c.Attempts, uint64(c.Most))
	return append(b, codec.Flags(c.Last))
}

func readCorrectTime(d *codec.Reader) *CorrectTime {
	c := &CorrectTime{Stamp: d.Sint(), Events: d.Uint(), Attempts: d.Uint(), Most: d.Int()}
	d.Flags(&c.Last)
	return c
}

// Ahead returns the next command that corrects a partition which is ahead of stamp. left is the number of events or log
// indexes that still have a later time.
func Ahead(r state.Reader, stamp int64, most int) (c *CorrectTime, left uint64, err error) {
	status, err := LoadStatus(r)
	if err != nil {
		return nil, 0, err
	}

	c = &CorrectTime{Stamp: stamp, Most: most}
	c.Events, err = FirstAcceptedSince(r, stamp+1, status.Sequence)
	if err != nil {
		return nil, 0, err
	}

	_, c.Attempts, err = searchByTime(r, tableFeed, 0, status.LastAttempt+1, func(_ uint64, v []byte) (bool, error) {
		row, err := decodeFeedRow(v)
		return row.day > dayOf(stamp), err
	})
	if err != nil {
		return nil, 0, err
	}
	return c, max(status.Sequence+1-c.Events, status.LastAttempt+1-c.Attempts), nil
}

func (a *applier) correctTime(c *CorrectTime) {
	s := &a.fsm.status
	if s.Stamp < c.Stamp+minCorrection {
		return // an earlier command corrected it
	}
	a.correctEvents(c)
	a.correctAttempts(c)
	if !c.Last {
		return
	}
	a.correctTimers(c.Stamp, s.Stamp-c.Stamp)
	a.correctFailures(c.Stamp)
	a.correctStats(c.Stamp)
	a.correctTotals(c.Stamp)
	a.correctHours(c.Stamp)
	for webhook, streak := range a.fsm.streaks {
		if streak.Since > c.Stamp {
			streak.Since = c.Stamp
			a.fsm.streaks[webhook] = streak
			a.set(keyStreak(webhook), streak.encode())
		}
	}
	a.correctRecoveries(c.Stamp)
	jobs, err := JobsInProgress(a)
	a.setErr(err)
	for _, job := range jobs {
		if row, err := LoadJobProgress(a, job); err == nil && row != nil && row.Due > c.Stamp {
			row.Due = c.Stamp
			a.set(state.KeyByNumber(tableJobProgress, job), row.encode())
		}
	}
	if closed, err := LoadClosed(a); err == nil && closed != nil && closed.Stamp > c.Stamp {
		closed.Stamp = c.Stamp
		a.set([]byte{tableClosed}, closed.encode())
	}
	s.Stamp = c.Stamp
}

// correctEvents corrects the acceptance times of events. Rows of deliveries have the same time, because it selects the
// statistics bucket.
func (a *applier) correctEvents(c *CorrectTime) {
	to := min(c.Events+uint64(c.Most)-1, a.fsm.status.Sequence)
	if c.Events > to {
		return
	}
	for _, e := range a.headers(c.Events, to) {
		if e.AcceptedAt > c.Stamp {
			e.AcceptedAt = c.Stamp
			a.set(state.KeyByNumber(tableEvent, e.Sequence), appendHeader(nil, e))
		}
	}
	for _, r := range a.deliveryRowsIn(c.Events, to) {
		if r.Accepted > c.Stamp {
			r.Accepted = c.Stamp
			a.set(keyDelivery(r.sequence, r.webhook), r.encode())
		}
	}
}

// correctAttempts moves attempts from later days to the present day. Otherwise they would stay at the top of the log,
// which is read from the newest day on.
func (a *applier) correctAttempts(c *CorrectTime) {
	var entries []numberedFeedRow
	day := dayOf(c.Stamp)
	for k, row := range state.Rows(a, state.KeyByNumber(tableFeed, c.Attempts), []byte{tableFeed + 1}, false, decodeFeedRow, &a.err) {
		if row.day > day {
			entries = append(entries, numberedFeedRow{be64(k[1:]), row})
		}
		if len(entries) >= c.Most {
			break
		}
	}
	for _, entry := range entries {
		for i, webhook := range entry.webhooks {
			logIndex := entry.first + uint64(i)
			v, ok := a.get(keyAttempt(entry.day, webhook, logIndex))
			if !ok || webhook == 0 {
				continue
			}
			all, err := splitAttempts(logIndex, v)
			a.setErr(err)
			a.delete(keyAttempt(entry.day, webhook, logIndex))
			for _, logged := range all {
				attempt, err := decodeAttempt(logged.encoded)
				a.setErr(err)
				attempt.StartedAt = min(attempt.StartedAt, c.Stamp)
				a.set(keyAttempt(day, webhook, logged.logIndex), encodeAttempt(&attempt))
			}
		}
		entry.day = day
		a.set(state.KeyByNumber(tableFeed, entry.first), entry.encode())
	}
}

// correctTimers moves all timers by how far the partition was ahead, but not to a time before now.
func (a *applier) correctTimers(now, ahead int64) {
	timers, _, err := Timers(a, RetryTimer{Due: now + 1}, math.MaxInt64, math.MaxInt)
	a.setErr(err)
	for _, timer := range timers {
		p, ok := a.deliveryRow(timer.Sequence, timer.Webhook)
		a.delete(keyTimer(timer.Due, timer.Sequence, timer.Webhook))
		if ok && p.Due == timer.Due {
			p.Due = max(now, timer.Due-ahead)
			a.set(keyDelivery(timer.Sequence, timer.Webhook), p.encode())
			a.set(keyTimer(p.Due, timer.Sequence, timer.Webhook), nil)
		}
	}
}

// correctFailures corrects when deliveries failed, because replays select failures by that time.
func (a *applier) correctFailures(now int64) {
	var later []keyValue
	for k, f := range state.Rows(a, []byte{tableDead}, []byte{tableDead + 1}, false, decodeFailure, &a.err) {
		if f.FailedAt > now {
			f.FailedAt = now
			later = append(later, keyValue{slices.Clone(k), encodeFailure(&f)})
		}
	}
	for _, row := range later {
		a.set(row.key, row.value)
	}
}

type keyValue struct{ key, value []byte }

// correctStats adds the counters of future statistics buckets to the present one.
func (a *applier) correctStats(now int64) {
	var later []keyValue
	for k, v := range state.Scan(a, keyDay(tableStats, dayOf(now), 0), []byte{tableStats + 1}, false, &a.err) {
		if be32(k[1:]) > dayOf(now) || uint16(k[9])<<8|uint16(k[10]) > statsBucketOf(now) {
			later = append(later, keyValue{slices.Clone(k), slices.Clone(v)})
		}
	}
	for _, row := range later {
		a.delete(row.key)
		a.setErr(a.Merge(keyStats(dayOf(now), be32(row.key[5:]), statsBucketOf(now)), row.value))
	}
}

// correctHours merges the rows of future hours into that of the present hour.
func (a *applier) correctHours(now int64) {
	hour := hourOf(now)
	k, first, err := state.FirstRow(a, keyHour(hour+1), []byte{tableHour + 1}, false)
	a.setErr(err)
	if _, known := a.get(keyHour(hour)); !known && k != nil {
		a.set(keyHour(hour), first)
	}
	a.deleteRange(keyHour(hour+1), []byte{tableHour + 1})
	a.fsm.status.Hour = hour
}
