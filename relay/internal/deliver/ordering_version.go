package deliver

import (
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// This file says which event replaces which: see relay.LatestOnly.

// subject is what an event has the state of. It has the ordering key, because keys can share an ordering group.
type subject struct{ orderingKey, eventType, customer string }

func (e *windowEvent) subject() subject { return subject{e.orderingKey, e.eventType, e.customer} }

func (e *windowEvent) order() relay.StateOrder {
	return relay.StateOrder{Time: e.stateTime, Sequence: e.sequence}
}

// isReplaceable reports whether a setting, which may be nil, lets a delivery be combined with those of its key.
func isReplaceable(latest *relay.LatestOnly, dl *delivery) bool {
	switch {
	case latest == nil || dl.orderingGroup == 0:
		return false
	case dl.resentByID():
		return false
	case dl.failedFilters.contains(dl.lane.webhook): // it will probably not be sent
		return false
	}
	return catalogue.AnyMatches(latest.Events, dl.eventType)
}

// hasSourceTime reports whether a setting, which may be nil, compares a delivery with others by the source's time.
func (dl *delivery) hasSourceTime(latest *relay.LatestOnly) bool {
	bySourceTime := latest != nil && latest.By == relay.LatestByCreatedAt
	return bySourceTime && dl.orderingGroup != 0 && catalogue.AnyMatches(latest.Events, dl.eventType)
}

// stoppedByNewerState reports whether the webhook has got a newer state than that of an attempt, or whether that can't
// be told now. It sets the outcome if so.
func (w *worker) stoppedByNewerState(a attempt, webhook *relay.Webhook) bool {
	dl := a.dl
	if !dl.hasSourceTime(webhook.LatestOnly) || dl.resentByID() {
		return false
	}

	subject := partitionstate.SubjectOf(dl.orderingKey, dl.eventType, dl.customer)
	d := dl.lane.d
	if d.predecessors == nil && !d.sentTimes.Load().MayReplace(webhook.Ordinal, subject, dl.stateTime) {
		return false
	}

	newer, err := d.partition.NewerSent(webhook.Ordinal, subject, dl.stateTime)
	switch {
	case err != nil:
		w.engine.opt.Logger.Debug("failed to ask earlier partitions", "error", err)
		w.retryAfter(a.o, dl, &attemptResult{}, time.Second)
	case newer != "":
		a.o.State = relay.Superseded
		a.o.SupersededBy = newer
		w.engine.stats.superseded.Add(1)
	}
	return err != nil || newer != ""
}

// supersededOutcome returns the outcome of a delivery that the event with an id replaces.
func supersededOutcome(dl *delivery, id string) *relay.Outcome {
	o := dl.backlogOutcome()
	o.State = relay.Superseded
	o.SupersededBy = id
	return o
}
