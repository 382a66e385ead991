package api

import (
	"context"
	"fmt"

	"github.com/omnisales/edgerelay/relay"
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
	change := recordOf(struct {
		SHA256 string `json:"sha256"`
		Size   int    `json:"size"`
	}{uploaded.SHA256, len(module)})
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
