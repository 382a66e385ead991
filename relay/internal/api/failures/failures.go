// Package failures serves failed deliveries: it lists, replays and dismisses them.
package failures

import (
	"context"
	"encoding/json"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/reference"
	"github.com/omnisales/edgerelay/relay/internal/api/attempts"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/eventtypes"
	"github.com/omnisales/edgerelay/relay/internal/api/jobs"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/resend"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// Service has what the handlers need besides the request.
type Service struct {
	Partitions Replayer
	Jobs       *jobs.Service
}

// Replayer sends failed deliveries again, or dismisses them. partition.Events implements it.
type Replayer interface {
	Replay(ctx context.Context, w *relay.Webhook, failures []string, asAccepted bool) (int, error)
	Dismiss(ctx context.Context, byPartition map[int][]partitionstate.DeliveryKey) error
}

// Handler serves failed deliveries and their replay. If its methods get no webhook, they are about all webhooks
// of the tenant.
type Handler struct {
	*web.Request
	*Service
}

// For returns the handler of a request.
func (s *Service) For(r *web.Request) Handler { return Handler{r, s} }

// ordinals returns the ordinal of a webhook, or those of all webhooks of the tenant if it is nil.
func (h Handler) ordinals(w *relay.Webhook) []uint32 {
	if w == nil {
		return h.Node.Registry.OfTenant(h.Tenant).Ordinals
	}
	return []uint32{w.Ordinal}
}

type failureJSON struct {
	ID               string            `json:"id"`
	EventID          string            `json:"event_id"`
	OrderingKey      string            `json:"ordering_key,omitempty"`
	Event            string            `json:"event"`
	Webhook          string            `json:"webhook_id"`
	WebhookName      string            `json:"webhook_name"`
	Attempts         int               `json:"attempts"`
	LastResponseCode *int              `json:"last_response_code"`
	LastError        *string           `json:"last_error"`
	Status           string            `json:"status"`
	DeliveryStatus   string            `json:"delivery_status,omitempty"`
	WillResend       bool              `json:"will_resend,omitempty"`
	Payload          json.RawMessage   `json:"payload"`
	References       []reference.Shown `json:"references,omitempty"`
	CreatedAt        string            `json:"created_at"`
	FailedAt         any               `json:"failed_at"`
}

func failureStatus(f *relay.Failure) string {
	switch {
	case f.State == relay.Replaying:
		return "replaying"
	case f.State == relay.Succeeded:
		return "replayed"
	case f.Dismissed:
		return "dismissed"
	}
	return "dead"
}

// newJSON returns nil if the failure's webhook was just deleted.
func (h Handler) newJSON(f *listed, ev *relay.Event) (any, error) {
	w := h.Node.Registry.Webhook(f.Webhook)
	if w == nil {
		return nil, nil
	}
	s := &failureJSON{
		ID: f.ID, EventID: f.EventID, Event: f.EventType, Webhook: w.ID, WebhookName: w.Name, Attempts: f.Attempts,
		LastResponseCode: web.OrNull(f.StatusCode),
		LastError:        web.OrNull(h.ShownError(f.Error)),
		Status:           failureStatus(&f.Failure),
		WillResend:       f.AwaitsResend() && w.AutoReplay,
		CreatedAt:        relay.FormatTime(f.CreatedAt), FailedAt: web.TimeOfMS(f.FailedAt),
	}

	switch {
	case f.Delivery == relay.Superseded && (ev == nil || !attempts.SeesPayload(h.Request, w, ev)):
		s.DeliveryStatus = "skipped" // a plugin may have kept the newer event from the customer
	case f.Delivery.Terminal() && f.Delivery != relay.Dead: // a delivery that failed again has another row
		s.DeliveryStatus = f.Delivery.String()
	}

	// The filter may be meant to keep the event from the customer.
	if ev != nil && (h.Principal.Customer == "" || !ev.FilterFailed(w.Ordinal)) {
		s.OrderingKey = ev.OrderingKey
		if ev.Data != nil && attempts.SeesPayload(h.Request, w, ev) {
			s.Payload = ev.AppendBody(nil)
			s.References = h.Node.Types.Summary(ev)
		}
	}
	return s, nil
}

// List lists the dead-letter queue, newest first.
func (h Handler) List(w *relay.Webhook) error {
	filter, err := readFailureFilter(h.Request, h.ordinals(w))
	if err != nil {
		return err
	}

	list := web.PagedList[listed, uint64, *relay.Event]{
		Read: func(window web.Window) (query.Results[web.Rows[listed]], error) {
			return listQuery.All(context.Background(), h.Node.Partitions, listArgs{filter, window})
		},
		Position: func(f *listed) (uint64, int64) { return f.QueueIndex, f.FailedAt },
		Key:      func(f *listed) uint64 { return f.Sequence },
		Loader:   eventtypes.EventLoader,
		Show:     h.newJSON,
		Needs:    web.OfData, // failures that are deleted for space lose the data of their events too
	}
	return list.Respond(h.Request)
}

// replayRequest is the body of POST .../replay and .../dismiss. It has exactly one of the ways to select failures.
type replayRequest struct {
	jobs.Fields
	ids         []string
	single, all bool
	dismissed   bool
	cause       relay.FailureCause
}

// readReplay reads the body of a request. verb is replay or dismiss.
func readReplay(body []byte, verb string, allWebhooks bool) (c replayRequest, err error) {
	forms := 0
	err = decode.Fields(body, func(key string, raw []byte) error {
		onlyForReplay := key == "per_second" || key == "as_accepted" || key == "dismissed"
		if onlyForReplay && verb != "replay" {
			return decode.UnknownField(key)
		}
		if ours, err := c.Fields.Read(key, raw); ours {
			return err
		}
		switch key {
		case "dismissed":
			return decode.Bool(raw, key, &c.dismissed)
		case "response_code":
			return decode.Int(raw, key, &c.cause.ResponseCode, 100, 999)
		case "error":
			err := decode.String(raw, key, &c.cause.Error, maxErrorFilter)
			if err == nil {
				err = checkErrorFilter(c.cause.Error)
			}
			return err
		}
		if forms++; allWebhooks && (key == "failure_id" || key == "failure_ids") {
			return relay.Invalid(key, "needs a webhook; send it to POST /api/webhooks/{id}/"+verb)
		}
		switch key {
		case "failure_id":
			var id string
			c.single = true
			err := decode.String(raw, key, &id, 128)
			c.ids = []string{id}
			return err
		case "failure_ids":
			return decode.Strings(raw, key, &c.ids, 1000)
		case "all":
			return decode.Bool(raw, key, &c.all)
		}
		return decode.UnknownField(key)
	})
	if c.Ranged {
		forms++
	}
	switch {
	case err != nil:
	case allWebhooks && (forms != 1 || !c.all && !c.Ranged):
		err = relay.InvalidBecause("since", "choose what to "+verb+`: send either since and until, or "all": true`)
	case forms != 1 || !c.all && !c.Ranged && len(c.ids) == 0:
		err = relay.InvalidBecause("failure_id",
			"choose what to "+verb+`: send either failure_id, failure_ids, since and until, or "all": true`)
	case len(c.ids) > 0 && c.cause.ResponseCode != 0:
		err = relay.Invalid("response_code", "can't be combined with the ids of failed deliveries; leave it out")
	case len(c.ids) > 0 && c.cause.Error != "":
		err = relay.Invalid("error", "can't be combined with the ids of failed deliveries; leave it out")
	case c.single:
		err = c.Check("failure_id")
	case c.ids != nil && c.Event != "":
		err = relay.Invalid("event", "can't be combined with failure_ids; leave it out")
	default:
		err = c.Check("")
	}
	return c, err
}

// replayAtOnce is how many failures are replayed before the response. For more, a job is started.
const replayAtOnce = 500

// Replay serves POST /api/webhooks/{id}/replay and POST /api/failures/replay.
func (h Handler) Replay(w *relay.Webhook) error {
	body, _, err := h.Body()
	if err != nil {
		return err
	}
	c, err := readReplay(body, "replay", w == nil)
	if err != nil {
		return err
	}
	if h.Principal.Customer != "" {
		c.AsAccepted = false // it would skip a plugin that was added to remove data
	}
	if c.single {
		if err := h.mustExist(w, c.ids[0]); err != nil {
			return err
		}
	}
	if len(c.ids) > 0 && len(c.ids) <= replayAtOnce && c.PerSecond == 0 && !c.DryRun {
		return h.replayNow(w, &c)
	}

	s, warnings, err := h.Jobs.For(h.Request).StartOrCount(&c.Fields, w, h.selection(&c))
	if err != nil {
		return err
	}
	return h.Succeed(200, s, warnings...)
}

// selection returns the failures that a request selects.
func (h Handler) selection(c *replayRequest) *resend.Selection {
	selection := c.Selection(resend.ByFailure, resend.OpenFailures)
	if c.dismissed {
		selection.Statuses = resend.Dismissed
	}

	selection.Name(c.ids)
	selection.Cause = relay.FailureCause{ResponseCode: c.cause.ResponseCode, Error: h.ShownError(c.cause.Error)}
	return selection
}

func (h Handler) replayNow(w *relay.Webhook, c *replayRequest) error {
	var warnings []relay.Warning
	if !c.single { // the response to the form of the OmniSales guide has no warnings
		starter := h.Jobs.For(h.Request)
		warnings = starter.WarnJobOrder(starter.NewJob(&c.Fields, w, h.selection(c)))
	}
	if err := h.AskFirst(warnings); err != nil {
		return err
	}

	details := append(h.Jobs.For(h.Request).FailureDetails(w.Ordinal, c.ids), web.Detail("as_accepted", c.AsAccepted))
	if err := h.RecordAudit(w.ID, details...); err != nil {
		return err
	}
	n, err := h.Partitions.Replay(context.Background(), w, c.ids, c.AsAccepted)
	if err != nil {
		return err
	}

	if n == 0 {
		warnings = nil
	}
	return h.Succeed(200, jobs.ReplayedJSON{Replayed: n}, warnings...)
}

func (h Handler) mustExist(w *relay.Webhook, id string) error {
	wanted := jobs.FailureIDs{Webhook: w.Ordinal, IDs: []string{id}}
	results, err := jobs.FailedEventsQuery.Complete(context.Background(), h.Node.Partitions, wanted)
	if err != nil {
		return err
	}

	for found := range results.Values {
		if len(found) > 0 {
			return nil
		}
	}
	return &relay.Error{
		Code:    relay.CodeNotFound,
		Field:   "failure_id",
		Message: "no such failed delivery; GET /api/webhooks/{id}/replay lists those of the webhook",
	}
}
