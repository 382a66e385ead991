package events

import (
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/attempts"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// eventLookup selects an event by its id.
type eventLookup struct {
	Tenant          uint32
	ID, OrderingKey string
	Keyed           bool // OrderingKey was given
	LastAttempts    bool // they are wanted
}

// storedEvent is an event with its deliveries.
type storedEvent struct {
	Event      *relay.Event
	Deliveries []partitionstate.Delivery
	Expired    bool // it is past its retention, and only kept for pending or failed deliveries
	// BehindEarlier has the webhooks that must first get an earlier event of the same ordering key.
	BehindEarlier map[uint32]bool
	LastAttempts  map[uint32]lastAttempt // by webhook, for the first shownDeliveries
	Responses     map[uint32][]string    `json:",omitempty"` // see partitionstate.Responses; only with LastAttempts
}

// lastAttempt is what is still stored about the last attempt of a delivery.
type lastAttempt struct {
	Attempt      *relay.Attempt
	Details      attempts.StoredDetails // the newest, which may belong to an earlier attempt
	DetailsIndex uint64
	Failure      *relay.Failure // only without Attempt; the dead-letter queue is kept for longer than the log
}

// findQuery returns nil if the partition doesn't have the event.
var findQuery = query.Define("event", func(s query.Source, q eventLookup) (*storedEvent, error) {
	sequences, err := partitionstate.FindEvents(s, q.Tenant, q.ID)
	if err != nil {
		return nil, err
	}

	for _, sequence := range sequences {
		e, err := partitionstate.LoadEvent(s, sequence)
		if err != nil {
			return nil, err
		}
		if e == nil || q.Keyed && e.OrderingKey != q.OrderingKey {
			continue
		}

		stored := &storedEvent{Event: e}
		err = stored.loadDeliveries(s)
		if err == nil && q.LastAttempts {
			err = stored.loadLastAttempts(s)
		}
		if err == nil && q.LastAttempts {
			stored.Responses, err = partitionstate.Responses(s, sequence)
		}
		return stored, err
	}
	return nil, nil
})

func (e *storedEvent) loadDeliveries(s query.Source) error {
	status, err := partitionstate.LoadStatus(s)
	if err != nil {
		return err
	}
	e.Expired = e.Event.Sequence <= status.ExpiredThrough

	e.Deliveries, err = partitionstate.Deliveries(s, e.Event)
	if err != nil || e.Event.OrderingKey == "" {
		return err
	}

	e.BehindEarlier = map[uint32]bool{}
	for _, d := range e.Deliveries {
		if w := s.Registry().Webhook(d.Webhook); d.State.Terminal() || w == nil || !w.Ordered {
			continue
		}

		group := relay.OrderingGroup(e.Event.OrderingKey)
		rows, err := partitionstate.ReadOrderingGroup(s, d.Webhook, group, 1)
		if err != nil {
			return err
		}
		e.BehindEarlier[d.Webhook] = len(rows) > 0 && rows[0].Sequence < e.Event.Sequence
	}
	return nil
}

func (e *storedEvent) loadLastAttempts(s query.Source) error {
	shown := e.Deliveries[:min(shownDeliveries, len(e.Deliveries))]
	webhooks := make([]uint32, len(shown))
	for i, d := range shown {
		webhooks[i] = d.Webhook
	}

	newest, err := partitionstate.LatestDetails(s, e.Event.Sequence)
	if err != nil {
		return err
	}
	logged, err := partitionstate.LastAttempts(s, e.Event.Sequence, newest, webhooks, nil)
	if err != nil {
		return err
	}

	proofs := partitionstate.NewProofReader(s)
	e.LastAttempts = map[uint32]lastAttempt{}
	for _, d := range shown {
		last := lastAttempt{Attempt: logged[d.Webhook], DetailsIndex: newest[d.Webhook]}
		last.Details, err = attempts.DetailsKey{LogIndex: last.DetailsIndex}.Load(s)
		if err == nil && last.Attempt != nil {
			last.Attempt.Proof, err = proofs.Load(last.Attempt.LogIndex)
		}
		if err == nil && last.Attempt == nil && d.State == relay.Dead {
			id := relay.FailureID(e.Event.Tenant, e.Event.OrderingKey, e.Event.ID, d.Webhook)
			last.Failure, err = partitionstate.LoadFailure(s, d.Webhook, id)
		}
		if err != nil {
			return err
		}
		e.LastAttempts[d.Webhook] = last
	}
	return nil
}

// sameIDQuery returns all events with an id, without their data.
var sameIDQuery = query.Define("events.same_id", func(s query.Source, q eventLookup) ([]*relay.Event, error) {
	sequences, err := partitionstate.AllEvents(s, q.Tenant, q.ID)
	if err != nil {
		return nil, err
	}

	slices.Sort(sequences)
	return partitionstate.LoadHeaders(s, sequences, 0)
})
