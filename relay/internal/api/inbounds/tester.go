package inbounds

import (
	"bytes"
	"context"
	"errors"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/dryrun"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/inbound"
)

// Tester runs plugins on sample requests. It stores nothing.
type Tester struct {
	Node    *web.Node
	Plugins dryrun.PluginHost
}

// testRun is the result of one sample request.
type testRun struct {
	call    *inbound.Call
	step    relay.PluginStep
	outcome *inbound.Outcome
	failure *inbound.PluginError // nil unless the result is PluginFailed
}

// run translates a call with a plugin, which may be nil. The error means that it can't be run now.
func (t Tester) run(
	ctx context.Context, e *inbound.Endpoint, call *inbound.Call, p *relay.Plugin, config []byte,
) (_ *testRun, err error) {
	run := &testRun{call: call}
	if p == nil {
		run.outcome = run.call.WithoutPlugin()
		return run, nil
	}

	in := chainInput(t.Node, e, run.call, run.call.Input())
	in.DryRun = true
	in.CaptureSteps = true

	var out relay.ChainResult
	if err := t.Plugins.DryRun(ctx, e.Tenant, chainOf(p, config), in, &out); err != nil {
		return nil, err
	}
	run.step = out.Steps[0]

	run.outcome, err = run.call.Outcome(p, &out)
	if failure, ok := errors.AsType[*inbound.PluginError](err); ok {
		run.outcome = &inbound.Outcome{Result: inbound.PluginFailed}
		run.failure = failure
		return run, nil
	}
	return run, err
}

func (run *testRun) trial() relay.Trial {
	s := &run.step
	return relay.Trial{Event: relay.InboundTrial, Decision: s.Decision, MicroS: s.DurationUS, Fuel: s.Fuel, Memory: s.Memory}
}

// samplesOf returns requests that an endpoint may get. Only those of shops are known.
func samplesOf(e *inbound.Endpoint) []sample {
	usual := sampleOf(e)
	if e.Provider != inbound.Custom {
		return []sample{usual}
	}

	list := usual
	list.body = []byte("[" + string(usual.body) + "]")
	return []sample{usual, list}
}

// TryUnused reports whether an upload that nothing uses yet is meant for an inbound endpoint, because it returns events
// or a response for a sample request.
func (t Tester) TryUnused(ctx context.Context, upload *relay.Plugin) (_ relay.Trial, ok bool) {
	examples := inbound.NewEndpoints(t.Node.Keyring)
	for _, provider := range inbound.Providers() {
		examples.Put(&relay.Inbound{Tenant: upload.Tenant, ID: provider, Name: provider, Provider: provider})
	}

	for _, e := range examples.Of(upload.Tenant) {
		samples := samplesOf(e)
		if e.Provider == inbound.Custom {
			samples = append(samples, sample{body: []byte("[]")}, sample{method: "GET"})
		}

		for _, s := range samples {
			call, _ := s.call(e, t.Node.Now()) // the examples have no settings that could be wrong
			run, err := t.run(ctx, e, call, upload, []byte("{}"))
			if err != nil || run.step.Crashed { // each further crash would take the whole budget
				return relay.Trial{}, false
			}

			// The plugin of a webhook may pass on or drop what it is not meant for.
			hasEffect := run.step.Decision == relay.DecisionOutput && !bytes.Equal(run.step.Output, run.call.Input())
			if run.failure == nil && hasEffect && len(run.step.Output) > len("{}") {
				return run.trial(), true
			}
		}
	}
	return relay.Trial{}, false
}
