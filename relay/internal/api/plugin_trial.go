package api

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/catalogue"
	"github.com/omnisales/edgerelay/relay/destination"
	"github.com/omnisales/edgerelay/relay/registry"
)

// maxTrials limits the trial runs of an upload. Each takes up to a second.
const maxTrials = 10

// trial is a run of an uploaded module before it becomes a version.
type trial struct {
	webhook *relay.Webhook   // nil: none
	use     relay.ChainEntry // of the webhook
	sample  *catalogue.Type  // without a Sample, the event's data is empty
}

func (t trial) data() []byte {
	if t.sample.Sample == nil {
		return []byte("{}")
	}
	return t.sample.Sample
}

// followers returns the webhooks that use the next version of a plugin as soon as it exists, because they name none.
func (h pluginHandler) followers(name string) []*relay.Webhook {
	return slices.DeleteFunc(h.opt.Registry.UsedBy(h.tenant, name, 0), func(w *relay.Webhook) bool {
		return !slices.ContainsFunc(w.Plugins, func(u relay.ChainEntry) bool { return u.Name == name })
	})
}

// trials returns the runs that the next version of a plugin has to pass.
func (h pluginHandler) trials(name, event string) ([]trial, error) {
	follows := func(u relay.ChainEntry) bool { return u.Name == name }
	return h.trialsFor(h.opt.Registry.UsedBy(h.tenant, name, 0), name, event, follows)
}

// trialsFor returns a run for each combination of config and event with which webhooks would use a new version. If none
// would, those with other versions count, and without those there is one run without a config. The event is the sample
// of the given type, or else of a type that the webhook gets.
func (h pluginHandler) trialsFor(webhooks []*relay.Webhook, name, event string,
	uses func(relay.ChainEntry) bool) (all []trial, err error) {
	otherwise, err := h.eventTypes().withSample(event)
	if err != nil {
		return nil, err
	}
	type combination struct{ config, event string }
	seen := map[combination]bool{}
	if !slices.ContainsFunc(webhooks, func(w *relay.Webhook) bool { return slices.ContainsFunc(w.Plugins, uses) }) {
		uses = func(u relay.ChainEntry) bool { return pluginOf(&u) == name }
	}
	for _, w := range webhooks {
		if !slices.ContainsFunc(w.Plugins, uses) {
			continue
		}
		sample, err := h.eventTypes().sampleFor(w, event)
		if err != nil {
			own, _ := h.eventTypes().of(w).types.FindFirst(h.tenant, func(t *catalogue.Type) bool {
				return slices.ContainsFunc(w.Events, func(p string) bool { return catalogue.PatternMatches(p, t.Name) })
			})
			sample = cmp.Or(own, &catalogue.Type{Name: w.Events[0]})
		}
		for _, u := range w.Plugins {
			c := combination{string(u.Config), sample.Name}
			if !seen[c] && uses(u) {
				seen[c] = true
				all = append(all, trial{w, u, sample})
			}
		}
	}
	if len(all) == 0 {
		all = append(all, trial{sample: otherwise})
	}
	return all, nil
}

// try runs an uploaded module until a trial fails, and returns the last result. The error means that the module cannot
// be run now.
func (h pluginHandler) try(ctx context.Context, m *UploadedModule, trials []trial) (result relay.Trial, err error) {
	for _, t := range trials {
		if result, err = h.trySample(ctx, m.plugin(h.tenant, ""), t); err != nil || result.Decision == relay.DecisionError {
			break
		}
	}
	return result, err
}

// trySample runs a trial. If it fails with a sample that does not fit the webhook, a stored event can replace the sample.
func (h pluginHandler) trySample(ctx context.Context, plugin *relay.Plugin, t trial) (relay.Trial, error) {
	in := h.chainInput(newUnpublishedEvent(h.request, t.sample.Name, t.data()))
	in.DryRun = true
	if t.webhook != nil {
		in.WebhookID, in.WebhookName = t.webhook.ID, t.webhook.Name
	}
	var out relay.ChainResult
	chain := []relay.ResolvedPlugin{{Use: relay.ChainEntry{Config: t.use.Config}, Plugin: plugin}}
	if err := h.opt.Plugins.DryRun(ctx, h.tenant, chain, in, &out); err != nil {
		return relay.Trial{}, err
	}
	event, s := t.sample.Name, out.Steps[0]
	s.Reason = destination.Masker{}.With(destination.ConfigValues(t.use.Config)...).PluginText(s.Reason)
	if s.Decision == relay.DecisionError && t.webhook != nil && (t.sample.Sample == nil || h.failsAlready(ctx, t, in)) {
		if found := h.findDelivery(ctx, plugin, t); found.event != "" {
			event, s = found.event, found.step
		} else if t.sample.Sample == nil {
			s.Reason += " (the data was empty, because the type has no sample; add a sample or publish an event)"
		}
	}
	result := relay.Trial{Event: event, Decision: s.Decision, Reason: s.Reason, MicroS: s.DurationUS, Fuel: s.Fuel, Memory: s.Memory}
	if t.use.Config != nil {
		result.WebhookID = t.webhook.ID
	}
	return result, nil
}

// failsAlready reports whether the version that the trial's webhook uses now fails with an input.
func (h pluginHandler) failsAlready(ctx context.Context, t trial, in *relay.ChainInput) bool {
	name, version, _ := relay.SplitRef(t.use.Name)
	chain := []relay.ResolvedPlugin{{Use: t.use, Plugin: h.opt.Registry.Plugin(h.tenant, name, version)}}
	var out relay.ChainResult
	err := h.opt.Plugins.DryRun(ctx, h.tenant, chain, in, &out)
	return err == nil && len(out.Steps) > 0 && out.Steps[0].Decision == relay.DecisionError
}

// foundDelivery is a stored event that a webhook delivers with an uploaded module. It has none of the event's data,
// because the result of a trial is stored.
type foundDelivery struct {
	event string           // the type; "": none was found
	step  relay.PluginStep // of the module
}

// findDelivery previews the trial's webhook with an uploaded module until it delivers an event.
func (h pluginHandler) findDelivery(ctx context.Context, plugin *relay.Plugin, t trial) (found foundDelivery) {
	name, _, _ := relay.SplitRef(t.use.Name)
	changed := *t.webhook
	changed.Plugins = slices.Clone(changed.Plugins)
	i := slices.IndexFunc(changed.Plugins, func(u relay.ChainEntry) bool {
		return u.Name == t.use.Name && bytes.Equal(u.Config, t.use.Config)
	})
	changed.Plugins[i].Name = name
	uploads := map[string]*relay.Plugin{name: plugin}
	p := previewer{request: h.request, uploads: uploads, until: func(e *relay.Event, o *previewOutcome) bool {
		if o.Outcome == outcomeDelivered && o.errors == 0 {
			found = foundDelivery{e.Type, o.chain.Steps[i]}
		}
		return found.event != ""
	}}
	_, _ = p.compareAll(ctx, []*relay.Webhook{t.webhook}, []*relay.Webhook{&changed}) // after an error, the sample counts
	return found
}

// trialFailed returns the message about a failed trial.
func trialFailed(webhooks *registry.Registry, tenant uint32, p *relay.Plugin, t *relay.Trial) string {
	config := "no config"
	if w := webhooks.Find(tenant, t.WebhookID); w != nil {
		config = "the config of the webhook " + w.Name
	}
	ref := p.Name
	if p.Version > 0 {
		ref = p.Ref()
	}
	return fmt.Sprintf("the plugin %s failed in a test with the sample of %s and %s: %s", ref, t.Event, config, t.Reason)
}
