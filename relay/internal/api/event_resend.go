package api

import (
	"cmp"
	"context"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/registry"
)

// resendRequest is the body of POST .../resend. It selects one event, or the events since a time that were never sent
// to the webhook.
type resendRequest struct {
	eventRef
	jobFields
	missing, whileOff bool
}

// eventRef selects an event in a request body, by its id and, if several events have this id, by its ordering key.
type eventRef struct {
	id, key       string
	single, keyed bool // whether id and key were given
}

func (e *eventRef) read(name string, raw []byte) error {
	if name == "event_id" {
		e.single = true
		return readString(raw, name, &e.id, 128)
	}
	e.keyed = true
	return readString(raw, name, &e.key, 128)
}

func (e *eventRef) check() error {
	if e.keyed && !e.single {
		return relay.Invalid("ordering_key", "is only allowed with event_id; leave it out")
	}
	return nil
}

func readResend(r *request) (c resendRequest, err error) {
	since := false
	err = r.readFields(func(key string, raw []byte) error {
		since = since || key == "since"
		if ours, err := c.jobFields.read(key, raw); ours {
			return err
		}
		switch key {
		case "event_id", "ordering_key":
			return c.eventRef.read(key, raw)
		case "missing":
			return readBool(raw, key, &c.missing)
		case "while_switched_off":
			return readBool(raw, key, &c.whileOff)
		}
		return unknownField(key)
	})
	switch {
	case err != nil:
	case c.single && r.principal.Customer != "": // one event is sent whatever the webhook's filter and event types are
		err = &relay.Error{
			Code: relay.CodeForbidden, Field: "event_id",
			Message: `this key can't resend a single event; send since and "missing": true, or replay a failed delivery`,
		}
	case c.whileOff && !c.missing:
		err = relay.Invalid("missing", "must be true with while_switched_off")
	case c.single && (c.ranged || c.missing):
		err = relay.InvalidBecause("event_id", "send either event_id, or missing with since and until, not both")
	case c.eventRef.check() != nil:
		err = c.eventRef.check()
	case c.asAccepted && !c.single:
		err = relay.Invalid("as_accepted", "is only allowed with event_id, because missed events have no settings from when they were accepted; leave it out")
	case c.ranged && !c.missing:
		err = relay.Invalid("missing", "must be true with since and until, "+
			"which resend only events that the webhook never got; to resend any other event, send its event_id")
	case c.missing && !since && !c.whileOff:
		err = relay.Invalid("since", "is required with missing; events published since that time are resent")
	case !c.single && !c.missing:
		err = relay.InvalidBecause("event_id", `choose what to resend: send either event_id, or since and "missing": true`)
	case c.single:
		err = c.jobFields.check("event_id")
	default:
		err = c.jobFields.check("")
	}
	return c, err
}

// resend sends one event, or all missed events, to the webhook again. If the webhook is paused or inactive, the
// deliveries wait until it is active, and the response has a warning.
func (h eventHandler) resend(w *relay.Webhook) error {
	c, err := readResend(h.request)
	if err != nil {
		return err
	}
	var s replayedJSON
	var warnings []relay.Warning
	if c.single {
		s.Replayed, warnings, err = h.resendOne(w, &c)
	} else {
		s, err = c.startOrCount(h.request, w, h.resendJob(w, &c))
	}
	if err != nil {
		return err
	}
	if status, reason := w.Status(); w.DeliveriesPaused() {
		warnings = []relay.Warning{{
			Code:    "webhook_held",
			Message: "the webhook is " + status + ", so resent events wait until it is active (" + reason + ")",
		}}
	}
	return h.succeed(200, s, warnings...)
}

// resendJob returns the job that sends missed events.
func (h eventHandler) resendJob(w *relay.Webhook, c *resendRequest) *relay.ReplayJob {
	j := c.job(relay.JobResend, w)
	if j.WhileOff = c.whileOff; j.WhileOff { // the job need not read events of other times
		firstOff, lastOn := w.TimeOff()
		j.Since = max(j.Since, cmp.Or(firstOff, h.opt.Now().UnixMilli())-registry.ChangeMargin)
		if j.Until == 0 && lastOn != 0 && w.AcceptsEvents() {
			j.Until = max(j.Since, lastOn+registry.ChangeMargin)
		}
	}
	if h.principal.Customer != "" { // otherwise a new webhook would get what the sender has kept from the older ones
		created, _ := w.Created()
		j.Since = max(j.Since, created+1)
	}
	return j
}

func (h eventHandler) resendOne(w *relay.Webhook, c *resendRequest) (int, []relay.Warning, error) {
	if err := h.opt.Keys.RecordAudit(h.audited(w.ID)); err != nil {
		return 0, nil, err
	}
	f, err := c.eventRef.find(h.request)
	if err != nil {
		return 0, nil, err
	}
	if w.Customer != "" && f.event.Customer != w.Customer {
		return 0, nil, relay.InvalidBecause("event_id", "the event does not name the customer of this webhook, "+
			"so it can't be sent there; check the event and the webhook")
	}
	if h.opt.Registry.Hides(w, f.event.Type) {
		return 0, nil, errHidden("event_id", f.event.Type)
	}
	if d, err := deliveryTo(f, w); err != nil {
		return 0, nil, err
	} else if d != nil && !d.State.Terminal() && f.event.ErasedAt == 0 {
		return h.attemptNow(w, f, *d)
	}
	status, err := state.LoadStatus(f.reader)
	if err != nil {
		return 0, nil, err
	}
	if f.event.Sequence <= status.ExpiredThrough {
		return 0, nil, &relay.Error{
			Code:  relay.CodeConflict,
			Field: "event_id",
			Message: "the event is past its retention and can't be resent; " +
				"failed deliveries of it can still be replayed",
		}
	}
	if err := checkHasData(f.event); err != nil {
		return 0, nil, err
	}
	n, err := h.opt.Partitions.Resend(context.Background(), w, f.partition, f.event.Sequence, c.asAccepted)
	return n, nil, err
}

// attemptNow brings the retry of an unfinished delivery forward, and returns 1 if there was one. A warning says what
// else the delivery waits for.
func (h eventHandler) attemptNow(w *relay.Webhook, f foundEvent, d state.Delivery) (n int, _ []relay.Warning, err error) {
	if d.State == relay.Retrying && d.NextAt > h.opt.Now().UnixMilli() {
		if err := h.opt.Partitions.EndWait(context.Background(), w.Ordinal, f.partition, f.event.Sequence, false); err != nil {
			return 0, nil, err
		}
		n, d.NextAt = 1, 0
	}
	reasons := newWaitingReasons(h.request, f, d)
	waits, err := reasons.of(d, &deliveryJSON{}, nil, true)
	if err != nil || waits == nil || n == 1 && waits.Reason == waitsQueued {
		return n, nil, err
	}
	return n, []relay.Warning{{Code: "delivery_waits", Message: waits.Message}}, nil
}

// find returns the event that the field event_id selects.
func (e *eventRef) find(r *request) (foundEvent, error) {
	f, err := lookUpEvent(r.opt.Partitions, r.tenant, e.id, e.key, e.keyed)
	if e, ok := relay.AsError(err); ok {
		named := *e // other requests may have the same error
		named.Field = "event_id"
		err = &named
	}
	return f, err
}

// checkHasData returns an error if the data of an event was deleted.
func checkHasData(e *relay.Event) error {
	why := ""
	switch {
	case e.ErasedAt != 0:
		why = "the event's data was erased; publish the event again with a new id"
	case e.Data == nil:
		why = "the event's data was deleted early to free disk space; publish the event again with a new id"
	default:
		return nil
	}
	return &relay.Error{Code: relay.CodeConflict, Field: "event_id", Message: why}
}
