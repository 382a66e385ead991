package dryrun

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/internal/api/eventtypes"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// MaxTrials limits the trial runs of an upload. Each takes up to a second.
const MaxTrials = 10

// Trial is a run of an uploaded module before it becomes a version.
type Trial struct {
	Webhook *relay.Webhook   // nil: none
	Use     relay.ChainEntry // of the webhook
	sample  *catalogue.Type  // without a Sample, the event's data is empty
	guessed bool             // no webhook and no parameter says which events the plugin is for
}

// Trials returns the runs that the next version of a plugin has to pass.
func (h Runner) Trials(name, event string) ([]Trial, error) {
	follows := func(u relay.ChainEntry) bool { return u.Name == name }
	return h.TrialsFor(h.Node.Registry.UsedBy(h.Tenant, name, 0), name, event, follows)
}

// TrialsFor returns a run for each combination of config and event with which webhooks would use a new version. If none
// would, those with other versions count, and without those there is one run without a config. The event is the sample
// of the given type, or else of a type that the webhook gets.
func (h Runner) TrialsFor(webhooks []*relay.Webhook, name, event string,
	uses func(relay.ChainEntry) bool) (all []Trial, err error) {
	otherwise, err := eventtypes.Of(h.Request).WithSample(event)
	if err != nil {
		return nil, err
	}
	type combination struct{ config, event string }
	seen := map[combination]bool{}
	if !slices.ContainsFunc(webhooks, func(w *relay.Webhook) bool { return slices.ContainsFunc(w.Plugins, uses) }) {
		uses = func(u relay.ChainEntry) bool { return PluginOf(&u) == name }
	}
	for _, w := range webhooks {
		if !slices.ContainsFunc(w.Plugins, uses) {
			continue
		}
		sample, err := eventtypes.Of(h.Request).SampleFor(w, event)
		if err != nil {
			own, _ := eventtypes.Of(h.Request).Of(w).Types.FindFirst(h.Tenant, func(t *catalogue.Type) bool {
				return slices.ContainsFunc(w.Events, func(p string) bool { return catalogue.PatternMatches(p, t.Name) })
			})
			sample = cmp.Or(own, &catalogue.Type{Name: w.Events[0]})
		}
		for _, u := range w.Plugins {
			c := combination{string(u.Config), sample.Name}
			if !seen[c] && uses(u) {
				seen[c] = true
				all = append(all, Trial{Webhook: w, Use: u, sample: sample})
			}
		}
	}
	if len(all) == 0 {
		all = append(all, Trial{sample: otherwise, guessed: event == ""})
	}
	return all, nil
}

// Try runs an uploaded module until a trial fails, and returns the last result. The error means that the module cannot
// be run now.
func (h Runner) Try(ctx context.Context, m *UploadedModule, trials []Trial) (result relay.Trial, err error) {
	for _, t := range trials {
		if result, err = h.TrySample(ctx, m.Plugin(h.Tenant, ""), t); err != nil || result.Decision == relay.DecisionError {
			break
		}
	}
	return result, err
}

// TrySample runs a trial. A failure with the sample counts only if no stored event shows that the plugin works.
func (h Runner) TrySample(ctx context.Context, plugin *relay.Plugin, t Trial) (relay.Trial, error) {
	in := h.chainInput(newUnpublishedEvent(h.Request, t.sample.Name, eventtypes.TestData(t.sample)))
	in.DryRun = true
	if t.Webhook != nil {
		in.WebhookID = t.Webhook.ID
		in.WebhookName = t.Webhook.Name
		in.Customer = t.Webhook.Customer
		in.AllowEncodedSlashes = t.Webhook.AllowEncodedSlashes
	}
	var out relay.ChainResult
	chain := []relay.ResolvedPlugin{{Use: relay.ChainEntry{Config: t.Use.Config}, Plugin: plugin}}
	if err := h.Plugins.DryRun(ctx, h.Tenant, chain, in, &out); err != nil {
		return relay.Trial{}, err
	}
	event, s := t.sample.Name, out.Steps[0]
	s.Reason = destination.Masker{}.With(destination.ConfigValues(t.Use.Config)...).PluginText(s.Reason)
	if s.Decision == relay.DecisionError {
		switch found := h.findBetterInput(ctx, t, chain, in); {
		case found.event != "":
			event = found.event
			s = found.step
		case t.sample.Sample == nil && !found.failsToo:
			s.Reason += " (the data was empty, because the type has no sample; add a sample or publish an event)"
		}
	}

	result := relay.Trial{
		Event:    event,
		Decision: s.Decision,
		Reason:   s.Reason,
		MicroS:   s.DurationUS,
		Fuel:     s.Fuel,
		Memory:   s.Memory,
	}
	if t.Use.Config != nil {
		result.WebhookID = t.Webhook.ID
	}
	return result, nil
}

// findBetterInput looks for an event with which a failed trial passes, because a sample may lack fields that real
// events have.
func (h Runner) findBetterInput(ctx context.Context, t Trial, chain []relay.ResolvedPlugin,
	in *relay.ChainInput) foundDelivery {
	if t.Webhook != nil {
		stored, ok := h.Node.Types.Find(h.Tenant, t.sample.Name)
		sampleFits := ok && stored.Sample != nil && !h.failsAlready(ctx, t, in)
		return h.findDelivery(ctx, chain[0].Plugin, t, sampleFits)
	}

	found := h.findStoredOutput(ctx, chain, t.sample.Name)
	if found.event == "" && t.guessed {
		found = h.findStoredOutput(ctx, chain, "*")
	}
	if found.event == "" && t.guessed {
		found = h.findSampleOutput(ctx, chain)
	}
	return found
}

// ChainDelivers reports whether the whole chain of a trial's webhook delivers the sample without an error. uploads
// replaces plugins by their names in the chain.
func (h Runner) ChainDelivers(ctx context.Context, t Trial, uploads map[string]*relay.Plugin) bool {
	w := *t.Webhook
	w.Filter = ""
	version, err := h.newVersion(&w, uploads)
	if err != nil {
		return false
	}

	e := newUnpublishedEvent(h.Request, t.sample.Name, eventtypes.TestData(t.sample))
	e.Channels = w.Channels
	e.Customer = w.Customer

	o, err := version.outcome(ctx, e, 0)
	return err == nil && o.Outcome == outcomeDelivered && o.errors == 0
}

// failsAlready reports whether the version that the trial's webhook uses now fails with an input.
func (h Runner) failsAlready(ctx context.Context, t Trial, in *relay.ChainInput) bool {
	name, version, _ := relay.SplitRef(t.Use.Name)
	chain := []relay.ResolvedPlugin{{Use: t.Use, Plugin: h.Node.Registry.Plugin(h.Tenant, name, version)}}
	var out relay.ChainResult
	err := h.Plugins.DryRun(ctx, h.Tenant, chain, in, &out)
	return err == nil && len(out.Steps) > 0 && out.Steps[0].Decision == relay.DecisionError
}

// foundDelivery is a stored event that a webhook delivers with an uploaded module. It has none of the event's data,
// because the result of a trial is stored.
type foundDelivery struct {
	event string           // the type; "": none was found
	step  relay.PluginStep // of the module

	failsToo bool // none was found, because the newest event of the sample's type has failed
}

// findDelivery previews the trial's webhook with an uploaded module. The newest event of the sample's type decides.
// Without one, an event of another type counts, unless the sample is known to fit the webhook.
func (h Runner) findDelivery(ctx context.Context, plugin *relay.Plugin, t Trial,
	sampleFits bool) (found foundDelivery) {
	name, _, _ := relay.SplitRef(t.Use.Name)
	changed := *t.Webhook
	changed.Plugins = slices.Clone(changed.Plugins)
	i := slices.IndexFunc(changed.Plugins, func(u relay.ChainEntry) bool {
		return u.Name == t.Use.Name && bytes.Equal(u.Config, t.Use.Config)
	})
	changed.Plugins[i].Name = name
	uploads := map[string]*relay.Plugin{name: plugin}

	p := Previewer{Runner: h, Uploads: uploads, until: func(e *relay.Event, o *previewOutcome) bool {
		isOfType := e.Type == t.sample.Name
		switch {
		case o.errors > 0 && isOfType:
			found = foundDelivery{failsToo: true}
		case o.errors == 0 && o.Outcome == outcomeDelivered && (isOfType || !sampleFits):
			found = foundDelivery{event: e.Type, step: o.chain.Steps[i]}
		default:
			return false
		}
		return isOfType
	}}
	_, _ = p.CompareAll(ctx, []*relay.Webhook{t.Webhook}, []*relay.Webhook{&changed}) // after an error, the sample counts
	return found
}

// outputFor runs a module with an event, and has a result if the module returns a body. An unchanged event counts only
// with isMeant, because a plugin may pass on or drop the events that it is not meant for.
func (h Runner) outputFor(ctx context.Context, chain []relay.ResolvedPlugin, e *relay.Event,
	isMeant bool) foundDelivery {
	in := h.chainInput(e)
	in.DryRun = true

	var out relay.ChainResult
	err := h.Plugins.DryRun(ctx, h.Tenant, chain, in, &out)
	if err != nil {
		return foundDelivery{}
	}

	step := out.Steps[0]
	if step.Decision == relay.DecisionOutput || isMeant && step.Decision == relay.DecisionUnchanged {
		return foundDelivery{event: e.Type, step: step}
	}
	return foundDelivery{}
}

// findSampleOutput runs a module with the sample of each inbound type until it returns a body.
func (h Runner) findSampleOutput(ctx context.Context, chain []relay.ResolvedPlugin) (found foundDelivery) {
	ctx, cancel := context.WithTimeout(ctx, previewTime)
	defer cancel()

	visible := eventtypes.Of(h.Request)
	for _, t := range visible.WithExpected() {
		if t.Sample != nil && visible.Expected(t.Name) {
			found = h.outputFor(ctx, chain, newUnpublishedEvent(h.Request, t.Name, t.Sample), false)
		}
		if found.event != "" || ctx.Err() != nil {
			break
		}
	}
	return found
}

// findStoredOutput runs a module with the newest event of each matching type until it returns a body.
func (h Runner) findStoredOutput(ctx context.Context, chain []relay.ResolvedPlugin,
	pattern string) (found foundDelivery) {
	untried := map[string]bool{}
	eventtypes.Of(h.Request).Types.FindFirst(h.Tenant, func(t *catalogue.Type) bool {
		if catalogue.PatternMatches(pattern, t.Name) {
			untried[t.Name] = true
		}
		return false
	})

	types := slices.Sorted(maps.Keys(untried))
	switch {
	case len(types) == 0:
		return found
	case len(types) > maxIndexedTypes:
		types = []string{""}
	}

	_, _ = h.findRecent(ctx, types, func(e *relay.Event) bool { // after an error, the sample counts
		if !untried[e.Type] {
			return false
		}
		delete(untried, e.Type)

		found = h.outputFor(ctx, chain, e, e.Type == pattern)
		return found.event != ""
	})
	return found
}

// TrialFailed returns the message about a failed trial.
func TrialFailed(webhooks *registry.Registry, tenant uint32, p *relay.Plugin, t *relay.Trial) string {
	config := "no config"
	if w := webhooks.Find(tenant, t.WebhookID); w != nil {
		config = "the config of the webhook " + w.Name
	}
	ref := p.Name
	if p.Version > 0 {
		ref = p.Ref()
	}
	if t.Event == relay.InboundTrial {
		return fmt.Sprintf("the plugin %s failed in a test: %s", ref, t.Reason)
	}
	return fmt.Sprintf("the plugin %s failed in a test with the sample of %s and %s: %s", ref, t.Event, config, t.Reason)
}
