package events

import (
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/attempts"
	"github.com/omnisales/edgerelay/relay/internal/api/secrets"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
)

// lastAttemptJSON tells how the last attempt of a delivery ended. Lists leave it out.
type lastAttemptJSON struct {
	LastAttemptAt any          `json:"last_attempt_at"`
	Error         *string      `json:"error"`
	Excerpt       *string      `json:"response_excerpt"`
	Waiting       *waitingJSON `json:"waiting"`
}

// addLastAttempts adds the result of the last attempt to the first deliveries of an event, and why the unfinished ones
// wait. All others have the fields that need no further reads.
func (j *eventJSON) addLastAttempts(h Handler, f Found) error {
	reasons := h.newWaitingReasons(f, f.Deliveries...)
	for i, d := range f.Deliveries {
		last := f.LastAttempts[d.Webhook]
		item := &j.Deliveries[i]
		if err := item.addLastAttempt(h.Request, d.Webhook, last); err != nil {
			return err
		}
		if d.State == relay.Dead && item.Error != nil {
			item.PluginFailed = relay.ParseAttemptError(*item.Error).InPlugin()
		}
		item.Waiting = reasons.of(d, item, last.Attempt)
		item.ResponseEvents = f.Responses[d.Webhook]
	}
	return nil
}

func (j *deliveryJSON) addLastAttempt(r *web.Request, webhook uint32, last lastAttempt) error {
	j.lastAttemptJSON = &lastAttemptJSON{}
	details, err := last.Details.Decode()
	if err != nil {
		return err
	}
	if details != nil {
		secrets.MaskStored(r.Node.Keyring, r.Node.Registry.Webhook(webhook), details)
		j.Plugins = attempts.NewPluginRunsJSON(details.Plugins)
	}

	if a := last.Attempt; a != nil {
		j.LastAttemptAt = web.TimeOfMS(a.StartedAt)
		j.setResult(a.StatusCode, a.Error)
		switch {
		case a.Proof.Response != nil:
			j.Excerpt = attempts.ResponseExcerpt(r, webhook, attempts.DetailsOfResponse(a.Proof.Response))
		case a.LogIndex == last.DetailsIndex:
			j.Excerpt = attempts.ResponseExcerpt(r, webhook, details)
		}
	}
	if f := last.Failure; f != nil {
		j.LastAttemptAt = web.TimeOfMS(f.FailedAt)
		j.setResult(f.StatusCode, f.Error)
	}
	return nil
}

func (j *deliveryJSON) setResult(statusCode int, err string) {
	j.ResponseCode, j.Error = web.OrNull(statusCode), web.OrNull(err)
}
