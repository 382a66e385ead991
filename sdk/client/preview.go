package client

import (
	"cmp"
	"context"
	"net/http"
)

// Preview compares what a webhook does with the newest events now and after a change.
type Preview struct {
	Answer `json:"-"`

	WebhookID   string `json:"webhook_id"`
	WebhookName string `json:"webhook_name"`
	// Events is the sum of the counts below.
	Events         int `json:"events"`
	Same           int `json:"same"`
	Changed        int `json:"changed"`
	NewlyDropped   int `json:"newly_dropped"`
	NewlyDelivered int `json:"newly_delivered"`
	NewlyFailing   int `json:"newly_failing"`
	Skipped        int `json:"skipped"` // the event's data is no longer stored
	// TimedOut is true if older events were left out because the time ran out.
	TimedOut    bool         `json:"timed_out"`
	Differences []Difference `json:"differences"` // a few of each kind
}

// Difference is an event that a webhook treats differently after a change.
type Difference struct {
	Kind    string         `json:"kind"` // changed newly_dropped newly_delivered newly_failing
	EventID string         `json:"event_id"`
	Event   string         `json:"event"`
	Before  PreviewOutcome `json:"before"`
	After   PreviewOutcome `json:"after"`
}

// PreviewOutcome is what a version of a webhook does with an event.
type PreviewOutcome struct {
	Outcome string    `json:"outcome"` // delivered dropped failed
	Reason  string    `json:"reason"`
	Request *Exchange `json:"request"` // nil unless the event is delivered
}

// PluginPreview is what the upload of a plugin version would do.
type PluginPreview struct {
	Answer `json:"-"`

	Trial Trial `json:"trial"`
	// Webhooks has the webhooks that would use the version at once, except LeftOut for which no time was left.
	Webhooks []Preview `json:"webhooks"`
	LeftOut  int       `json:"left_out"`
	// Pinned is the number of webhooks that were not compared, because they name a version.
	Pinned int `json:"pinned"`
}

// PreviewWebhook shows what UpdateWebhook would change for the newest 1,000 events. Nothing is sent or stored.
func (c *Client) PreviewWebhook(ctx context.Context, id string, f WebhookFields) (*Preview, error) {
	return one[Preview](ctx, c, call{method: http.MethodPost, path: webhookPath(id, "/preview"), idempotent: true}, f)
}

// PreviewPlugin shows what PushPlugin would change for the webhooks that use the newest version. Nothing is sent or
// stored.
func (c *Client) PreviewPlugin(ctx context.Context, name string, module []byte, o PushOptions) (*PluginPreview, error) {
	return one[PluginPreview](ctx, c, call{
		method: http.MethodPost, path: pluginPath(name, "/preview"), query: filters("event", o.Event), body: module,
		mediaType: cmp.Or(o.MediaType, "application/wasm"), timeout: pushTimeout, progress: o.Progress, idempotent: true,
	}, nil)
}
