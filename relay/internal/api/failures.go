package api

import (
	"context"
	"encoding/json"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// failureHandler serves a webhook's failed deliveries and their replay.
type failureHandler struct{ *request }

type failureJSON struct {
	ID               string          `json:"id"`
	EventID          string          `json:"event_id"`
	OrderingKey      string          `json:"ordering_key,omitempty"`
	Event            string          `json:"event"`
	Webhook          string          `json:"webhook_id"`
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

func newFailureJSON(reader state.Reader, w *relay.Webhook, f *relay.Failure) (*failureJSON, error) {
	s := &failureJSON{
		ID: f.ID, EventID: f.EventID, Event: f.EventType, Webhook: w.ID, Attempts: f.Attempts,
		LastResponseCode: orNull(f.StatusCode), LastError: orNull(f.Error), Status: failureStatus(f.State),
		CreatedAt: relay.FormatTime(f.CreatedAt), FailedAt: at(f.FailedAt),
	}
	ev, err := state.LoadEvent(reader, f.Sequence)
	if err != nil {
		return nil, err
	}
	if ev != nil {
		s.OrderingKey = ev.OrderingKey
		if ev.Data != nil {
			s.Payload = ev.AppendBody(nil)
		}
	}
	return s, nil
}

// list lists the dead-letter queue, newest first.
func (h failureHandler) list(w *relay.Webhook) error {
	filter, err := readFailureFilter(h.request)
	if err != nil {
		return err
	}
	list := pagedList[relay.Failure]{
		read: func(reader state.Reader, before uint64, limit int) (rows []relay.Failure, rest uint64, err error) {
			rest, err = filter.scan(reader, w.Ordinal, before, func(f *relay.Failure) bool {
				if len(rows) == limit {
					return false
				}
				f.Error = h.shownError(f.Error)
				rows = append(rows, *f)
				return true
			})
			return rows, rest, err
		},
		position: func(f *relay.Failure) (uint64, int64) { return f.QueueIndex, f.FailedAt },
		show:     func(reader state.Reader, f *relay.Failure) (any, error) { return newFailureJSON(reader, w, f) },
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

func readReplay(body []byte) (c replayRequest, err error) {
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
		forms++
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
	c, err := readReplay(body)
	if err != nil {
		return err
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
