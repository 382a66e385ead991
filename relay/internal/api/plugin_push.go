package api

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/catalogue"
	"github.com/omnisales/edgerelay/relay/destination"
	"github.com/omnisales/edgerelay/relay/registry"
)

// push stores a module as the next version of a plugin, after this node has checked and tried it.
func (h pluginHandler) push() error {
	name := string(h.QueryArgs().Peek("name"))
	if !relay.ValidPluginName(name) {
		return errPluginName()
	}
	q := params{request: h.request}
	onFailure := q.choice("on_failed_trial", "create", "reject")
	if q.err != nil {
		return q.err
	}
	trials, err := h.trials(name, string(h.QueryArgs().Peek("event")))
	if err != nil {
		return err
	}
	needed := len(trials)
	trials = trials[:min(needed, maxTrials)]
	module, err := h.uploadedModule()
	if err != nil {
		return err
	}
	var uploaded *UploadedModule
	var tried relay.Trial
	err = h.whileConnected(func(ctx context.Context) (err error) {
		if uploaded, err = h.opt.Plugins.Inspect(ctx, h.tenant, module); err == nil {
			tried, err = h.try(ctx, uploaded, trials)
		}
		return err
	})
	if uploaded != nil {
		defer uploaded.Done()
	}
	if err != nil {
		return err
	}
	p := &relay.Plugin{Store: h.tenant, Name: name, Exports: uploaded.Exports, Trial: tried, CreatedAt: h.opt.Now().Unix()}
	p.LaterImports = uploaded.LaterImports
	followers := h.followers(name)
	if onFailure == "reject" && tried.Decision == relay.DecisionError && len(followers) > 0 {
		return &relay.Error{
			Code: codeTrialFailed,
			Message: fmt.Sprintf("%s. No version was created, because it would be used at once by webhooks that name "+
				"no version: %d", trialFailed(h.opt.Registry, h.tenant, p, &tried), len(followers)),
		}
	}
	sum := sha256.Sum256(module)
	change := recordOf(struct {
		SHA256 string `json:"sha256"`
		Size   int    `json:"size"`
	}{hex.EncodeToString(sum[:]), len(module)})
	if p, err = h.opt.Meta.PutPlugin(h.audited(name, changesOf(record{}, change)...), p, module); err != nil {
		return err
	}
	s := h.newJSON(p)
	s.Trial, s.CompileMS = tried, new(ms(uploaded.Compile.Microseconds()))
	var warnings []relay.Warning
	if tried.Decision == relay.DecisionError {
		message := trialFailed(h.opt.Registry, h.tenant, p, &tried)
		if n := len(s.UsedBy); n > 0 {
			message += fmt.Sprintf(". Webhooks that use this version from now on: %d", n)
		}
		warnings = append(warnings, relay.Warning{Code: "plugin_trial_failed", Message: message})
	} else if needed > len(trials) {
		message := fmt.Sprintf("the plugin %s was tested with only %d of the %d combinations of config and event "+
			"type that its webhooks have; test the others yourself", p.Ref(), len(trials), needed)
		warnings = append(warnings, relay.Warning{Code: "plugin_trial_incomplete", Message: message})
	}
	return h.succeed(201, s, warnings...)
}

func errPluginName() error {
	return relay.Invalid("name", fmt.Sprintf("must be 1 to %d characters of a-z, 0-9, _ and -, "+
		"and start with a letter or digit, such as redact", relay.MaxPluginName))
}

// maxTrials limits the trial runs of an upload. Each takes up to a second.
const maxTrials = 10

// trial is a run of an uploaded module before it becomes a version.
type trial struct {
	webhook *relay.Webhook // that will use the version; nil: none
	config  []byte         // nil: none
	sample  *catalogue.Type
}

// followers returns the webhooks that use the next version of a plugin as soon as it exists, because they name none.
func (h pluginHandler) followers(name string) []*relay.Webhook {
	return slices.DeleteFunc(h.opt.Registry.UsedBy(h.tenant, name, 0), func(w *relay.Webhook) bool {
		return !slices.ContainsFunc(w.Plugins, func(u relay.ChainEntry) bool { return u.Name == name })
	})
}

// trials returns the runs that the next version of a plugin has to pass: one for each combination of config and event
// that webhooks will use it with, or one without a config if there are none. The event is the sample of the given type,
// or else of a type that the webhook gets.
func (h pluginHandler) trials(name, event string) (all []trial, err error) {
	otherwise, err := h.eventTypes().withSample(event)
	if err != nil {
		return nil, err
	}
	type combination struct{ config, event string }
	seen := map[combination]bool{}
	for _, w := range h.followers(name) {
		sample := otherwise
		if t, err := h.eventTypes().sampleFor(w, event); err == nil {
			sample = t
		}
		for _, u := range w.Plugins {
			if c := (combination{string(u.Config), sample.Name}); u.Name == name && !seen[c] {
				seen[c] = true
				all = append(all, trial{w, u.Config, sample})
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
		in := h.chainInput(newUnpublishedEvent(h.request, t.sample.Name, t.sample.Sample))
		in.DryRun = true
		result = relay.Trial{Event: t.sample.Name}
		if t.webhook != nil {
			in.WebhookID, in.WebhookName = t.webhook.ID, t.webhook.Name
		}
		if t.config != nil {
			result.WebhookID = t.webhook.ID
		}
		var out relay.ChainResult
		if err := m.Run(ctx, []relay.ResolvedPlugin{{Use: relay.ChainEntry{Config: t.config}, Plugin: &relay.Plugin{}}}, in, &out); err != nil {
			return result, err
		}
		s := &out.Steps[0]
		s.Reason = destination.Masker{}.With(destination.ConfigValues(t.config)...).PluginText(s.Reason)
		result.Decision, result.Reason, result.MicroS, result.Fuel, result.Memory = s.Decision, s.Reason, s.DurationUS, s.Fuel, s.Memory
		if s.Decision == relay.DecisionError {
			break
		}
	}
	return result, nil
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
