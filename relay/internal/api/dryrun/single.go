package dryrun

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/internal/api/attempts"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/secrets"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/deliver/render"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// Input is the body of POST /api/plugins/{name}/test.
type Input struct {
	SampleEvent
	config    []byte
	webhookID string
	customer  string
	channels  []string
}

// Field reads one field of the body.
func (d *Input) Field(key string, raw []byte) error {
	if own, err := d.SampleEvent.Read(key, raw); own {
		return err
	}

	switch key {
	case "webhook_id":
		return decode.String(raw, key, &d.webhookID, 64)
	case "customer":
		return decode.Customer(raw, &d.customer)
	case "channels":
		return decode.Strings(raw, key, &d.channels, relay.MaxChannels)
	case "config":
		var err error
		d.config, err = relay.ParsePluginConfig(raw, key)
		if err == nil && secrets.IsMasked(d.config) {
			err = relay.Invalid(key, "is masked ("+secrets.Mask+"); send the config itself")
		}
		return err
	}
	return decode.UnknownField(key)
}

// Load is SampleEvent.Load. Without event_id, the event gets the ordering key, customer and channels of the request.
func (d *Input) Load(h Runner, sample func(event string) (*catalogue.Type, error)) (*relay.Event, error) {
	if slices.ContainsFunc(d.channels, func(c string) bool { return !relay.ValidChannel(c) }) {
		return nil, relay.Invalid("channels", "must have names of 1 to 64 characters of A-Z, a-z, 0-9, _ . : and -")
	}
	if d.Single {
		if d.customer != "" || len(d.channels) > 0 {
			const message = "a published event has its own customer and channels; leave them out"
			return nil, relay.InvalidBecause("event_id", message)
		}
		return d.SampleEvent.Load(h, sample)
	}

	key := d.TakeOrderingKey()
	loaded, err := d.SampleEvent.Load(h, sample)
	if err != nil {
		return nil, err
	}

	e := *loaded // it may be a stored event
	e.OrderingKey = cmp.Or(key, e.OrderingKey)
	e.Customer = cmp.Or(d.customer, e.Customer)
	if len(d.channels) > 0 {
		e.Channels = d.channels
	}
	return &e, nil
}

// resultJSON is the JSON of a plugin's result in a dry run.
type resultJSON struct {
	attempts.PluginRunJSON
	Headers map[string]string  `json:"headers"`
	Fuel    int64              `json:"fuel"`
	Memory  int64              `json:"memory_bytes"`
	Request *attempts.Exchange `json:"request"` // nil: nothing would be sent
}

// CodeInput is the body of POST /api/plugins/test. It has either a script or a module.
type CodeInput struct {
	Input
	Source, language string
	Module           []byte
}

// Field reads one field of the body.
func (c *CodeInput) Field(key string, raw []byte) error {
	switch key {
	case "source":
		return decode.String(raw, key, &c.Source, len(raw)) // PluginHost.Inspect checks the size
	case "language":
		return decode.String(raw, key, &c.language, 64)
	case "module":
		if raw[0] != '"' || json.Unmarshal(raw, &c.Module) != nil {
			return relay.Invalid(key, "must be a .wasm file in standard base64")
		}
		return nil
	}
	return c.Input.Field(key, raw)
}

// Pack returns the module to run.
func (c *CodeInput) Pack(host PluginHost) ([]byte, error) {
	switch {
	case c.Source == "" && len(c.Module) == 0:
		return nil, relay.Invalid("source", "is required; set it to a script in JavaScript, or set module to a .wasm file in base64")
	case c.Source != "" && len(c.Module) > 0:
		return nil, relay.InvalidBecause("module", "send either source or module, not both")
	case c.language != "" && (c.language != "javascript" || c.Source == ""):
		return nil, relay.Invalid("language", "must be javascript, the language of source; leave it out with module")
	case c.Source == "":
		return c.Module, nil
	}
	return PackScript(host, []byte(c.Source), "source")
}

// RunPlugin runs a plugin with an event and a config, and responds with the result.
func (h Runner) RunPlugin(ctx context.Context, e *relay.Event, d *Input, p *relay.Plugin) error {
	in, w := h.chainInput(e), exampleWebhook
	if d.webhookID != "" {
		if w = h.Node.Registry.Find(h.Tenant, d.webhookID); w == nil {
			return web.ErrNoWebhookID
		}
		in.WebhookID = w.ID
		in.WebhookName = w.Name
		in.Customer = cmp.Or(in.Customer, w.Customer)
		in.AllowEncodedSlashes = w.AllowEncodedSlashes
	}
	in.AttemptAt, in.CaptureSteps, in.DryRun = h.Node.Now().UnixMilli(), true, true
	var out relay.ChainResult
	use := relay.ChainEntry{Name: p.Ref(), Config: d.config, OnError: relay.OnErrorRetry}
	if err := h.Plugins.DryRun(ctx, h.Tenant, []relay.ResolvedPlugin{{Use: use, Plugin: p}}, in, &out); err != nil {
		return err
	}
	if len(out.Steps) == 0 {
		return fmt.Errorf("run %s: no step", p.Ref())
	}
	step := &out.Steps[0]
	s := resultJSON{attempts.NewPluginRunJSON(step), map[string]string{}, step.Fuel, step.Memory, nil}
	s.PluginBodies = attempts.StepsOf(in.Body, &out)[0]
	for _, header := range out.Headers {
		s.Headers[header[0]] = header[1]
	}
	if err := destination.CheckResult(w, &out); err != nil {
		s.Decision, s.Reason = relay.DecisionError, err.Error()
	} else if out.Verdict == relay.ChainDeliver {
		s.Request = h.dryRequest(w, e, in.AttemptAt, &out)
	}
	return h.Succeed(200, s)
}

// exampleWebhook is the webhook of a dry run that names none.
var exampleWebhook = &relay.Webhook{ID: "00000000-0000-4000-8000-000000000000", URL: "https://receiver.example/webhook"}

// dryRequest returns the request of a first attempt with a plugin's result. The URL and the parts that the plugin has
// set are not masked.
func (h Runner) dryRequest(w *relay.Webhook, e *relay.Event, at int64, out *relay.ChainResult) *attempts.Exchange {
	a := &relay.Attempt{EventID: e.ID, EventType: e.Type, OrderingKey: e.OrderingKey, Attempt: 1, StartedAt: at}
	if render.InBatch(w, out) {
		only := relay.BatchMember{ID: e.ID, OrderingKey: e.OrderingKey, AcceptedAt: e.AcceptedAt}
		a.Batch = relay.NewSentBatch(w, only)
	}
	x, sent := attempts.RequestOf(h.Node.KeyStore.SettingsOf(h.Tenant), w, a), render.NewRequest(w, nil, out, h.Node.PublicURL)
	x.SetURL(relay.JoinPath(h.ShownURL(w), sent.Path))
	x.SetMethodAndType(w, sent.Method, sent.ContentType())
	for _, header := range sent.Headers {
		if !render.IsContentType(header) {
			x.SetHeader(header[0], header[1])
		}
	}
	x.SetRequestBody(sent.Body)
	return x
}
