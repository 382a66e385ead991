package inbounds

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/dryrun"
	"github.com/omnisales/edgerelay/relay/internal/api/events"
	"github.com/omnisales/edgerelay/relay/internal/api/secrets"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/inbound"
)

// testInput is the body of POST /api/inbound/{id}/test.
type testInput struct {
	sample     sample
	hasRequest bool
	kept       bool
	event      events.Ref
	plugin     string
	code       dryrun.CodeInput
	hasCode    bool
	config     []byte
}

func (in *testInput) read(key string, raw []byte) (err error) {
	switch key {
	case "request":
		in.sample = sample{}
		in.hasRequest = true
		return decode.Members(raw, key, in.sample.read)
	case "kept":
		return decode.Bool(raw, key, &in.kept)
	case "event_id", "ordering_key":
		return in.event.Read(key, raw)
	case "plugin":
		return decode.String(raw, key, &in.plugin, maxPluginRef)
	case "source", "module":
		in.hasCode = true
		return in.code.Field(key, raw)
	case "config":
		in.config, err = relay.ParsePluginConfig(raw, key)
		return err
	}
	return decode.UnknownField(key,
		"request", "kept", "event_id", "ordering_key", "plugin", "source", "module", "config")
}

// Test serves POST /api/inbound/{id}/test.
func (h Handler) Test(e *inbound.Endpoint) error {
	in, err := h.readTest(e)
	if err != nil {
		return err
	}

	return h.WhileConnected(func(ctx context.Context) error {
		p := h.Node.Registry.Resolve(h.Tenant, in.plugin)
		if in.hasCode {
			m, err := h.inspect(ctx, &in.code)
			if err != nil {
				return err
			}
			defer m.Done()
			p = m.Plugin(h.Tenant, "unsaved")
		}
		if p == nil && in.plugin != "" {
			return errNoPlugin("plugin", in.plugin)
		}

		call, err := h.callOfTest(ctx, e, in)
		if err != nil {
			return err
		}
		run, err := Tester{h.Node, h.DryRuns}.run(ctx, e, call, p, in.config)
		if err != nil {
			return err
		}
		return h.Succeed(200, h.newTestJSON(run))
	})
}

func (h Handler) callOfTest(ctx context.Context, e *inbound.Endpoint, in *testInput) (*inbound.Call, error) {
	if in.event.Single {
		return h.callOfEvent(e, &in.event)
	}
	if !in.kept {
		return in.sample.call(e, h.Node.Now())
	}

	call, err := oldestKept(ctx, h.Node, e)
	if call == nil && err == nil {
		err = relay.InvalidBecause("kept", "the endpoint keeps no request; describe one instead")
	}
	return call, err
}

// callOfEvent returns a request that would become a stored event. Headers are not stored, so it has those of a sample.
func (h Handler) callOfEvent(e *inbound.Endpoint, ref *events.Ref) (*inbound.Call, error) {
	found, err := ref.Find(h.Events, h.Tenant)
	if err != nil {
		return nil, err
	}
	if !strings.HasPrefix(found.Event.Type, e.Name+".") {
		return nil, relay.InvalidBecause("event_id", "the event is not of this endpoint; choose one of "+e.Name+".*")
	}
	if err := events.CheckHasData(found.Event); err != nil {
		return nil, err
	}

	s := sample{headers: e.SampleHeaders(found.Event.Type), body: bodyOf(found.Event.Data)}
	return s.call(e, h.Node.Now())
}

// readTest reads the body, and takes what it leaves out from the endpoint.
func (h Handler) readTest(e *inbound.Endpoint) (_ *testInput, err error) {
	in := &testInput{sample: sampleOf(e), config: secrets.MaskedConfig}
	if err := h.ReadOptionalFields(in.read); err != nil {
		return nil, err
	}
	if err := in.event.Check(); err != nil {
		return nil, err
	}

	switch {
	case in.hasCode && in.plugin != "":
		return nil, relay.InvalidBecause("plugin", "send only one of plugin, source and module")
	case in.kept && in.hasRequest:
		return nil, relay.InvalidBecause("kept", "send only one of kept and request")
	case in.event.Single && (in.kept || in.hasRequest):
		return nil, relay.InvalidBecause("event_id", "send only one of event_id, kept and request")
	case len(in.sample.body) > h.maxBody():
		return nil, relay.Invalid("request.body", "is larger than an inbound endpoint accepts; shorten it")
	}

	if in.plugin == "" && e.Plugin != nil {
		in.plugin = e.Plugin.Name
	}
	if !secrets.IsMasked(in.config) {
		return in, nil
	}

	in.config = nil
	if name, _, _ := relay.SplitRef(in.plugin); hasConfigFor(e.Inbound, name) {
		in.config, err = inbound.PluginConfig(e.Inbound, h.Node.Keyring)
	}
	return in, err
}

func (h Handler) inspect(ctx context.Context, code *dryrun.CodeInput) (*dryrun.UploadedModule, error) {
	module, err := code.Pack(h.DryRuns)
	if err != nil {
		return nil, err
	}

	m, err := h.DryRuns.Inspect(ctx, h.Tenant, module)
	if invalid, ok := relay.AsError(err); ok && invalid.Field == "module" && code.Source != "" {
		invalid.Field = "source"
	}
	return m, err
}

type testJSON struct {
	Result     inbound.Result    `json:"result"`
	Error      *string           `json:"error"`
	Input      json.RawMessage   `json:"input"`
	Events     []testEventJSON   `json:"events"`
	Response   *inbound.Response `json:"response"`
	Headers    map[string]string `json:"response_headers"`
	Warnings   []string          `json:"warnings"`
	Logs       []relay.PluginLog `json:"logs"`
	DurationUS int64             `json:"duration_us"`
	Fuel       int64             `json:"fuel"`
	Memory     int64             `json:"memory_bytes"`
}

type testEventJSON struct {
	Event       string          `json:"event"`
	ID          *string         `json:"id"`
	OrderingKey *string         `json:"ordering_key"`
	CreatedAt   *string         `json:"created_at"` // null: the node's time
	Data        json.RawMessage `json:"data"`
}

func (h Handler) newTestJSON(run *testRun) testJSON {
	outcome := run.outcome
	if h.hasTooLarge(outcome) {
		outcome = &inbound.Outcome{Result: inbound.TooLarge, Events: slices.DeleteFunc(outcome.Events, h.isTooLarge)}
	}

	shown := []testEventJSON{}
	for _, e := range outcome.Events {
		shown = append(shown, testEventJSON{
			Event:       e.Type,
			ID:          web.OrNull(e.ID),
			OrderingKey: web.OrNull(e.OrderingKey),
			CreatedAt:   web.TimeOrNull(e.CreatedAt),
			Data:        e.Data,
		})
	}

	headers := map[string]string{}
	for _, header := range outcome.Headers {
		headers[header[0]] = header[1]
	}

	var failure *string
	if run.failure != nil {
		failure = new("the plugin " + run.failure.Detail)
	}

	return testJSON{
		Headers:    headers,
		Result:     outcome.Result,
		Error:      failure,
		Input:      run.call.Input(),
		Events:     shown,
		Response:   outcome.Response,
		Warnings:   web.OrEmpty(run.call.Warnings),
		Logs:       web.OrEmpty(run.step.Logs),
		DurationUS: run.step.DurationUS,
		Fuel:       run.step.Fuel,
		Memory:     run.step.Memory,
	}
}
