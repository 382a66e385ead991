package deliver

import (
	"fmt"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/pluginchain"
	"github.com/omnisales/edgerelay/relay/internal/deliver/turn"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// delivery is a delivery in memory. Engine.mu guards its fields, except that the worker that has it reads and writes
// those from payload on without the lock.
type delivery struct {
	*windowEvent
	lane          *lane
	orderingGroup uint64 // 0: it has no ordering key
	attempts      int    // attempts made before
	replayed      bool   // somebody has replayed or resent it
	job           uint64 // that has done so; 0: none
	failed        bool   // it is a listed failure that is resent automatically
	retried       bool   // its last attempt has failed
	source        turn.Source
	groupName     string    // see lane.groupOf
	group         *group    // nil: not looked up yet, or its source has no groups
	passes        bool      // it was taken from the log before earlier events
	waitsSince    int64     // when it or its timer was due, unix ms; see also makeHead
	jobRate       int32     // deliveries per second of its replay job; 0: no limit
	parkedBytes   int32     // what lane.park has counted for it
	since         time.Time // when it was queued, then when it started

	stage         stage
	inFlightIndex int            // see inFlightSet
	parked        bool           // it has a row, which its outcome must remove
	held          *relay.Outcome // with stageHolding: the outcome
	handedOver    bool           // its dispatcher has stopped, and the next leader gets the outcome
	givenUp       bool           // it is recorded as a failure without an attempt
	endedEarly    bool           // another outcome made it final while the attempt runs, for example because it expired

	payload    []byte             // the event's body, kept while the attempt runs
	batch      *batch             // that it is in; nil: the webhook has no batches
	slot       slot               // of the attempt
	revision   uint32             // selects its plugin chain
	replayedAt uint32             // the revision at which a replay asked for the chain of the event; 0: none did
	moved      bool               // the webhook's plugins have changed while it waited
	inHold     bool               // the attempt started while the breaker was open
	probe      bool               // the hold applied to it
	reresolved bool               // the revision is not the one from acceptance, so the attempt's details must name it
	refreshed  bool               // its chain has run again, because the first result was too old
	chain      pluginchain.Result // of its plugin chain
}

// stage is how far a delivery in memory has come. These are the ways through the stages:
//
//	waiting → attempting → reported
//	waiting → attempting → waiting                            (it doesn't fit into a batch)
//	waiting → attempting → writingRow → attempting → reported (the row is written before the attempt ends)
//	waiting → attempting → writingRow → holding → reported    (the attempt ends before the row is written)
//
// A delivery can leave memory at any stage: waiting ones go to their rows or are cancelled, others are given up when
// the dispatcher stops.
type stage uint8

const (
	stageWaiting    stage = iota // for its turn, or for its row to be written
	stageAttempting              // in flight: a worker has it, or it waits for its plugin chain
	stageWritingRow              // in flight, while a row is written so that the cursor can pass the event
	stageHolding                 // the attempt has ended; its outcome must not be committed before the row
	stageReported                // its outcome is queued
)

// start begins the attempt.
func (dl *delivery) start(now time.Time) {
	dl.leave("start", stageWaiting)
	if dl.stage, dl.since = stageAttempting, now; dl.payload == nil { // the window may have released the body by now
		dl.payload = dl.body
	}
}

// beginRow records that a row is being written while the attempt runs.
func (dl *delivery) beginRow() {
	dl.leave("get a row", stageAttempting)
	dl.stage = stageWritingRow
}

// endRow records that the row is written. It returns the outcome if that must be recorded now.
func (dl *delivery) endRow() *relay.Outcome {
	dl.leave("have its row written", stageWritingRow, stageHolding)
	dl.parked = true
	if dl.stage == stageWritingRow {
		dl.stage = stageAttempting
		return nil
	}
	dl.stage, dl.held.HadRow = stageReported, true
	return dl.held
}

// end records that the attempt has ended. It reports whether the caller must record the outcome; otherwise endRow
// returns it later.
func (dl *delivery) end(o *relay.Outcome) (record bool) {
	dl.leave("end", stageAttempting, stageWritingRow)
	if dl.stage == stageWritingRow {
		dl.stage, dl.held = stageHolding, o
		return false
	}
	dl.stage, o.HadRow = stageReported, dl.parked
	return true
}

// leave panics if the delivery is at none of the given stages.
func (dl *delivery) leave(what string, allowed ...stage) {
	if !slices.Contains(allowed, dl.stage) {
		panic(fmt.Sprintf("a delivery at stage %d cannot %s", dl.stage, what))
	}
}

// newParked returns a delivery that has a row. Its plugin revision is that of the row, if any, or else that of the
// event.
func (l *lane) newParked(e *relay.Event, row partitionstate.DeliveryRow, s turn.Source) *delivery {
	dl := &delivery{
		windowEvent:   newWindowEvent(e),
		lane:          l,
		parked:        true,
		source:        s,
		attempts:      row.Attempts,
		replayed:      isResent(row),
		job:           row.Job,
		failed:        row.AwaitsResend(),
		retried:       isRetry(row),
		revision:      row.Revision,
		orderingGroup: row.OrderingGroup,
		reresolved:    row.Revision != 0,
	}
	dl.waitsSince = max(dl.dueAt(), row.Due)
	if s.HasGroups() {
		dl.groupName = l.groupName(e)
	}
	if dl.job != 0 && !dl.failed {
		dl.jobRate = int32(l.d.partition.JobRate(e.Tenant, l.webhook, row.Job))
	}
	if row.Revision&relay.RevisionAsAccepted != 0 {
		dl.replayedAt = row.Revision &^ relay.RevisionAsAccepted
		dl.reresolved = false
	}

	if at, ok := e.TargetIndex(l.webhook); ok && !dl.reresolved {
		dl.revision = e.Targets[at].Revision
	}
	return dl
}

func (dl *delivery) newOutcome() *relay.Outcome {
	return &relay.Outcome{
		Sequence:   dl.sequence,
		Webhook:    dl.lane.webhook,
		EventType:  dl.eventType,
		AcceptedAt: dl.acceptedAt,
	}
}

// resentByID reports whether a user has named the delivery's event, so that no newer state may replace it.
func (dl *delivery) resentByID() bool { return dl.replayed && dl.job == 0 && !dl.failed }

// isResent reports whether a row is that of a replay or a resend.
func isResent(row partitionstate.DeliveryRow) bool {
	return row.State == relay.Replaying || row.Failure != 0 || row.Job != 0
}

// isRetry reports whether the last attempt of a row's delivery has failed.
func isRetry(row partitionstate.DeliveryRow) bool {
	return row.State == relay.Retrying || row.Attempts > 0
}
