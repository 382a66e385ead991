package attention

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/health/remedy"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// Flows knows which flows of events have stopped, or reach no webhook. The package flows implements it.
type Flows interface {
	List(tenant uint32) ([]concern.Silence, error)
	Dismiss(context.Context, concern.Silence) error
}

// addSilences adds a concern for each open silence.
func (r *review) addSilences() error {
	silences, err := r.Flows.List(r.Tenant)
	for _, silence := range silences {
		// The row of a webhook that was switched on ends a few seconds later.
		if w := r.Registry.Webhook(silence.Webhook); silence.Kind == concern.SilenceOff && (w == nil || w.Active) {
			continue
		}

		c := r.silenceConcern(silence)
		c.Command = "If this is intended, run " + remedy.Command(r.tenant, "doctor --dismiss", c.DismissID)
		r.add(c)
	}
	return err
}

func (j *Judge) silenceConcern(silence concern.Silence) concern.Concern {
	c := concern.Concern{Key: concern.Key{Tenant: silence.Tenant, Kind: concern.KindSilence, Subject: silence.Type}}
	c.Link = pageOfType(silence.Type)
	since := TimeInText(silence.Since)
	usual := fmt.Sprintf("About %d an hour are usual.", silence.Count)

	switch w := j.Registry.Webhook(silence.Webhook); {
	case silence.Kind.Unmatched():
		c.Kind = concern.KindNoWebhook
		c.Text = fmt.Sprintf("Events of %s reach no webhook: at least %d since %s.", silence.Type, silence.Count, since)
		c.Remedy = "Check that a webhook with their type and channel is switched on, then resend them."
	case w != nil && silence.Kind == concern.SilenceOff:
		c.Kind = concern.KindSwitchedOff
		c.Subject = w.ID
		c.Webhook = w
		c.Link = webhookPage(w)
		c.Missed = silence.Count
		c.Text = fmt.Sprintf("%s is switched off, and has skipped at least %s since %s.",
			w.Name, Counted(silence.Count, "event", "events"), since)
		c.Remedy = "To get them, switch the webhook on, then resend the skipped events."
	case w != nil:
		c.Subject = w.ID + " " + silence.Type
		c.Webhook = w
		c.Text = fmt.Sprintf("%s has got no %s since %s, although these events are still published.",
			w.Name, silence.Type, since)
		lastBucketWithEvents := silence.Since - partitionstate.StatsBucketMS
		c.Detail = usual + " Events may have been skipped from " + TimeInText(lastBucketWithEvents) + " on."
		c.Remedy = "Check the webhook's event types, channels, filter and plugins, and that it is switched on. " +
			"Then resend the skipped events."
	default:
		c.Text = fmt.Sprintf("No %s has been published since %s.", silence.Type, since)
		c.Detail = usual
		c.Remedy = "Check that the shop or publisher still sends, and to which URL."
	}

	switch silence.Kind {
	case concern.SilenceStopped, concern.SilenceUnconnected:
		c.Severity = concern.SeverityProblem
		c.Silent = 1
	case concern.SilenceYoung:
		c.Severity = concern.SeverityWarning
		c.Detail += " The flow is new, so this may be closing time or the end of an import."
	default:
		c.Severity = concern.SeverityNotice
	}

	c.DismissID = dismissID(c.Key)
	return c
}

// dismissID returns the id under which a concern is dismissed. It needs no quotes in a path or a command.
func dismissID(key concern.Key) string {
	sum := sha256.Sum256([]byte(string(key.Kind) + " " + key.Subject))
	return hex.EncodeToString(sum[:6])
}

// FindSilence returns the open silence of a tenant that has a DismissID, and its concern.
func (j *Judge) FindSilence(tenant uint32, id string) (concern.Silence, concern.Concern, error) {
	silences, err := j.Flows.List(tenant)
	for _, silence := range silences {
		if c := j.silenceConcern(silence); c.DismissID == id {
			return silence, c, nil
		}
	}

	const message = "no concern has this dismiss_id; GET /api/attention lists those that are still open"
	return concern.Silence{}, concern.Concern{}, cmp.Or(err, error(relay.NotFound(message)))
}
