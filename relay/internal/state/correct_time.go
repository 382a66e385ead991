package state

import (
	"math"
	"slices"

	"github.com/omnisales/edgerelay/cluster/codec"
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
	b := codec.AppendUints(stampedCommand(kindCorrectTime, c.Stamp, 30), c.Events, c.Attempts, uint64(c.Most))
	return append(b, codec.Flags(c.Last))
}

func readCorrectTime(d *codec.Reader) *CorrectTime {
	c := &CorrectTime{Stamp: d.Sint(), Events: d.Uint(), Attempts: d.Uint(), Most: d.Int()}
	d.Flags(&c.Last)
	return c
}

// Ahead returns the next command that corrects a partition which is ahead of stamp. left is the number of events or log
// indexes that still have a later time.
func Ahead(r Reader, stamp int64, most int) (c *CorrectTime, left uint64, err error) {
	status, err := LoadStatus(r)
	if err != nil {
		return nil, 0, err
	}
	c = &CorrectTime{Stamp: stamp, Most: most}
	if _, c.Events, err = searchEventsByTime(r, stamp+1, status.Sequence+1); err != nil {
		return nil, 0, err
	}
	if _, c.Attempts, err = searchByTime(r, tableOrder, 0, status.LastAttempt+1, func(_ uint64, v []byte) (bool, error) {
		row, err := decodeFeedRow(v)
		return row.day > dayOf(stamp), err
	}); err != nil {
		return nil, 0, err
	}
	return c, max(status.Sequence+1-c.Events, status.LastAttempt+1-c.Attempts), nil
}

func (ap *applier) correctTime(c *CorrectTime) {
	s := &ap.p.status
	if s.Stamp < c.Stamp+minCorrection {
		return // an earlier command corrected it
	}
	ap.correctEvents(c)
	ap.correctAttempts(c)
	if !c.Last {
		return
	}
	ap.correctTimers(c.Stamp, s.Stamp-c.Stamp)
	ap.correctFailures(c.Stamp)
	ap.correctStats(c.Stamp)
	ap.correctHours(c.Stamp)
	for webhook, streak := range ap.p.streaks {
		if streak.Since > c.Stamp {
			streak.Since = c.Stamp
			ap.p.streaks[webhook] = streak
			ap.set(keyStreak(webhook), streak.encode())
		}
	}
	ap.correctRecoveries(c.Stamp)
	jobs, err := JobsInProgress(ap)
	ap.setErr(err)
	for _, job := range jobs {
		if row, err := LoadJobProgress(ap, job); err == nil && row != nil && row.Due > c.Stamp {
			row.Due = c.Stamp
			ap.set(keyByNumber(tableStep, job), row.encode())
		}
	}
	if closed, err := LoadClosed(ap); err == nil && closed != nil && closed.Stamp > c.Stamp {
		closed.Stamp = c.Stamp
		ap.set([]byte{tableClosed}, closed.encode())
	}
	s.Stamp = c.Stamp
}

// correctEvents corrects the acceptance times of events. Rows of deliveries have the same time, because it selects the
// statistics bucket.
func (ap *applier) correctEvents(c *CorrectTime) {
	to := min(c.Events+uint64(c.Most)-1, ap.p.status.Sequence)
	if c.Events > to {
		return
	}
	for _, e := range ap.headers(c.Events, to) {
		if e.AcceptedAt > c.Stamp {
			e.AcceptedAt = c.Stamp
			ap.set(keyByNumber(tableEvent, e.Sequence), appendHeader(nil, e))
		}
	}
	for _, r := range ap.parkedIn(c.Events, to) {
		if r.Accepted > c.Stamp {
			r.Accepted = c.Stamp
			ap.set(keyParked(r.sequence, r.webhook), r.encode())
		}
	}
}

// correctAttempts moves attempts from later days to the present day. Otherwise they would stay at the top of the log,
// which is read from the newest day on.
func (ap *applier) correctAttempts(c *CorrectTime) {
	var entries []numberedFeedRow
	day := dayOf(c.Stamp)
	for k, row := range rows(ap, keyByNumber(tableOrder, c.Attempts), []byte{tableOrder + 1}, false, decodeFeedRow, &ap.err) {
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
			v, ok := ap.get(keyAttempt(entry.day, webhook, logIndex))
			if !ok || webhook == 0 {
				continue
			}
			all, err := splitAttempts(logIndex, v)
			ap.setErr(err)
			ap.delete(keyAttempt(entry.day, webhook, logIndex))
			for _, logged := range all {
				a, err := decodeAttempt(logged.encoded)
				ap.setErr(err)
				a.StartedAt = min(a.StartedAt, c.Stamp)
				ap.set(keyAttempt(day, webhook, logged.logIndex), encodeAttempt(&a))
			}
		}
		entry.day = day
		ap.set(keyByNumber(tableOrder, entry.first), entry.encode())
	}
}

// correctTimers moves all timers by how far the partition was ahead, but not to a time before now.
func (ap *applier) correctTimers(now, ahead int64) {
	timers, _, err := Timers(ap, RetryTimer{Due: now + 1}, math.MaxInt64, math.MaxInt)
	ap.setErr(err)
	for _, timer := range timers {
		p, ok, err := LoadParked(ap, timer.Sequence, timer.Webhook)
		ap.setErr(err)
		ap.delete(keyTimer(timer.Due, timer.Sequence, timer.Webhook))
		if ok && p.Due == timer.Due {
			p.Due = max(now, timer.Due-ahead)
			ap.set(keyParked(timer.Sequence, timer.Webhook), p.encode())
			ap.set(keyTimer(p.Due, timer.Sequence, timer.Webhook), nil)
		}
	}
}

// correctFailures corrects when deliveries failed, because replays select failures by that time.
func (ap *applier) correctFailures(now int64) {
	var later []keyValue
	for k, f := range rows(ap, []byte{tableDead}, []byte{tableDead + 1}, false, decodeFailure, &ap.err) {
		if f.FailedAt > now {
			f.FailedAt = now
			later = append(later, keyValue{slices.Clone(k), encodeFailure(&f)})
		}
	}
	for _, row := range later {
		ap.set(row.key, row.value)
	}
}

type keyValue struct{ key, value []byte }

// correctStats adds the counters of future statistics buckets to the present one.
func (ap *applier) correctStats(now int64) {
	var later []keyValue
	for k, v := range scan(ap, keyDay(tableStats, dayOf(now), 0), []byte{tableStats + 1}, false, &ap.err) {
		if be32(k[1:]) > dayOf(now) || uint16(k[9])<<8|uint16(k[10]) > statsBucketOf(now) {
			later = append(later, keyValue{slices.Clone(k), slices.Clone(v)})
		}
	}
	for _, row := range later {
		ap.delete(row.key)
		ap.setErr(ap.Merge(keyStats(dayOf(now), be32(row.key[5:]), statsBucketOf(now)), row.value))
	}
}

// correctHours merges the rows of future hours into that of the present hour.
func (ap *applier) correctHours(now int64) {
	hour := hourOf(now)
	k, first, err := firstRow(ap, keyHour(hour+1), []byte{tableHour + 1}, false)
	ap.setErr(err)
	if _, known := ap.get(keyHour(hour)); !known && k != nil {
		ap.set(keyHour(hour), first)
	}
	ap.deleteRange(keyHour(hour+1), []byte{tableHour + 1})
	ap.p.status.Hour = hour
}
