package api

import (
	"context"
	"encoding/json"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// failureHandler serves failed deliveries and their replay. If its methods get no webhook, they are about all webhooks
// of the tenant.
type failureHandler struct{ *request }

// onAllWebhooks is like onWebhook, for a path without a webhook. The method gets nil.
func onAllWebhooks[H resourceHandler](method func(H, *relay.Webhook) error) handlerFunc {
	return func(r *request) error { return method(H{r}, nil) }
}

// ordinals returns the ordinal of a webhook, or those of all webhooks of the tenant if it is nil.
func (h failureHandler) ordinals(w *relay.Webhook) []uint32 {
	if w == nil {
		return h.opt.Registry.OfTenant(h.tenant).Ordinals
	}
	return []uint32{w.Ordinal}
}

type failureJSON struct {
	ID               string          `json:"id"`
	EventID          string          `json:"event_id"`
	OrderingKey      string          `json:"ordering_key,omitempty"`
	Event            string          `json:"event"`
	Webhook          string          `json:"webhook_id"`
	WebhookName      string          `json:"webhook_name"`
	Attempts         int             `json:"attempts"`
	LastResponseCode *int            `json:"last_response_code"`
	LastError        *string         `json:"last_error"`
	Status           string          `json:"status"`
	Payload          json.RawMessage `json:"payload"`
	CreatedAt        string          `json:"created_at"`
	FailedAt         any             `json:"failed_at"`
}

func failureStatus(s relay.State) string {
	switch s {
	case relay.Replaying:
		return "replaying"
	case relay.Succeeded:
		return "replayed"
	}
	return "dead"
}

// newJSON returns nil if the failure's webhook was just deleted.
func (h failureHandler) newJSON(reader state.Reader, f *relay.Failure) (any, error) {
	w := h.opt.Registry.Webhook(f.Webhook)
	if w == nil {
		return nil, nil
	}
	s := &failureJSON{
		ID: f.ID, EventID: f.EventID, Event: f.EventType, Webhook: w.ID, WebhookName: w.Name, Attempts: f.Attempts,
		LastResponseCode: orNull(f.StatusCode), LastError: orNull(h.shownError(f.Error)), Status: failureStatus(f.State),
		CreatedAt: relay.FormatTime(f.CreatedAt), FailedAt: at(f.FailedAt),
	}
	ev, err := state.LoadEvent(reader, f.Sequence)
	if err != nil {
		return nil, err
	}
	if ev != nil {
		s.OrderingKey = ev.OrderingKey
		if ev.Data != nil && h.seesPayload(w, ev) {
			s.Payload = ev.AppendBody(nil)
		}
	}
	return s, nil
}

// seesPayload reports whether the request's key may see an event as it was published. A customer may not if the webhook
// has plugins, or had them when the event was accepted, because they may remove data.
func (r *request) seesPayload(w *relay.Webhook, ev *relay.Event) bool {
	if r.principal.Customer == "" {
		return true
	}
	_, chained := chainOf(r.opt.Registry, &relay.Attempt{Webhook: w.Ordinal}, nil, ev)
	return !chained && len(w.Plugins) == 0
}

// list lists the dead-letter queue, newest first.
func (h failureHandler) list(w *relay.Webhook) error {
	filter, err := readFailureFilter(h.request)
	if err != nil {
		return err
	}
	webhooks := h.ordinals(w)
	list := pagedList[relay.Failure]{
		read: func(reader state.Reader, before uint64, limit int) ([]relay.Failure, uint64, error) {
			return filter.newest(reader, webhooks, before, limit)
		},
		position: func(f *relay.Failure) (uint64, int64) { return f.QueueIndex, f.FailedAt },
		show:     h.newJSON,
	}
	return list.respond(h.request)
}

// replayRequest is the body of POST .../replay. It has exactly one of the ways to select failures.
type replayRequest struct {
	jobFields
	ids         []string
	single, all bool
	cause       relay.FailureCause
}

func readReplay(body []byte, allWebhooks bool) (c replayRequest, err error) {
	forms := 0
	err = fields(body, func(key string, raw []byte) error {
		if ours, err := c.jobFields.read(key, raw); ours {
			return err
		}
		switch key {
		case "response_code":
			return readInt(raw, key, &c.cause.ResponseCode, 100, 999)
		case "error":
			err := readString(raw, key, &c.cause.Error, maxErrorFilter)
			if err == nil && c.cause.Error == "" {
				err = relay.Invalid(key, "must be an error such as timeout; leave it out for any")
			}
			return err
		}
		if forms++; allWebhooks && (key == "failure_id" || key == "failure_ids") {
			return relay.Invalid(key, "needs a webhook; send it to POST /api/webhooks/{id}/replay")
		}
		switch key {
		case "failure_id":
			var id string
			c.single = true
			err := readString(raw, key, &id, 128)
			c.ids = []string{id}
			return err
		case "failure_ids":
			return readStrings(raw, key, &c.ids, 1000)
		case "all":
			return readBool(raw, key, &c.all)
		}
		return unknownField(key)
	})
	if c.ranged {
		forms++
	}
	switch {
	case err != nil:
	case allWebhooks && (forms != 1 || !c.all && !c.ranged):
		err = relay.InvalidBecause("since", `choose what to replay: send either since and until, or "all": true`)
	case forms != 1 || !c.all && !c.ranged && len(c.ids) == 0:
		err = relay.InvalidBecause("failure_id", `choose what to replay: send either failure_id, failure_ids, since and until, or "all": true`)
	case len(c.ids) > 0 && c.cause.ResponseCode != 0:
		err = relay.Invalid("response_code", "can't be combined with the ids of failed deliveries; leave it out")
	case len(c.ids) > 0 && c.cause.Error != "":
		err = relay.Invalid("error", "can't be combined with the ids of failed deliveries; leave it out")
	case c.single:
		err = c.check("failure_id")
	case c.ids != nil && c.event != "":
		err = relay.Invalid("event", "can't be combined with failure_ids; leave it out")
	default:
		err = c.check("")
	}
	return c, err
}

// replayAtOnce is how many failures are replayed before the response. For more, a job is started.
const replayAtOnce = 500

func (h failureHandler) replay(w *relay.Webhook) error {
	body, _, err := h.body()
	if err != nil {
		return err
	}
	c, err := readReplay(body, w == nil)
	if err != nil {
		return err
	}
	if h.principal.Customer != "" {
		c.asAccepted = false // it would skip a plugin that was added to remove data
	}
	if c.single {
		if err := h.mustExist(w, c.ids[0]); err != nil {
			return err
		}
	}
	if len(c.ids) > 0 && len(c.ids) <= replayAtOnce && c.perSecond == 0 && !c.dryRun {
		return h.result(h.replayNow(w, &c))
	}
	j := c.job(relay.JobReplay, w)
	j.Failures, j.ResponseCode, j.Error = c.ids, c.cause.ResponseCode, h.shownError(c.cause.Error)
	return h.result(c.startOrCount(h.request, w, j))
}

func (h failureHandler) replayNow(w *relay.Webhook, c *replayRequest) (s replayedJSON, err error) {
	if err := h.opt.Keys.RecordAudit(h.audited(w.ID)); err != nil {
		return s, err
	}
	s.Replayed, err = h.opt.Partitions.Replay(context.Background(), w, c.ids, c.asAccepted)
	return s, err
}

func (h failureHandler) mustExist(w *relay.Webhook, id string) error {
	readers, err := h.opt.Partitions.ReadLinearizable(context.Background())
	if err != nil {
		return err
	}
	for _, reader := range readers {
		if f, err := state.LoadFailure(reader, w.Ordinal, id); err != nil || f != nil {
			return err
		}
	}
	return &relay.Error{
		Code:    relay.CodeNotFound,
		Field:   "failure_id",
		Message: "no such failed delivery; GET /api/webhooks/{id}/replay lists those of the webhook",
	}
}
