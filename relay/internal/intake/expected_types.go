package intake

import (
	"context"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// TypeWriter adds event types. metadata.Changes implements it.
type TypeWriter interface {
	PutEventType(ctx context.Context, t *relay.EventType) error
}

// typeWait is how long a request waits for its new types. As at an inbound endpoint, an event is stored without its
// type after that, and the next event tries again.
const typeWait = time.Second

// expectedType returns a type as an inbound endpoint would add it, or nil. Only types with a provider's sample can be
// published before they exist, so that a misspelled name is still refused.
func (i *Intake) expectedType(tenant uint32, name string) *relay.EventType {
	e := i.opt.Inbound.OfType(tenant, name)
	if e == nil || e.Sample(name) == nil || i.opt.Types.CountOwn(tenant, "") >= relay.MaxEventTypes {
		return nil
	}
	return e.NewType(name)
}

// addExpectedTypes stores the types that the events are the first of, so that the events get their references.
func (i *Intake) addExpectedTypes(ctx context.Context, events ...parsedEvent) {
	var until time.Time
	for _, p := range events {
		if p.newType == nil {
			continue
		}
		if _, known := i.opt.Types.Find(p.newType.Tenant, p.newType.Name); known {
			continue
		}

		if until.IsZero() {
			until = time.Now().Add(typeWait)
		}
		limited, cancel := context.WithDeadline(ctx, until)
		_ = i.opt.Meta.PutEventType(limited, p.newType) // see typeWait; or another request was faster
		cancel()
	}
}
