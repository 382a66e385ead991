package inbounds

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/events/schema"
	"github.com/omnisales/edgerelay/relay/internal/inbound"
)

const (
	// typeWait is how long a request waits for its new types. An event is stored without one after that, and the
	// next event of the type tries again.
	typeWait = time.Second

	// Pauses between the tries to store an event.
	firstPause   = 50 * time.Millisecond
	longestPause = 500 * time.Millisecond
)

// publish stores the events of a request, and responds. It reports whether all are stored.
func (r *received) publish(call *inbound.Call, events []*relay.Event) bool {
	added, err := r.storeEvents(call.Verified, events)
	if errors.Is(err, errNewPlugin) { // the request starts again, because its sender may not repeat it
		if refusal := r.answerCall(call); refusal != nil {
			r.refuse(refusal)
		}
		return false
	}

	r.record.Event = events[0].Type
	if err != nil {
		r.failToStore(err)
		return false
	}

	r.answerStored(events, added)
	return true
}

// storeEvents stores the events of a request with their types, and returns how many of them were new.
func (r *received) storeEvents(v *inbound.Verified, events []*relay.Event) (added int, _ error) {
	typesUntil := time.Now().Add(typeWait)
	for _, e := range events {
		r.checkType(v, e, typesUntil)
	}

	added, err := r.store(v, events, nil)
	if r.Publishes != nil && added > 0 {
		r.Publishes.Published(added, time.Since(r.Began))
	}
	return added, err
}

func (r *received) failToStore(err error) {
	r.Fail(err)
	if e, ok := relay.AsError(err); ok {
		r.record.Message = e.Message
	}

	switch r.ErrorCode {
	case relay.CodeTooLarge:
		r.record.Result = inbound.TooLarge
	case relay.CodeUnauthorized:
		r.record.Result = inbound.WrongSignature
	default:
		r.record.Result = inbound.NotStored
	}

	if r.Publishes != nil {
		r.Publishes.PublishFailed(r.ErrorCode)
	}
}

var errRevoked = &relay.Error{Code: relay.CodeUnauthorized, Message: "the secret was revoked during the request"}

// store tries for as long as the sender waits, because some senders never repeat a request. It sets the missing ids,
// and returns how many of the events were new. kept is the encrypted request of a single system event, or nil.
func (r *received) store(v *inbound.Verified, events []*relay.Event, kept []byte) (added int, _ error) {
	for pause := firstPause; !v.Revoked(r.Endpoints.ByID(r.endpoint.ID)); pause = min(2*pause, longestPause) {
		var left []*relay.Event
		var failure *relay.Error

		for i, result := range r.Intake.PublishInbound(context.Background(), events, kept) {
			// An event that is certainly not stored may get another id, whose partition is available.
			if result.Err == nil || result.Err.Code == relay.CodeOutcomeUnknown {
				events[i].ID = result.ID
			}
			if slices.Contains(result.Warnings, inbound.WarnOtherData) && v.Separate(events[i]) {
				left = append(left, events[i])
				continue
			}
			for _, w := range result.Warnings {
				v.Warn(w.Message)
				if w == inbound.WarnOtherData && v.NoteOtherData() && !r.isRetry {
					r.CountRefused(r.endpoint, relay.CodeIDConflict)
				}
			}

			if result.Err != nil {
				failure = result.Err
				left = append(left, events[i])
			} else if !result.Duplicate {
				added++
			}
		}

		if len(left) == 0 {
			return added, nil
		}
		if failure != nil && (!isTemporary(failure) || !r.waitToRetry(pause)) {
			return added, failure
		}
		if kept == nil && r.hasNewPlugin() {
			return added, errNewPlugin
		}
		events = left
	}
	return added, errRevoked
}

var errNewPlugin = relay.TryAgain(1, "the plugin of the inbound endpoint was changed while the request waited")

// hasNewPlugin reports whether the endpoint has got a plugin or config that has not seen this request.
func (r *received) hasNewPlugin() bool {
	current := r.Endpoints.ByID(r.endpoint.ID)
	return current != nil && current.HasOtherPlugin(r.endpoint.Inbound)
}

// waitToRetry pauses, unless the request must be answered now. It reports whether to try again.
func (r *received) waitToRetry(pause time.Duration) bool {
	if time.Until(r.deadline) < pause {
		return false
	}

	select {
	case r.endpoint.Retrying <- struct{}{}:
		defer func() { <-r.endpoint.Retrying }()
	default:
		return false
	}

	time.Sleep(pause) // also while the node stops, which waits for this request
	return true
}

func isTemporary(e *relay.Error) bool {
	switch e.Code {
	case relay.CodeUnavailable, relay.CodeMetaUnavailable, relay.CodeOutcomeUnknown, relay.CodeOverloaded:
		return true
	}
	return false
}

// checkType adds the type of an event if it is new, and warns if the data doesn't match its schema.
func (r *received) checkType(v *inbound.Verified, e *relay.Event, until time.Time) {
	if t, known := r.Node.Types.Find(e.Tenant, e.Type); known {
		r.completeReferences(t, until)
		r.checkSchema(v, t, e)
		return
	}

	ctx, cancel := context.WithDeadline(context.Background(), until)
	defer cancel()

	select {
	case r.endpoint.AddingType <- struct{}{}:
		defer func() { <-r.endpoint.AddingType }()
	case <-ctx.Done():
	}

	if _, known := r.Node.Types.Find(e.Tenant, e.Type); !known && !r.hasRoomForType(e.Type) {
		v.Warn(fmt.Sprintf("there is no room for the event type %s, because an endpoint gets %d and a tenant %d; "+
			"delete types that you don't need", e.Type, inbound.MaxTypes, relay.MaxEventTypes))
		e.Type = r.endpoint.OtherType()
	}

	_, known := r.Node.Types.Find(e.Tenant, e.Type)
	if !known && ctx.Err() == nil && r.Node.Types.CountOwn(e.Tenant, "") < relay.MaxEventTypes {
		t := r.endpoint.NewType(e.Type)
		_ = r.Meta.PutEventType(ctx, t) // see typeWait; or another node was faster
	}
}

// completeReferences gives a type from version 0.4.0 the references that a new one gets. Only one request waits for it.
func (r *received) completeReferences(old *catalogue.Type, until time.Time) {
	if !r.endpoint.LacksReferences(old) {
		return
	}

	select {
	case r.endpoint.AddingType <- struct{}{}:
		defer func() { <-r.endpoint.AddingType }()
	default:
		return
	}

	ctx, cancel := context.WithDeadline(context.Background(), until)
	defer cancel()

	t := r.endpoint.NewType(old.Name)
	t.Version = old.Version
	_ = r.Meta.PutEventType(ctx, t) // the next event tries again
}

// hasRoomForType reports whether an event may have a new type. One that a webhook names is always allowed, so that
// other topics can't take its place.
func (r *received) hasRoomForType(name string) bool {
	tenant := r.endpoint.Tenant
	withinLimits := r.Node.Types.CountOwn(tenant, r.endpoint.Name+".") < inbound.MaxTypes &&
		r.Node.Types.CountOwn(tenant, "") < relay.MaxEventTypes
	return withinLimits || r.Node.Registry.CountByEventType(tenant, name) > 0
}

func (r *received) checkSchema(v *inbound.Verified, t *catalogue.Type, e *relay.Event) {
	if t.Schema == nil {
		return
	}

	turn := r.Cores.TakeIfLarge(e.Tenant, len(e.Data))
	defer turn.End()

	if t.Check(e.Data, &schema.Budget{}) != nil {
		v.Warn("the data doesn't match the schema of its event type")
	}
}
