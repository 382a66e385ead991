package events

import (
	"context"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// A delivery can't be given up during its first attempt, so GiveUp tries it several times.
const (
	giveUpTries = 8
	giveUpEvery = 250 * time.Millisecond
)

// GiveUp turns an unfinished delivery into a failure, which frees its ordering key and can be replayed later.
func (h Handler) GiveUp(w *relay.Webhook) error {
	var ref Ref
	if err := h.ReadFields(func(key string, raw []byte) error {
		if key != "event_id" && key != "ordering_key" {
			return decode.UnknownField(key)
		}
		return ref.Read(key, raw)
	}); err != nil {
		return err
	}
	if !ref.Single {
		return relay.Invalid("event_id", "is required")
	}
	for try := 0; ; try++ {
		f, err := ref.Find(h.Partitions, h.Tenant)
		if err != nil {
			return err
		}
		d := deliveryTo(f, w)
		switch {
		case d == nil:
			return &relay.Error{
				Code:    relay.CodeNotFound,
				Field:   "event_id",
				Message: "the event has no delivery to this webhook",
			}
		case d.State == relay.Dead && !d.AwaitsResend:
			return h.Result(h.newDeliveryJSON(f.Event, *d))
		case d.State.Terminal() && !d.AwaitsResend:
			return relay.FieldConflict("event_id", "the delivery has ended already: it is "+d.State.String())
		case try == giveUpTries:
			return relay.FieldConflict("event_id",
				"the delivery is being attempted, or is far back in its queue and may still be stopped; try again later")
		case try > 0:
			<-time.After(giveUpEvery)
		default:
			if err := h.RecordAudit(w.ID, web.Detail("event_id", f.Event.ID)); err != nil {
				return err
			}
		}
		if err := h.Partitions.GiveUp(context.Background(), w.Ordinal, f.partition, f.Event.Sequence); err != nil {
			return err
		}
	}
}

// deliveryTo returns an event's delivery to a webhook, or nil if it has none.
func deliveryTo(f Found, w *relay.Webhook) *partitionstate.Delivery {
	if i, ok := f.Event.TargetIndex(w.Ordinal); ok {
		return &f.Deliveries[i]
	}
	return nil
}
