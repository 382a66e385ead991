package partitionstate

import (
	"cmp"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// Attempts calls fn for a webhook's attempts, newest first, until fn returns false. It covers the log indexes from <= n
// < before; before 0 means up to the newest. EventID, EventType and OrderingKey are not filled in: see AttemptEnricher.
func Attempts(r state.Reader, webhook uint32, from, before uint64, fn func(*relay.Attempt) bool) error {
	status, err := LoadStatus(r)
	if err != nil {
		return err
	}
	before = cmp.Or(before, 1<<64-1)
	oldest, _, err := state.FirstRow(r, []byte{tableAttempt}, []byte{tableAttempt + 1}, false)
	if err != nil || oldest == nil {
		return err
	}
	for day := dayOf(status.Stamp); day >= be32(oldest[1:]); day-- {
		more, err := attemptsOfDay(r, day, webhook, 0, before, func(a *relay.Attempt) bool {
			return a.LogIndex >= from && fn(a)
		})
		if err != nil || !more || day == 0 {
			return err
		}
	}
	return nil
}

// attemptsOfDay is Attempts for one day. from must be 0 or the start of a feed row, because a run that
// begins before it would be missed.
func attemptsOfDay(r state.Reader, day, webhook uint32, from, before uint64, fn func(*relay.Attempt) bool) (more bool, err error) {
	for k, v := range state.Scan(r, keyAttempt(day, webhook, from), keyAttempt(day, webhook, before), true, &err) {
		all, err := splitAttempts(be64(k[9:]), v)
		if err != nil {
			return false, err
		}
		for _, logged := range slices.Backward(all) {
			if logged.logIndex >= before {
				continue
			}
			a, err := decodeAttempt(logged.encoded)
			if a.LogIndex, a.Webhook = logged.logIndex, webhook; err != nil || !fn(&a) {
				return false, err
			}
		}
	}
	return true, err
}

// AttemptEnricher fills in the fields of attempts that come from their events. It caches events, because neighbouring
// attempts often belong to the same one.
type AttemptEnricher struct {
	r      state.Reader
	events map[uint64]*relay.Event
}

// NewAttemptEnricher returns an AttemptEnricher that reads events from r.
func NewAttemptEnricher(r state.Reader) *AttemptEnricher {
	return &AttemptEnricher{r, map[uint64]*relay.Event{}}
}

// Enrich sets EventID, EventType and OrderingKey if the event is still stored. The attempt of a test has its own id and
// type.
func (a *AttemptEnricher) Enrich(attempt *relay.Attempt) error {
	if attempt.Test {
		return nil
	}
	e, ok := a.events[attempt.Sequence]
	if !ok {
		var err error
		if e, err = LoadHeader(a.r, attempt.Sequence); err != nil {
			return err
		}
		if len(a.events) > 256 {
			clear(a.events)
		}
		a.events[attempt.Sequence] = e
	}
	if e != nil {
		attempt.EventID, attempt.EventType, attempt.OrderingKey = e.ID, e.Type, e.OrderingKey
	}
	return nil
}

// maxLogDelayMS is longer than the time from the start of an attempt to the raft entry that logs it, unless a clock is
// set back by as much.
const maxLogDelayMS = 10 * 60 * 1000

// AttemptRange returns a range of log indexes, from <= n < before (0: no bound), that contains every attempt started
// from since to until (unix ms, both included). It may contain others. The log of attempts has no index by time. But
// each feed row names the event before its attempts, and events are ordered by time of acceptance.
func AttemptRange(r state.Reader, since, until int64) (from, before uint64, err error) {
	status, err := LoadStatus(r)
	if err != nil {
		return 0, 0, err
	}
	afterEvent := func(sequence uint64) (old, first uint64, err error) {
		return searchByTime(r, tableFeed, 0, status.LastAttempt+1, func(_ uint64, v []byte) (bool, error) {
			row, err := decodeFeedRow(v)
			return row.sequence >= sequence, err
		})
	}
	if since > 0 {
		sequence, _, err := searchEventsByTime(r, since, status.Sequence+1)
		if err != nil {
			return 0, 0, err
		}
		if from, _, err = afterEvent(sequence - 1); err != nil {
			return 0, 0, err
		}
	}
	if until < status.Stamp-maxLogDelayMS {
		_, sequence, err := searchEventsByTime(r, until+maxLogDelayMS, status.Sequence+1)
		if err != nil || sequence > status.Sequence {
			return from, 0, err
		}
		_, before, err = afterEvent(sequence)
		return from, before, err
	}
	return from, 0, nil
}

// searchByTime does a binary search in a table whose key is one number and whose rows are in the order of time. It
// looks at the keys from low on, below high. later reports whether a row belongs to the later ones that the caller
// looks for.
// first is the key of the first later row, or high if there is none. end is the key after the last earlier row, or low
// if there is none.
func searchByTime(r state.Reader, table byte, low, high uint64, later func(key uint64, value []byte) (bool, error)) (end, first uint64, err error) {
	first = high
	for low < high {
		middle := low + (high-low)/2
		at, is := first, true
		k, v, err := state.FirstRow(r, state.KeyByNumber(table, middle), state.KeyByNumber(table, high), false)
		if k != nil && err == nil {
			at = be64(k[1:])
			is, err = later(at, v)
		}
		if err != nil {
			return 0, 0, err
		}
		if is {
			high, first = middle, at
		} else {
			low = at + 1
		}
	}
	return low, first, nil
}

// AttemptsOf is Attempts for the attempts of some events only. Every attempt either ended its delivery or left details,
// so the rows of both lead to all raft entries that logged attempts of these events.
func AttemptsOf(r state.Reader, webhook uint32, sequences []uint64, before uint64, fn func(*relay.Attempt) bool) error {
	logIndexes, err := attemptLogIndexes(r, sequences)
	if err != nil {
		return err
	}
	before = cmp.Or(before, 1<<64-1)
	for done := before; len(logIndexes) > 0; logIndexes = logIndexes[:len(logIndexes)-1] {
		logIndex := logIndexes[len(logIndexes)-1]
		if logIndex >= done {
			continue // its raft entry was read already
		}
		entry, err := feedRowOf(r, logIndex)
		if err != nil {
			return err
		}
		end := entry.first + uint64(len(entry.webhooks))
		if logIndex >= end {
			continue // the raft entry logged no attempt
		}
		more, err := attemptsOfDay(r, entry.day, webhook, entry.first, min(end, before), func(a *relay.Attempt) bool {
			return !slices.Contains(sequences, a.Sequence) || fn(a)
		})
		if err != nil || !more {
			return err
		}
		done = entry.first
	}
	return nil
}

// attemptLogIndexes returns a log index from each raft entry that has attempts of the events, ascending.
func attemptLogIndexes(r state.Reader, sequences []uint64) (logIndexes []uint64, err error) {
	for _, sequence := range sequences {
		for _, table := range []byte{tableOutcome, tableDetailsIndex} {
			for k := range state.Scan(r, state.KeyByNumber(table, sequence), state.KeyByNumber(table, sequence+1), false, &err) {
				logIndexes = append(logIndexes, be64(k[9:]))
			}
		}
	}
	slices.Sort(logIndexes)
	return logIndexes, err
}

// feedRowOf returns the feed row that covers a log index. If none does, it returns the row before.
func feedRowOf(r state.Reader, logIndex uint64) (entry numberedFeedRow, err error) {
	k, v, err := state.FirstRow(r, []byte{tableFeed}, state.KeyByNumber(tableFeed, logIndex+1), true)
	if err != nil || k == nil {
		return entry, err
	}
	entry.first = be64(k[1:])
	entry.feedRow, err = decodeFeedRow(v)
	return entry, err
}
