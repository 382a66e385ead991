package api

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/catalogue"
	"github.com/omnisales/edgerelay/relay/internal/deliver/render"
)

// sampleEvent selects the event of a dry run: an accepted event, or made-up data.
type sampleEvent struct {
	eventRef
	event  string
	byType bool
	data   []byte
}

// read reads one of the fields that select the event. own is false for other fields.
func (s *sampleEvent) read(key string, raw []byte) (own bool, err error) {
	switch key {
	case "event_id", "ordering_key":
		return true, s.eventRef.read(key, raw)
	case "event":
		s.byType = true
		return true, readString(raw, key, &s.event, 128)
	case "data":
		s.data, _, err = readObject(raw, key, batchBody)
		return true, err
	}
	return false, nil
}

func (s *sampleEvent) check() error {
	switch {
	case s.single && (s.byType || s.data != nil):
		return relay.InvalidBecause("event_id", "send either event_id or event, not both")
	case s.data != nil && !s.byType:
		return relay.Invalid("event", "is required with data; set it to an event type such as order.created")
	}
	return s.eventRef.check()
}

// load returns the event of a dry run. If the request names no event and has no data, the event is the sample of
// the type that sample returns.
func (s *sampleEvent) load(r *request, sample func(event string) (*catalogue.Type, error)) (*relay.Event, error) {
	if err := s.check(); err != nil {
		return nil, err
	}
	switch {
	case s.single:
		f, err := s.find(r)
		if err != nil {
			return nil, err
		}
		return f.event, checkHasData(f.event)
	case s.data != nil:
		if _, err := r.eventTypes().find(s.event); err != nil {
			return nil, err
		}
		e := newUnpublishedEvent(r, s.event, s.data)
		if size := len(e.AppendBody(nil)); size > r.opt.MaxEventBytes {
			return nil, &relay.Error{
				Code:  relay.CodeTooLarge,
				Field: "data",
				Message: fmt.Sprintf("the event would be delivered with %d bytes, more than the limit of %d; "+
					"shorten data", size, r.opt.MaxEventBytes),
			}
		}
		return e, nil
	}
	t, err := sample(s.event)
	if err != nil {
		return nil, err
	}
	return newUnpublishedEvent(r, t.Name, t.Sample), nil
}

// dryRun is the body of POST /api/plugins/{name}/test.
type dryRun struct {
	sampleEvent
	config    []byte
	webhookID string
}

func (d *dryRun) field(key string, raw []byte) error {
	if own, err := d.sampleEvent.read(key, raw); own {
		return err
	}
	if key == "webhook_id" {
		return readString(raw, key, &d.webhookID, 64)
	}
	if key != "config" {
		return unknownField(key)
	}
	var err error
	if d.config, err = readConfig(raw, key); err == nil && isMasked(d.config) {
		err = relay.Invalid(key, "is masked ("+mask+"); send the config itself")
	}
	return err
}

// dryRunJSON is the JSON of a plugin's result in a dry run.
type dryRunJSON struct {
	pluginRunJSON
	Headers map[string]string `json:"headers"`
	Fuel    int64             `json:"fuel"`
	Memory  int64             `json:"memory_bytes"`
	Request *exchange         `json:"request"` // nil: nothing would be sent
}

// test runs a plugin version with an event. Nothing is delivered or stored.
func (h pluginHandler) test() error {
	p, err := h.find()
	if err != nil {
		return err
	}
	var c dryRun
	if err := h.readOptionalFields(c.field); err != nil {
		return err
	}
	e, err := c.load(h.request, h.eventTypes().withSample)
	if err != nil {
		return err
	}
	return h.whileConnected(func(ctx context.Context) error {
		return h.runDry(ctx, e, &c, p)
	})
}

// codeDryRun is the body of POST /api/plugins/test. It has either a script or a module.
type codeDryRun struct {
	dryRun
	source, language string
	module           []byte
}

func (c *codeDryRun) field(key string, raw []byte) error {
	switch key {
	case "source":
		return readString(raw, key, &c.source, batchBody)
	case "language":
		return readString(raw, key, &c.language, 64)
	case "module":
		if raw[0] != '"' || json.Unmarshal(raw, &c.module) != nil {
			return relay.Invalid(key, "must be a .wasm file in standard base64")
		}
		return nil
	}
	return c.dryRun.field(key, raw)
}

// pack returns the module to run.
func (c *codeDryRun) pack(host PluginHost) ([]byte, error) {
	switch {
	case c.source == "" && len(c.module) == 0:
		return nil, relay.Invalid("source", "is required; set it to a script in JavaScript, or set module to a .wasm file in base64")
	case c.source != "" && len(c.module) > 0:
		return nil, relay.InvalidBecause("module", "send either source or module, not both")
	case c.language != "" && (c.language != "javascript" || c.source == ""):
		return nil, relay.Invalid("language", "must be javascript, the language of source; leave it out with module")
	case c.source == "":
		return c.module, nil
	}
	return packScript(host, []byte(c.source), "source")
}

// testCode runs code that is not a plugin version, for example before it is uploaded.
func (h pluginHandler) testCode() error {
	var c codeDryRun
	if err := h.readFields(c.field); err != nil {
		return err
	}
	module, err := c.pack(h.opt.Plugins)
	if err != nil {
		return err
	}
	e, err := c.load(h.request, h.eventTypes().withSample)
	if err != nil {
		return err
	}
	return h.whileConnected(func(ctx context.Context) error {
		m, err := h.opt.Plugins.Inspect(ctx, h.tenant, module)
		if invalid, ok := relay.AsError(err); ok && invalid.Field == "module" && c.source != "" {
			invalid.Field = "source"
		}
		if err != nil {
			return err
		}
		defer m.Done()
		return h.runDry(ctx, e, &c.dryRun, m.plugin(h.tenant, "unsaved"))
	})
}

// runDry runs a plugin with an event and a config, and responds with the result.
func (h pluginHandler) runDry(ctx context.Context, e *relay.Event, d *dryRun, p *relay.Plugin) error {
	in, w := h.chainInput(e), exampleWebhook
	if d.webhookID != "" {
		if w = h.opt.Registry.Find(h.tenant, d.webhookID); w == nil {
			return errNoWebhookID
		}
		in.WebhookID, in.WebhookName = w.ID, w.Name
	}
	in.AttemptAt, in.CaptureSteps, in.DryRun = h.opt.Now().UnixMilli(), true, true
	var out relay.ChainResult
	use := relay.ChainEntry{Name: p.Ref(), Config: d.config, OnError: relay.OnErrorRetry}
	if err := h.opt.Plugins.DryRun(ctx, h.tenant, []relay.ResolvedPlugin{{Use: use, Plugin: p}}, in, &out); err != nil {
		return err
	}
	if len(out.Steps) == 0 {
		return fmt.Errorf("run %s: no step", p.Ref())
	}
	step := &out.Steps[0]
	s := dryRunJSON{newPluginRunJSON(step), map[string]string{}, step.Fuel, step.Memory, nil}
	s.pluginBodies = stepsOf(in.Body, &out)[0]
	for _, header := range out.Headers {
		s.Headers[header[0]] = header[1]
	}
	if err := render.Check(w, &out); err != nil {
		s.Decision, s.Reason = relay.DecisionError, err.Error()
	} else if out.Verdict == relay.ChainDeliver {
		s.Request = h.dryRequest(w, e, in.AttemptAt, &out)
	}
	return h.succeed(200, s)
}

// exampleWebhook is the webhook of a dry run that names none.
var exampleWebhook = &relay.Webhook{ID: "00000000-0000-4000-8000-000000000000", URL: "https://receiver.example/webhook"}

// dryRequest returns the request of a first attempt with a plugin's result. The URL and the parts that the plugin has
// set are not masked.
func (h pluginHandler) dryRequest(w *relay.Webhook, e *relay.Event, at int64, out *relay.ChainResult) *exchange {
	a := &relay.Attempt{EventID: e.ID, EventType: e.Type, OrderingKey: e.OrderingKey, Attempt: 1, StartedAt: at}
	if render.InArray(w, out) {
		a.Batch = relay.NewSentBatch(w, e.ID)
	}
	x, sent := requestOf(h.opt.KeyStore.SettingsOf(h.tenant), w, a), render.NewRequest(w, nil, out, h.opt.PublicURL)
	x.URL = relay.JoinPath(h.shownURL(w), sent.Path)
	x.setMethodAndType(w, sent.Method, sent.ContentType())
	for _, header := range sent.Headers {
		if !render.IsContentType(header) {
			x.setHeader(header[0], header[1])
		}
	}
	x.setRequestBody(sent.Body)
	return x
}

// pluginRunJSON is the JSON of a plugin's result in an attempt or a dry run.
type pluginRunJSON struct {
	Name         string            `json:"name"`
	Version      int               `json:"version"`
	Decision     string            `json:"decision"`
	Reason       string            `json:"reason"`
	Logs         []relay.PluginLog `json:"logs"`
	DurationUS   int64             `json:"duration_us"`
	pluginBodies                   // if they were requested
}

// pluginBodies has the input and output of a plugin as canonical JSON. Output is null if the plugin did not change the
// body. A raw output has a type. It is a JSON string if it is UTF-8, and otherwise in OutputBase64.
type pluginBodies struct {
	Input        json.RawMessage `json:"input,omitempty"`
	Output       json.RawMessage `json:"output,omitempty"`
	OutputType   string          `json:"output_type,omitempty"`
	OutputBase64 []byte          `json:"output_base64,omitempty"`
}

func newPluginRunJSON(s *relay.PluginStep) pluginRunJSON {
	return pluginRunJSON{Name: s.Name, Version: s.Version, Decision: s.Decision, Reason: s.Reason, Logs: orEmpty(s.Logs), DurationUS: s.DurationUS}
}

func newPluginRunsJSON(steps []relay.PluginStep) []pluginRunJSON {
	items := make([]pluginRunJSON, len(steps))
	for i := range steps {
		items[i] = newPluginRunJSON(&steps[i])
	}
	return items
}

var null = json.RawMessage("null")

// newUnpublishedEvent returns an event that was never published.
func newUnpublishedEvent(r *request, eventType string, data []byte) *relay.Event {
	return &relay.Event{ID: testID(r.random()), Type: eventType, CreatedAt: r.opt.Now().Unix(), Data: data}
}

// chainInput returns an event as input for a plugin chain.
func (h pluginHandler) chainInput(e *relay.Event) *relay.ChainInput {
	return &relay.ChainInput{StoreName: h.opt.KeyStore.TenantName(h.tenant), EventID: e.ID, EventType: e.Type, CreatedAt: e.CreatedAt, Body: e.AppendBody(nil)}
}
