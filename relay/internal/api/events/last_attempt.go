package events

import (
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/attempts"
	"github.com/omnisales/edgerelay/relay/internal/api/secrets"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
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
func (j *eventJSON) addLastAttempts(h Handler, f Found, deliveries []partitionstate.Delivery) error {
	newest, err := partitionstate.LatestDetails(f.reader, f.Event.Sequence)
	if err != nil {
		return err
	}
	shown := deliveries[:min(shownDeliveries, len(deliveries))]
	webhooks := make([]uint32, len(shown))
	for i, d := range shown {
		webhooks[i] = d.Webhook
	}
	last, err := partitionstate.LastAttempts(f.reader, f.Event.Sequence, newest, webhooks)
	if err != nil {
		return err
	}
	if !h.ReadsLogs() {
		for _, a := range last {
			a.Error = relay.ParseAttemptError(a.Error).FullCode()
		}
	}
	reasons := h.newWaitingReasons(f, deliveries...)
	for i, d := range deliveries {
		item := &j.Deliveries[i]
		item.lastAttemptJSON = &lastAttemptJSON{}
		if i < len(shown) {
			if err := item.addLastAttempt(h.Request, f, d, last[d.Webhook], newest); err != nil {
				return err
			}
			if !h.ReadsLogs() {
				item.hideLogs()
			}
		}

		item.Waiting, err = reasons.of(d, item, last[d.Webhook], i < len(shown))
		if err != nil {
			return err
		}
	}
	return nil
}

// hideLogs leaves out what only the logs show.
func (j *deliveryJSON) hideLogs() {
	j.Excerpt = nil
	if j.Error != nil {
		j.Error = new(relay.ParseAttemptError(*j.Error).FullCode())
	}
}

func (j *deliveryJSON) addLastAttempt(r *web.Request, f Found, d partitionstate.Delivery, a *relay.Attempt, newest map[uint32]uint64) error {
	var details *relay.AttemptDetails
	if logIndex, ok := newest[d.Webhook]; ok {
		var err error
		if details, err = attempts.DetailsAt(f.reader, logIndex); err != nil {
			return err
		}
		if details != nil {
			secrets.MaskStored(r.Node.Keyring, r.Node.Registry.Webhook(d.Webhook), details)
			j.Plugins = attempts.NewPluginRunsJSON(details.Plugins)
		}
		if a != nil && a.LogIndex != logIndex {
			details = nil // they belong to an earlier attempt
		}
	}
	if a == nil {
		return j.addFailure(f, d)
	}
	j.LastAttemptAt, j.Excerpt = web.TimeOfMS(a.StartedAt), attempts.ResponseExcerpt(r, d.Webhook, details)
	j.setResult(a.StatusCode, a.Error)
	return nil
}

// addFailure takes the result from the dead-letter queue, which keeps it for longer than the log of attempts.
func (j *deliveryJSON) addFailure(f Found, d partitionstate.Delivery) error {
	if d.State != relay.Dead {
		return nil
	}
	id := relay.FailureID(f.Event.Store, f.Event.OrderingKey, f.Event.ID, d.Webhook)
	failure, err := partitionstate.LoadFailure(f.reader, d.Webhook, id)
	if failure != nil {
		j.LastAttemptAt = web.TimeOfMS(failure.FailedAt)
		j.setResult(failure.StatusCode, failure.Error)
	}
	return err
}

func (j *deliveryJSON) setResult(statusCode int, err string) {
	j.ResponseCode, j.Error = web.OrNull(statusCode), web.OrNull(err)
}

// maxCodeLookups limits the deliveries of a page whose response code has to be looked up.
const maxCodeLookups = 500

// addResponseCodes adds the response code of the last attempt to the unfinished deliveries of an event in a list. All
// others have it.
func (j *eventJSON) addResponseCodes(reader state.Reader, l *listed, lookups *int) error {
	var webhooks []uint32
	for i, d := range l.deliveries[:len(j.Deliveries)] {
		if !d.State.Terminal() && d.Attempts > 0 && j.Deliveries[i].ResponseCode == nil && len(webhooks) < *lookups {
			webhooks = append(webhooks, d.Webhook)
		}
	}
	if len(webhooks) == 0 {
		return nil
	}
	*lookups -= len(webhooks)
	newest, err := partitionstate.LatestDetails(reader, l.Sequence)
	if err != nil {
		return err
	}
	last, err := partitionstate.LastAttempts(reader, l.Sequence, newest, webhooks)
	if err != nil {
		return err
	}
	for i, d := range l.deliveries[:len(j.Deliveries)] {
		if a := last[d.Webhook]; a != nil {
			j.Deliveries[i].ResponseCode = web.OrNull(a.StatusCode)
		}
	}
	return nil
}
