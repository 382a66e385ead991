package events

import (
	"context"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/eventtypes"
	"github.com/omnisales/edgerelay/relay/internal/api/jobs"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/attention"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// resendRequest is the body of POST .../resend. It selects one event, or the events of a time range: all, or only
// those that the webhook never got.
type resendRequest struct {
	Ref
	jobs.Fields
	missing, whileOff, waiting bool
}

func readResend(r *web.Request) (c resendRequest, err error) {
	since := false
	err = r.ReadFields(func(key string, raw []byte) error {
		since = since || key == "since"
		if ours, err := c.Fields.Read(key, raw); ours {
			return err
		}
		switch key {
		case "event_id", "ordering_key":
			return c.Ref.Read(key, raw)
		case "missing":
			return decode.Bool(raw, key, &c.missing)
		case "waiting":
			return decode.Bool(raw, key, &c.waiting)
		case "while_switched_off":
			return decode.Bool(raw, key, &c.whileOff)
		}
		return decode.UnknownField(key)
	})
	switch {
	case err != nil:
	case c.whileOff && !c.missing:
		err = relay.Invalid("missing", "must be true with while_switched_off")
	case c.Single && (c.Ranged || c.missing):
		err = relay.InvalidBecause("event_id", "send either event_id, or since and until, not both")
	case c.waiting && (c.Single || c.whileOff):
		err = relay.Invalid("waiting", "can't be combined with event_id or while_switched_off; leave it out")
	case c.Ref.Check() != nil:
		err = c.Ref.Check()
	case c.AsAccepted && !c.Single:
		err = relay.Invalid("as_accepted", "is only allowed with event_id; leave it out")
	case (c.missing || c.Ranged) && !since && !c.whileOff:
		err = relay.Invalid("since", "is required with missing or until; events published since that time are resent")
	case !c.Single && !c.missing && !c.Ranged:
		err = relay.InvalidBecause("event_id", "choose what to resend: send either event_id, or since")
	case c.Single:
		err = c.Fields.Check("event_id")
	default:
		err = c.Fields.Check("")
	}
	return c, err
}

// Resend sends one event, or those of a time range, to the webhook again. If the webhook is paused or inactive, the
// deliveries wait until it is active, and the response has a warning.
func (h Handler) Resend(w *relay.Webhook) error {
	c, err := readResend(h.Request)
	if err != nil {
		return err
	}
	var s jobs.ReplayedJSON
	var warnings []relay.Warning
	if c.Single {
		s.Replayed, warnings, err = h.resendOne(w, &c)
	} else {
		s, warnings, err = h.resendRange(w, &c)
	}
	if err != nil {
		return err
	}
	if status, reason := w.Status(); w.DeliveriesPaused() {
		if status == "disabled" {
			status = "switched off"
		}
		if h.Principal.Customer != "" { // the reason may name a plugin
			reason = "its state says why"
		}
		warnings = slices.DeleteFunc(warnings, func(x relay.Warning) bool { return x.Code == "delivery_waits" })
		warnings = append(warnings, relay.Warning{
			Code:    "webhook_held",
			Message: "the webhook is " + status + ", so resent events wait until it is active (" + reason + ")",
		})
	}
	return h.Succeed(200, s, warnings...)
}

func (h Handler) resendOne(w *relay.Webhook, c *resendRequest) (int, []relay.Warning, error) {
	f, err := c.Ref.Find(h.Partitions, h.Tenant)
	if err != nil {
		return 0, nil, err
	}
	d := deliveryTo(f, w)
	if err := h.restrictCustomer(w, c, f.Event, d); err != nil {
		return 0, nil, err
	}
	if w.Customer != "" && f.Event.Customer != w.Customer {
		return 0, nil, relay.InvalidBecause("event_id", "the event does not name the customer of this webhook, "+
			"so it can't be sent there; check the event and the webhook")
	}
	if h.Node.Registry.Hides(w, f.Event.Type) {
		return 0, nil, eventtypes.ErrHidden("event_id", f.Event.Type)
	}

	var outOfOrder []relay.Warning
	keepsItsPlace := d != nil && !d.State.Terminal()
	canBeSent := !f.Expired && f.Event.ErasedAt == 0
	if canBeSent && !keepsItsPlace && (d == nil || !d.AwaitsResend) && f.Event.OrderingKey != "" {
		outOfOrder = jobs.WarnOrder(w)
	}
	if err := h.AskFirst(outOfOrder); err != nil {
		return 0, nil, err
	}

	err = h.RecordAudit(w.ID, web.Detail("event_id", f.Event.ID), web.Detail("as_accepted", c.AsAccepted))
	if err != nil {
		return 0, nil, err
	}
	if keepsItsPlace && f.Event.ErasedAt == 0 {
		return h.attemptNow(w, f, *d)
	}
	if f.Expired {
		return 0, nil, relay.FieldConflict("event_id",
			"the event is past its retention and can't be resent by its id; "+
				"if its delivery has failed, send it from the list of failures, "+
				"or with edgerelay webhooks resend --failed")
	}
	if err := CheckHasData(f.Event); err != nil {
		return 0, nil, err
	}

	// The tenant can send any event by its id, whatever the filter says.
	opt := partitionstate.ResendOptions{AsAccepted: c.AsAccepted, SkipFilter: h.Principal.Customer == ""}
	n, err := h.Partitions.Resend(context.Background(), w, f.partition, f.Event.Sequence, opt)
	return n, outOfOrder, err
}

// restrictCustomer refuses a customer's resend of an event that was kept from the webhook, with the error for an event
// that doesn't exist. It also overrides as_accepted, because either choice could skip a plugin that removes data.
func (h Handler) restrictCustomer(
	w *relay.Webhook, c *resendRequest, e *relay.Event, d *partitionstate.Delivery,
) error {
	if h.Principal.Customer == "" {
		return nil
	}

	if d == nil || mayBeDropped(h.Node.Registry, w, e, d.State) || h.Node.Registry.Hides(w, e.Type) {
		notFound, _ := relay.AsError(errNoEvent())
		notFound.Field = "event_id"
		return notFound
	}

	if d.Drop.Cause == partitionstate.DropByUser {
		return relay.FieldConflict("event_id", "the sender has skipped this event; ask the sender to resend it")
	}

	settled := d.State == relay.Succeeded || d.State == relay.Superseded
	if settled && e.Data != nil && !h.stillAllows(w, e) {
		const message = "the webhook has changed since this event was published; ask the sender to resend it"
		return relay.FieldConflict("event_id", message)
	}

	c.AsAccepted = false
	return nil
}

// stillAllows reports whether a delivered or superseded event passes the webhook's current settings, and would pass
// through all plugins that it met then. Failed deliveries are not checked, because changing a plugin repairs them.
func (h Handler) stillAllows(w *relay.Webhook, e *relay.Event) bool {
	if !registry.Matches(w, e.Type, e.Channels, e.Customer) || h.Node.Registry.LastPluginRemoval(w.Ordinal).Follows(e) {
		return false
	}

	passed, _, _ := h.Node.Registry.ApplyFilters([]relay.Target{{Webhook: w.Ordinal}}, e.Type, e.Data)
	return len(passed) > 0
}

// endDelay sends an event before it is due. The delay is the tenant's decision, so a customer can't end it.
func (h Handler) endDelay(w *relay.Webhook, f Found) (int, []relay.Warning, error) {
	if h.Principal.Customer != "" {
		return 0, nil, relay.FieldConflict("event_id", "the sender delays this event; ask the sender to send it now")
	}
	return 1, nil, h.Partitions.EndDelay(context.Background(), w, f.partition, f.Event)
}

// attemptNow brings the retry of an unfinished delivery forward, and ends a Retry-After or hold of its webhook. It
// returns 1 if it did either. A warning says what else the delivery waits for.
func (h Handler) attemptNow(w *relay.Webhook, f Found, d partitionstate.Delivery) (n int, _ []relay.Warning, err error) {
	if d.DelayedUntil(w, f.Event, h.Node.Now().UnixMilli()) != 0 {
		return h.endDelay(w, f)
	}

	if waits := h.Waits.For(h.Request); waits.LeavesReceiverAlone(w) {
		if waits.End(w) {
			return 1, nil, nil
		}
	} else if d.State == relay.Retrying && d.NextAt > h.Node.Now().UnixMilli() {
		if err := waits.CheckRate(); err != nil {
			return 0, nil, err
		}
		if err := h.Partitions.TryOneNow(context.Background(), w.Ordinal, f.partition, f.Event.Sequence); err != nil {
			return 0, nil, err
		}
		n = 1
		d.NextAt = 0
	}

	reasons := h.newWaitingReasons(f, d)
	waits := reasons.of(d, &deliveryJSON{}, nil)
	if waits == nil || n == 1 && waits.Reason == attention.WaitsQueued {
		return n, nil, nil
	}
	if h.Principal.Customer != "" { // the reason may name a plugin or a limit of the node
		waits.Message = "The delivery is already waiting to be sent."
	}
	return n, []relay.Warning{{Code: "delivery_waits", Message: waits.Message}}, nil
}
