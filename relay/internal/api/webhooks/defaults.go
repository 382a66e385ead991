package webhooks

import (
	"reflect"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/render"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
	"github.com/omnisales/edgerelay/relay/webhooks/retry"
)

// receiverKind is a kind of receiver, with the settings that let it take a burst of events.
type receiverKind struct {
	rate        relay.RateLimit // zero: no limit
	maxInFlight int
	preset      string
}

var (
	anyService = receiverKind{maxInFlight: relay.DefaultMaxInFlight, preset: "guide"}
	// Microsoft 365 takes 30 mails a minute and 3 at once. RFC 5321, 4.5.4.1 asks for days of retries.
	mailService = receiverKind{relay.RateLimit{PerSecond: 0.5, Burst: 10}, 3, "3d"}
	// Slack takes one message a second, and Teams four.
	chatService = receiverKind{relay.RateLimit{PerSecond: 1, Burst: 1}, 1, "1h"}
)

const slackHost = "hooks.slack.com"

func receiverKindOf(w *relay.Webhook) receiverKind {
	if destination.KindOf(w.URL) == destination.Mail {
		return mailService
	}
	t, err := destination.ParseURL(w.URL, false)
	toSlack := err == nil && t.Host == slackHost // a plugin may make the messages
	if toSlack || w.Format == render.Slack || w.Format == render.Teams {
		return chatService
	}
	return anyService
}

// webhookDefaults are the settings that a webhook gets if the request leaves them out.
type webhookDefaults struct {
	rate        *relay.RateLimit
	maxInFlight int
	schedule    retry.Schedule
}

// defaultsOf returns the defaults for a service. A schedule that the tenant or the operator has chosen comes first, and
// a customer stays within the tenant's limit.
func (in *Input) defaultsOf(s receiverKind) webhookDefaults {
	settings := in.Node.KeyStore.SettingsOf(in.Tenant)
	d := webhookDefaults{maxInFlight: s.maxInFlight, schedule: DefaultRetry(in.Request, in.DefaultRetry)}
	if settings.Retry == nil && d.schedule == retry.Guide {
		d.schedule, _ = retry.FindPreset(s.preset)
	}
	if in.Principal.Customer != "" {
		d.rate = settings.Customers.RateLimit
	}
	if s != anyService {
		if d.rate != nil {
			s.rate = relay.RateLimit{PerSecond: min(s.rate.PerSecond, d.rate.PerSecond), Burst: min(s.rate.Burst, d.rate.Burst)}
		}
		d.rate = &s.rate
	}
	return d
}

// applyDefaults completes a new webhook. If a webhook is moved to mail or a chat service, it replaces the settings that
// still have their earlier defaults. was is the webhook before the request.
func (in *Input) applyDefaults(was *relay.Webhook) {
	w := in.Webhook
	from := receiverKindOf(was)
	to := receiverKindOf(in.Webhook)
	if !in.IsNew && (to == from || to == anyService) {
		return
	}
	earlier, d := in.defaultsOf(from), in.defaultsOf(to)
	if !in.Given["rate_limit"] && (w.RateLimit == nil || reflect.DeepEqual(w.RateLimit, earlier.rate)) {
		w.RateLimit = d.rate
	}
	if !in.Given["max_in_flight"] && (w.MaxInFlight == anyService.maxInFlight || w.MaxInFlight == earlier.maxInFlight) {
		w.MaxInFlight = d.maxInFlight
	}
	s := retry.Schedule{MaxRetries: w.MaxRetries, Retry: w.Retry}
	if !in.retries && (s == retry.Guide || s == earlier.schedule) {
		w.MaxRetries, w.Retry = d.schedule.MaxRetries, d.schedule.Retry
	}
}
