// Package partitionstate is the state machine of a partition: events, deliveries, attempts and failures. Package state
// has the rules that it follows.
package partitionstate

import (
	"fmt"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// FSM applies the entries of a partition's raft group. It keeps the status row and the failure streaks in
// memory. Only the goroutine that applies entries may use it.
type FSM struct {
	status  Status
	loaded  bool
	block   indexCache
	streaks map[uint32]FailureStreak // all rows, by webhook
	closed  bool
	totals  TotalsStart
	tenants map[uint32]uint32 // by webhook; a cache of tenantOf
	tally   tally

	indexedFields map[indexTerm]uint32 // by tenant and type; a cache of indexedType.fields
	sentTimes     *SentTimes
	erasedIDs     erasedFilter
	erasedThrough uint64 // no later event is erased; it saves isErased the lookup of new events
}

// Result is the result of a command.
type Result struct {
	Accepted []Accepted       // one per event of Accept, in order
	Events   []*relay.Event   // the accepted events; duplicates are left out. See OpenPacks
	Timers   []RetryTimer     // new timers
	Outcomes []*relay.Outcome // the outcomes that took effect
	Erased   *Erased          // by Erase, if the event exists
	Resent   []Resent         // deliveries that were queued again
	Ended    []DeliveryKey    // deliveries that a job or a user has ended, ascending; they have Outcomes too
	Dropped  int              // failures that were deleted, without those that were replayed
	GiveUp   *EndWait         // for the dispatcher, if the delivery has no row
	Failed   map[uint32]int   // changes of the number of failed deliveries, by webhook
	Evicted  bool             // by Evict and EvictFailures
	Closed   bool             // by ClosePartition
	Sequence uint64           // of the partition's last event
	Cursor   uint64
	Time     int64 // the partition's time, unix ms

	FailedAtSender map[uint32]int // the part of Failed with relay.AttemptError.AtSender

	Checkpoint uint64 // the id of a Checkpoint

	ErasedEvents []*relay.Event // by Erase and EraseEvents

	TryNow    *TryNow    // for the dispatcher
	SentTimes *SentTimes // for the dispatcher; later commands update it

	packs []storedPack // the data of some Events
}

// Resent is a delivery that was queued again.
type Resent struct {
	DeliveryKey
	OrderingGroup uint64
	Job           uint64 // 0: it was resent by its id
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
func (p *FSM) Reset() { p.loaded, p.block = false, indexCache{} }

// Apply applies one entry. term is the entry's raft term. An error means that this program cannot understand the entry
// or the state, and the replica must stop.
func (p *FSM) Apply(w state.Batch, term uint64, data []byte) (*Result, error) {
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
		if p.totals, err = LoadTotalsStart(w); err != nil {
			return nil, err
		}
		p.erasedIDs, err = loadErasedIDs(w)
		if err != nil {
			return nil, err
		}
		p.sentTimes, err = loadSentTimes(w)
		if err != nil {
			return nil, err
		}
		p.erasedThrough = s.Sequence
		p.indexedFields = map[indexTerm]uint32{}
		p.status, p.loaded, p.closed, p.tenants = s, true, closed != nil, map[uint32]uint32{}
	}
	p.tally.webhooks.reset()
	p.tally.totals.reset()
	a := &applier{Batch: w, term: term, fsm: p, result: &Result{SentTimes: p.sentTimes}, tally: &p.tally}
	if err := a.run(data); err != nil {
		return nil, err
	}
	a.flushTally()
	a.set([]byte{tableStatus}, p.status.encode())
	a.result.Sequence = p.status.Sequence
	a.result.Cursor = p.status.Cursor
	a.result.Time = p.status.Stamp
	return a.result, a.err
}

// applier applies one entry. Its methods set, get and delete remember the first error, so that the code of each command
// needs no error handling.
type applier struct {
	state.Batch
	checked        *commandCheck // if set, the command is only checked, and there is no state
	term           uint64        // of the raft entry
	fsm            *FSM
	result         *Result
	err            error
	tally          *tally
	runs           map[uint32]*attemptRun // by webhook; nil: each attempt gets a row
	proofs         proofWriter
	dropCauses     bool            // RecordOutcomes.DropCauses
	body           codec.Reader    // of the command
	firstAttempt   uint64          // the first log index of this entry's outcomes
	lastEvent      uint64          // the sequence of the last event before these outcomes
	loggedWebhooks []uint32        // one per log index from firstAttempt on: the webhook of the logged attempt, or 0
	erasedCheck    map[uint64]bool // the results of isErased, by sequence
	job            uint64          // the job that counts the outcomes of the deliveries that this entry queues; 0: none
	inOrder        bool            // those deliveries join the waiting ones of their ordering key
	delayMS        int64           // see JobStep.DelayMS
	idsAreNew      bool            // see PreparedAccept.NewFrom
	hasPacks       bool            // an event without data is in a pack
}

func (a *applier) run(data []byte) error {
	kind, body, err := state.ReadCommandHeader(data)
	if err != nil {
		return err
	}
	if apply := commands[kind].apply; apply != nil {
		return apply(a, body)
	}
	return fmt.Errorf("command kind %d is unknown to this program: upgrade it", kind)
}

// applyWith returns a function that decodes the body of a command with read, and applies it with do.
func applyWith[C any](read func(*codec.Reader) *C, do func(*applier, *C)) func(*applier, []byte) error {
	return func(a *applier, body []byte) error {
		a.body = codec.NewReader(body)
		c := read(&a.body)
		if err := a.body.End(); err != nil {
			return fmt.Errorf("decode %T: %w", c, err)
		}
		if a.checked != nil {
			return a.checked.check(c)
		}
		do(a, c)
		return a.err
	}
}

// advance moves the partition's time forward, never back, and returns it. It also records where each hour begins.
func (a *applier) advance(stamp int64) int64 {
	s := &a.fsm.status
	s.Stamp = max(s.Stamp, stamp)
	if h := hourOf(s.Stamp); h > s.Hour {
		s.Hour = h
		a.set(keyHour(h), hourRow{s.Sequence + 1, s.LastAttempt + 1}.encode())
	}
	return s.Stamp
}

func (a *applier) accept(c *Accept) {
	stamp := a.advance(c.Stamp)
	a.result.Accepted = make([]Accepted, len(c.Events))
	a.result.Events = make([]*relay.Event, 0, len(c.Events))
	for i := range c.Events {
		a.result.Accepted[i] = a.acceptOne(stamp, &c.Events[i])
	}
}

func (a *applier) acceptOne(stamp int64, n *NewEvent) Accepted {
	e := n.Event
	key := keyID(e.Tenant, e.OrderingKey, e.ID)

	var duplicate Accepted
	var err error
	if !a.idsAreNew {
		duplicate, err = findDuplicate(a, key, n)
	}
	if err == nil && !duplicate.Known() && a.fsm.erasedIDs.MayContain(e.Tenant, e.ID) {
		duplicate, err = findErasedID(a, n)
	}
	a.setErr(err)
	isPublished := e.Cause == nil && !relay.Reserved(e.Type)
	if duplicate.Known() || a.fsm.closed && isPublished {
		return duplicate
	}
	a.fsm.status.Sequence++
	e.Sequence, e.AcceptedAt = a.fsm.status.Sequence, stamp
	row := idRow{e.Sequence, n.Digest, countMatched(e), e.CreatedAt}
	a.set(key, row.encode())
	a.set(state.KeyByNumber(tableEvent, e.Sequence), appendHeader(make([]byte, 0, 96+4*len(e.Targets)), e))
	if len(e.Data) > 0 || !a.hasPacks {
		a.set(state.KeyByNumber(tableBody, e.Sequence), e.Data)
	}
	a.keep(e, n.Kept)
	a.index(e)
	a.indexReferences(e)
	a.countTotal(e.Tenant, stamp, Counter{Kind: CountEvents, Type: e.Type}, 1)
	a.countCreated(e, e.Targets...)
	for _, webhook := range e.FilterErrors {
		a.count(webhook, stamp, Counter{Kind: CountFilterErrors}, 1)
	}
	a.result.Events = append(a.result.Events, e)
	return Accepted{Sequence: e.Sequence, CreatedAt: e.CreatedAt, Matched: row.matched}
}

// countMatched counts the targets of an event, without those whose filter has failed.
func countMatched(e *relay.Event) int {
	n := len(e.Targets)
	for _, webhook := range e.FilterErrors {
		if e.HasTarget(webhook) {
			n--
		}
	}
	return n
}

// countFailed notes that a webhook has n more failed deliveries with an error.
func (a *applier) countFailed(webhook uint32, err string, n int) {
	if a.result.Failed == nil {
		a.result.Failed = map[uint32]int{}
		a.result.FailedAtSender = map[uint32]int{}
	}

	a.result.Failed[webhook] += n
	if relay.ParseAttemptError(err).AtSender() {
		a.result.FailedAtSender[webhook] += n
	}
}

// setErr remembers the first error.
func (a *applier) setErr(err error) {
	if a.err == nil {
		a.err = err
	}
}

func (a *applier) set(key, value []byte) { a.setErr(a.Batch.Set(key, value)) }
func (a *applier) delete(key []byte)     { a.setErr(a.Batch.Delete(key)) }

// deleteRange deletes lower <= key < upper.
func (a *applier) deleteRange(lower, upper []byte) {
	a.setErr(a.Batch.DeleteRange(lower, upper))
}

func (a *applier) get(key []byte) ([]byte, bool) {
	v, ok, err := a.Batch.Get(key)
	a.setErr(err)
	return v, ok && err == nil
}

func (a *applier) header(sequence uint64) *relay.Event {
	e, err := LoadHeader(a, sequence)
	a.setErr(err)
	return e
}

func (a *applier) deliveryRow(sequence uint64, webhook uint32) (DeliveryRow, bool) {
	row, ok, err := LoadDeliveryRow(a, sequence, webhook)
	a.setErr(err)
	return row, ok
}

func (a *applier) checkpoint(c *state.Checkpoint) { a.result.Checkpoint = c.ID }
