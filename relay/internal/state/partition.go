// Package state has the two replicated state machines: PartitionFSM for events and deliveries, MetaFSM for webhooks and
// everything else. Commands go in, rows and results come out.
//
// Apply depends on the state and the entry only. It uses no clock, no randomness, no goroutine and no network, because
// every replica must get the same result. Times and ids are part of the commands.
//
// The formats of commands, rows and keys are on disks and in logs. Each has a version. To change a format, add a new
// version and keep reading the old one.
package state

import (
	"fmt"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
)

// PartitionFSM applies the entries of a partition's raft group. It keeps the status row and the failure streaks in
// memory. Only the goroutine that applies entries may use it.
type PartitionFSM struct {
	status  PartitionStatus
	loaded  bool
	block   indexCache
	streaks map[uint32]FailureStreak // all rows, by webhook
	closed  bool
}

// Result is the result of a command.
type Result struct {
	Accepted []Accepted       // one per event of Accept, in order
	Events   []*relay.Event   // the accepted events; duplicates are left out
	Timers   []RetryTimer     // new timers
	Outcomes []*relay.Outcome // the outcomes that took effect
	Erased   *Erased          // by Erase, if the event exists
	Replayed int              // deliveries that were queued again
	Dropped  int              // failures that were deleted
	Failed   map[uint32]int   // changes of the number of failed deliveries, by webhook
	Closed   bool             // by ClosePartition
	Cursor   uint64
	Time     int64 // the partition's time, unix ms

	FirstReplayed uint64 // the earliest event of which a delivery was queued again
}

func (r *Result) countReplayed(sequence uint64) {
	if r.Replayed == 0 || sequence < r.FirstReplayed {
		r.FirstReplayed = sequence
	}
	r.Replayed++
}

// Accepted is the result of publishing one event.
type Accepted struct {
	Sequence  uint64 // of the event that has the id; see Known
	CreatedAt int64
	Matched   int  // webhooks that the event goes to
	Duplicate bool // the same event was accepted before
	Conflict  bool // a different event has the same id
}

// Known reports whether the partition has an event with the id, from this publish or an earlier one. If it does not,
// the partition is closed, and the event belongs to the next partition set.
func (a Accepted) Known() bool { return a.Sequence != 0 }

// RetryTimer says when a delivery is due.
type RetryTimer struct {
	Due      int64 // unix ms
	Sequence uint64
	Webhook  uint32
}

// Reset discards what is kept in memory. Call it after the state was replaced.
func (p *PartitionFSM) Reset() { p.loaded, p.block = false, indexCache{} }

// Apply applies one entry. term is the entry's raft term. An error means that this program cannot understand the entry
// or the state, and the replica must stop.
func (p *PartitionFSM) Apply(w Batch, term uint64, data []byte) (*Result, error) {
	if !p.loaded {
		s, err := LoadStatus(w)
		if err != nil {
			return nil, err
		}
		if p.streaks, err = loadStreaks(w); err != nil {
			return nil, err
		}
		closed, err := LoadClosed(w)
		if err != nil {
			return nil, err
		}
		p.status, p.loaded, p.closed = s, true, closed != nil
	}
	t := &applier{Batch: w, p: p, result: &Result{}, tally: tally{buckets: map[statsKey]*counterList{}}}
	if err := t.run(term, data); err != nil {
		return nil, err
	}
	t.flushTally()
	t.set([]byte{tableStatus}, p.status.encode())
	t.result.Cursor, t.result.Time = p.status.Cursor, p.status.Stamp
	return t.result, t.err
}

// applier applies one entry. Its methods set, get and delete remember the first error, so that the code of each command
// needs no error handling.
type applier struct {
	Batch
	checked        *commandCheck // if set, the command is only checked, and there is no state
	p              *PartitionFSM
	result         *Result
	err            error
	tally          tally
	runs           map[uint32]*attemptRun // by webhook; nil: each attempt gets a row
	body           codec.Reader           // of the command
	firstAttempt   uint64                 // the first log index of this entry's outcomes
	lastEvent      uint64                 // the sequence of the last event before these outcomes
	loggedWebhooks []uint32               // one per log index from firstAttempt on: the webhook of the logged attempt, or 0
	erasedCheck    struct {               // the last result of isErased
		sequence uint64
		erased   bool
	}
}

func (ap *applier) run(term uint64, data []byte) error {
	kind, body, err := readCommandHeader(data)
	if err != nil {
		return err
	}
	switch kind {
	case kindAccept:
		return apply(ap, body, readAccept, ap.accept)
	case kindSettle:
		return apply(ap, body, readRecordOutcomes, func(c *RecordOutcomes) { ap.recordOutcomes(term, c) })
	case kindReplay:
		return apply(ap, body, readReplay, ap.replay)
	case kindExpire:
		return apply(ap, body, readExpire, ap.expire)
	case kindEvict:
		return apply(ap, body, readEvict, ap.evict)
	case kindDropWebhook:
		return apply(ap, body, readPurgeWebhook, ap.purgeWebhook)
	case kindErase:
		return apply(ap, body, readErase, ap.erase)
	case kindResend:
		return apply(ap, body, readResend, ap.resend)
	case kindEvictLetters:
		return apply(ap, body, readEvictFailures, ap.evictFailures)
	case kindStepJob:
		return apply(ap, body, readAdvanceJob, ap.advanceJob)
	case kindClose:
		return apply(ap, body, readClosePartition, ap.closePartition)
	case kindLetGo:
		return apply(ap, body, readDeleteReplayed, ap.deleteReplayed)
	case kindCorrectTime:
		return apply(ap, body, readCorrectTime, ap.correctTime)
	}
	return fmt.Errorf("command kind %d is unknown to this program: upgrade it", kind)
}

func apply[C any](t *applier, body []byte, read func(*codec.Reader) *C, do func(*C)) error {
	t.body = codec.NewReader(body)
	c := read(&t.body)
	if err := t.body.End(); err != nil {
		return fmt.Errorf("decode %T: %w", c, err)
	}
	if t.checked != nil {
		return t.checked.check(c)
	}
	do(c)
	return t.err
}

// advance moves the partition's time forward, never back, and returns it. It also records where each hour begins.
func (ap *applier) advance(stamp int64) int64 {
	s := &ap.p.status
	s.Stamp = max(s.Stamp, stamp)
	if h := hourOf(s.Stamp); h > s.Hour {
		s.Hour = h
		ap.set(keyHour(h), hourRow{s.Sequence + 1, s.LastAttempt + 1}.encode())
	}
	return s.Stamp
}

func (ap *applier) accept(c *Accept) {
	stamp := ap.advance(c.Stamp)
	ap.result.Accepted = make([]Accepted, len(c.Events))
	ap.result.Events = make([]*relay.Event, 0, len(c.Events))
	for i := range c.Events {
		ap.result.Accepted[i] = ap.acceptOne(stamp, &c.Events[i])
	}
}

func (ap *applier) acceptOne(stamp int64, n *NewEvent) Accepted {
	e := n.Event
	key := keyID(e.Store, e.OrderingKey, e.ID)
	duplicate, err := findDuplicate(ap, key, n)
	ap.setErr(err)
	if duplicate.Known() || ap.p.closed && !relay.Reserved(e.Type) {
		return duplicate
	}
	ap.p.status.Sequence++
	e.Sequence, e.AcceptedAt = ap.p.status.Sequence, stamp
	row := idRow{e.Sequence, n.Digest, len(e.Targets), e.CreatedAt}
	ap.set(key, row.encode())
	ap.set(keyByNumber(tableEvent, e.Sequence), appendHeader(make([]byte, 0, 96+4*len(e.Targets)), e))
	ap.set(keyByNumber(tableBody, e.Sequence), e.Data)
	ap.index(e)
	for _, target := range e.Targets {
		ap.count(target.Webhook, stamp, Counter{Kind: CountCreated}, 1)
		ap.count(target.Webhook, stamp, Counter{Kind: CountType, Type: e.Type}, 1)
	}
	for _, webhook := range e.FilterErrors {
		ap.count(webhook, stamp, Counter{Kind: CountFilterErrors}, 1)
	}
	ap.result.Events = append(ap.result.Events, e)
	return Accepted{Sequence: e.Sequence, CreatedAt: e.CreatedAt, Matched: len(e.Targets)}
}

// countFailed notes that the number of a webhook's failed deliveries has changed by n.
func (ap *applier) countFailed(webhook uint32, n int) {
	if ap.result.Failed == nil {
		ap.result.Failed = map[uint32]int{}
	}
	ap.result.Failed[webhook] += n
}

// setErr remembers the first error.
func (ap *applier) setErr(err error) {
	if ap.err == nil {
		ap.err = err
	}
}

func (ap *applier) set(key, value []byte) { ap.setErr(ap.Batch.Set(key, value)) }
func (ap *applier) delete(key []byte)     { ap.setErr(ap.Batch.Delete(key)) }

// deleteRange deletes lower <= key < upper.
func (ap *applier) deleteRange(lower, upper []byte) {
	ap.setErr(ap.Batch.DeleteRange(lower, upper))
}

func (ap *applier) get(key []byte) ([]byte, bool) {
	v, ok, err := ap.Batch.Get(key)
	ap.setErr(err)
	return v, ok && err == nil
}
