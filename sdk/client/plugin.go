package client

import (
	"cmp"
	"context"
	"encoding/json"
	"iter"
	"net/http"
	"time"
)

// Plugin is one version of a WebAssembly module that can transform a webhook's deliveries.
type Plugin struct {
	Answer `json:"-"`

	Name     string `json:"name"`
	Version  int    `json:"version"`
	SHA256   string `json:"sha256"`
	Size     int    `json:"size"`     // bytes
	Language string `json:"language"` // javascript, or empty for a WebAssembly module
	// OldEngine is true for a script that runs with the engine of another release, until it is uploaded again.
	OldEngine bool `json:"old_engine,omitempty"`
	// Exports lists the functions that the module exports.
	Exports []string `json:"exports"`
	// UsedBy has the ids of the webhooks that use this version.
	UsedBy []string `json:"used_by"`
	// UsedByInbound has the names of the inbound endpoints that use this version.
	UsedByInbound []string `json:"used_by_inbound"`

	Quarantined []PluginQuarantine `json:"quarantined"`
	Failing     bool               `json:"failing"` // it keeps failing for a webhook or an inbound endpoint
	Trial       Trial              `json:"trial"`
	Stats       PluginStats        `json:"stats"`
	// Usage is set only by ListPlugins and GetPlugin, and not by nodes of release 0.6.0.
	Usage *PluginUsage `json:"usage,omitempty"`
	// CompileMS is set only in the response to PushPlugin.
	CompileMS float64   `json:"compile_ms"`
	CreatedAt time.Time `json:"created_at"`
}

// PluginUsage says how all versions of a plugin are used.
type PluginUsage struct {
	Status   string `json:"status"`   // unused, active, failing or stopped
	Versions []int  `json:"versions"` // those in use, ascending
	Users    int    `json:"users"`    // webhooks and inbound endpoints
	Calls    uint64 `json:"calls"`    // of the versions in use
	Errors   uint64 `json:"errors"`
}

// PluginStats counts a version's calls on the responding node since the node loaded it.
type PluginStats struct {
	Calls     uint64            `json:"calls"`
	Errors    uint64            `json:"errors"`
	AverageUS float64           `json:"average_duration_us"`
	Durations []PluginCallsUpTo `json:"durations"`
	Memory    int64             `json:"memory_bytes"`
}

// PluginCallsUpTo is a histogram bucket: calls that took longer than the previous bucket's limit and at most UpToUS.
// The last bucket has no limit.
type PluginCallsUpTo struct {
	UpToUS *float64 `json:"up_to_us"`
	Calls  uint64   `json:"calls"`
}

// PluginQuarantine names a webhook for which a plugin version is blocked.
type PluginQuarantine struct {
	WebhookID string    `json:"webhook_id"`
	Reason    string    `json:"reason"`
	Since     time.Time `json:"since"`
}

// Quarantine names a plugin version that is blocked for a webhook. The webhook's deliveries wait.
type Quarantine struct {
	Plugin string    `json:"plugin"` // such as redact@3
	Reason string    `json:"reason"`
	Since  time.Time `json:"since"`
}

// Trial is the result of running a version with a sample event during the upload.
type Trial struct {
	Event string `json:"event"`
	// WebhookID is the webhook whose config was used. It is empty if the version ran without a config.
	WebhookID   string `json:"webhook_id"`
	Decision    string `json:"decision"` // unchanged output drop error
	Reason      string `json:"reason"`
	DurationUS  int64  `json:"duration_us"`
	Fuel        int64  `json:"fuel"`
	MemoryBytes int64  `json:"memory_bytes"`
}

// PluginUse is one entry of a webhook's plugin chain.
type PluginUse struct {
	Name   string          `json:"name"` // redact: the newest version; redact@3: version 3
	Config json.RawMessage `json:"config,omitempty"`
	// OnError is retry, deliver_original or drop. Default: retry.
	OnError string `json:"on_error,omitempty"`
}

// PluginRun is the result of running a plugin with an event.
type PluginRun struct {
	Name       string      `json:"name"`
	Version    int         `json:"version"`
	Decision   string      `json:"decision"` // unchanged output drop error
	Reason     string      `json:"reason"`
	Logs       []PluginLog `json:"logs"`
	DurationUS int64       `json:"duration_us"`
	// Input and Output are set if they were requested.
	Input  json.RawMessage `json:"input"`
	Output json.RawMessage `json:"output"`
	// OutputType is the Content-Type of a raw output. Output is then a JSON string, or null if the output is not UTF-8
	// and therefore in OutputBase64.
	OutputType   string `json:"output_type,omitzero"`
	OutputBase64 string `json:"output_base64,omitzero"`
}

// PluginLog is a log line of a plugin.
type PluginLog struct {
	Level   string `json:"level"` // debug info warn error
	Message string `json:"message"`
}

// DryRun is the result of a test run of a plugin. Nothing is delivered.
type DryRun struct {
	Answer `json:"-"`

	PluginRun
	Headers     map[string]string `json:"headers"` // headers that the plugin has set
	Fuel        int64             `json:"fuel"`
	MemoryBytes int64             `json:"memory_bytes"`
	Request     *Exchange         `json:"request,omitzero"` // nil if nothing would be sent
}

// TrialEvent is the event for a test of a plugin or filter: an accepted event, or made-up data. The zero value selects
// a sample.
type TrialEvent struct {
	EventID     string `json:"event_id,omitzero"`
	OrderingKey string `json:"ordering_key,omitzero"` // selects one of several events with this id, or is made up
	Event       string `json:"event,omitzero"`
	// Data is any value that encodes to a JSON object. Default: the sample.
	Data any `json:"data,omitzero"`
}

// DryRunEvent is the input for a test run of a plugin.
type DryRunEvent struct {
	TrialEvent
	Config json.RawMessage `json:"config,omitzero"`
	// WebhookID selects the webhook whose URL, method, format and headers DryRun.Request shows.
	WebhookID string `json:"webhook_id,omitzero"`
	// Customer and Channels are those of a made-up event.
	Customer string   `json:"customer,omitzero"`
	Channels []string `json:"channels,omitzero"`
}

// CodeTest is code that is not a plugin version yet, and the input for a test run. It has either Source or Module.
type CodeTest struct {
	DryRunEvent
	Source string `json:"source,omitzero"` // a script in JavaScript
	Module []byte `json:"module,omitzero"` // a .wasm file
}

// PushOptions are the options of PushPlugin.
type PushOptions struct {
	// MediaType is application/wasm for a module, which is the default, or text/javascript or text/typescript.
	MediaType string
	// Event is the event type whose sample is used for the trial run.
	Event string
	// RejectFailedTrial creates no version if the trial run fails and webhooks would use the version at once, because
	// they name none. The Error then has the code CodeTrialFailed.
	RejectFailedTrial bool
	// Progress is called with the number of bytes sent so far. It starts again from zero if the upload is retried.
	Progress func(sent int)
}

// pushTimeout is long because a busy node may need minutes to compile a module.
const pushTimeout = 6 * time.Minute

func pluginPath(name, sub string) string { return "/api/plugins/" + segment(name) + sub }

// PushPlugin uploads a module or a script as the newest version of a plugin. The node first checks, compiles and tries
// it; a rejected module changes nothing. If the module is identical to the newest version, no new version is created.
func (c *Client) PushPlugin(ctx context.Context, name string, module []byte, o PushOptions) (*Plugin, error) {
	onFailedTrial := ""
	if o.RejectFailedTrial {
		onFailedTrial = "reject"
	}
	k := call{method: http.MethodPost, path: "/api/plugins", query: filters("name", name, "event", o.Event, "on_failed_trial", onFailedTrial), body: module, mediaType: cmp.Or(o.MediaType, "application/wasm"), timeout: pushTimeout, progress: o.Progress}
	return one[Plugin](ctx, c, k, nil)
}

// ListPlugins lists the newest version of every plugin.
func (c *Client) ListPlugins(ctx context.Context) iter.Seq2[*Plugin, error] {
	return list[Plugin](ctx, c, "/api/plugins", nil, 0)
}

// ListPluginVersions lists the versions of a plugin, newest first.
func (c *Client) ListPluginVersions(ctx context.Context, name string) iter.Seq2[*Plugin, error] {
	return list[Plugin](ctx, c, pluginPath(name, "/versions"), nil, 0)
}

// GetPlugin returns a plugin version. "redact" means the newest version, "redact@3" version 3.
func (c *Client) GetPlugin(ctx context.Context, name string) (*Plugin, error) {
	return one[Plugin](ctx, c, call{method: http.MethodGet, path: pluginPath(name, "")}, nil)
}

// PullPlugin returns what was uploaded as a plugin version, and its media type. "redact" means the newest version.
func (c *Client) PullPlugin(ctx context.Context, name string) (module []byte, mediaType string, err error) {
	p, err := c.do(ctx, call{method: http.MethodGet, path: pluginPath(name, "/module"), download: true})
	if err != nil {
		return nil, "", err
	}
	return p.Raw, p.mediaType, nil
}

// DeletePlugin deletes a version (redact@3) or all versions (redact). Versions that are in use cannot be deleted.
func (c *Client) DeletePlugin(ctx context.Context, name string) error {
	return c.Do(ctx, http.MethodDelete, pluginPath(name, ""), nil, nil)
}

// TestPlugin runs a plugin with an event. Nothing is delivered or stored.
func (c *Client) TestPlugin(ctx context.Context, name string, e DryRunEvent) (*DryRun, error) {
	return one[DryRun](ctx, c, call{method: http.MethodPost, path: pluginPath(name, "/test")}, e)
}

// TestCode runs code that is not a plugin version yet, for example before PushPlugin. Nothing is delivered or stored.
func (c *Client) TestCode(ctx context.Context, t CodeTest) (*DryRun, error) {
	return one[DryRun](ctx, c, call{method: http.MethodPost, path: "/api/plugins/test", timeout: pushTimeout, idempotent: true}, t)
}

// ReleasePlugin lifts the quarantine of a plugin (redact or redact@3) for a webhook. The webhook's deliveries then
// continue.
func (c *Client) ReleasePlugin(ctx context.Context, webhookID, name string) (*Webhook, error) {
	return one[Webhook](ctx, c, call{method: http.MethodPost, path: webhookPath(webhookID, "/plugins/"+segment(name)+"/release")}, nil)
}
