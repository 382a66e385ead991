package plugins

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/audit"
	"github.com/omnisales/edgerelay/relay/internal/api/dryrun"
	"github.com/omnisales/edgerelay/relay/internal/api/inbounds"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/inbound"
)

// Push stores a module as the next version of a plugin, after this node has checked and tried it.
func (h Handler) Push() error {
	name := string(h.QueryArgs().Peek("name"))
	if !relay.ValidPluginName(name) {
		return ErrPluginName()
	}
	q := web.Params{Request: h.Request}
	onFailure := q.Choice("on_failed_trial", "create", "reject")
	if q.Err != nil {
		return q.Err
	}
	trials, err := h.dryRuns().Trials(name, string(h.QueryArgs().Peek("event")))
	if err != nil {
		return err
	}
	needed := len(trials)
	trials = trials[:min(needed, dryrun.MaxTrials)]
	module, err := h.uploadedModule()
	if err != nil {
		return err
	}
	var uploaded *dryrun.UploadedModule
	var tried relay.Trial
	err = h.WhileConnected(func(ctx context.Context) (err error) {
		if uploaded, err = h.Plugins.Inspect(ctx, h.Tenant, module); err == nil {
			tried, err = h.try(ctx, name, uploaded, trials)
		}
		return err
	})
	if uploaded != nil {
		defer uploaded.Done()
	}
	if err != nil {
		return err
	}
	p := &relay.Plugin{
		Tenant:    h.Tenant,
		Name:      name,
		Exports:   uploaded.Exports,
		Trial:     tried,
		CreatedAt: h.Node.Now().Unix(),
	}
	p.LaterImports = uploaded.LaterImports
	p.AttemptClock = true
	followers := h.followers(name)
	if onFailure == "reject" && tried.Decision == relay.DecisionError && len(followers) > 0 {
		return &relay.Error{
			Code: web.CodeTrialFailed,
			Message: fmt.Sprintf("%s. No version was created, because it would be used at once by webhooks that name "+
				"no version: %d", dryrun.TrialFailed(h.Node.Registry, h.Tenant, p, &tried), len(followers)),
		}
	}
	follows := func(e *inbound.Endpoint) bool { return e.Plugin.Name == name }
	endpoints := h.Node.Inbound.Using(h.Tenant, name)
	if onFailure == "reject" && tried.Decision == relay.DecisionError && slices.ContainsFunc(endpoints, follows) {
		return &relay.Error{
			Code: web.CodeTrialFailed,
			Message: dryrun.TrialFailed(h.Node.Registry, h.Tenant, p, &tried) + ". No version was created, because it " +
				"would be used at once by an inbound endpoint that names no version",
		}
	}

	change := audit.RecordOf(struct {
		SHA256 string `json:"sha256"`
		Size   int    `json:"size"`
	}{uploaded.SHA256, len(module)})
	previous := h.Node.Registry.Plugin(h.Tenant, name, 0)
	if err := h.CheckIfMatch(web.PluginTag(previous)); err != nil {
		return err
	}

	ctx := h.Audited(name, audit.ChangesOf(audit.Record{}, change)...)
	if previous != nil {
		ctx = h.AtVersion(ctx, uint64(previous.Version))
	}
	if p, err = h.Meta.PutPlugin(ctx, p, module); err != nil {
		return err
	}
	s := h.toJSON()(p)
	s.Trial, s.CompileMS = tried, new(web.Milliseconds(uploaded.Compile.Microseconds()))
	var warnings []relay.Warning
	if tried.Decision == relay.DecisionError {
		message := dryrun.TrialFailed(h.Node.Registry, h.Tenant, p, &tried)
		if n := len(s.UsedBy); n > 0 {
			message += fmt.Sprintf(". Webhooks that use this version from now on: %d", n)
		} else if len(s.UsedByInbound) > 0 {
			message += ". Inbound endpoints that use this version from now on: " + strings.Join(s.UsedByInbound, ", ")
		} else if trials[0].Webhook == nil && len(endpoints) == 0 {
			message += ". No webhook uses the plugin yet. If it is meant for other events or needs a config, " +
				"test it with those"
		}
		warnings = append(warnings, relay.Warning{Code: "plugin_trial_failed", Message: message})
	} else if tried.Decision == relay.DecisionSkipped {
		message := inbounds.Inconclusive(p, tried)
		warnings = append(warnings, relay.Warning{Code: "plugin_trial_incomplete", Message: message})
	} else if needed > len(trials) {
		message := fmt.Sprintf("the plugin %s was tested with only %d of the %d combinations of config and event "+
			"type that its webhooks have; test the others yourself", p.Ref(), len(trials), needed)
		warnings = append(warnings, relay.Warning{Code: "plugin_trial_incomplete", Message: message})
	}

	h.SetETag(web.PluginTag(p))
	return h.Succeed(201, s, warnings...)
}

// ErrPluginName returns the error for an invalid name of a plugin.
func ErrPluginName() error {
	return relay.Invalid("name", fmt.Sprintf("must be 1 to %d characters of a-z, 0-9, _ and -, "+
		"and start with a letter or digit, such as redact", relay.MaxPluginName))
}

// asScript has the media types of JavaScript.
var asScript = []string{"text/javascript", "application/javascript"}

const typeScriptType = "text/typescript"

// AsModule has the media types of an upload.
var AsModule = slices.Concat([]string{web.ModuleType}, asScript, []string{typeScriptType})

// uploadedModule returns the module in a request's body. A script becomes a module.
func (h Handler) uploadedModule() ([]byte, error) {
	body, mediaType, err := h.Payload()
	if err != nil {
		return nil, err
	}
	if len(body) == 0 {
		return nil, relay.InvalidBecause("module", "the request body is empty; send the plugin's .wasm or .js file")
	}

	switch {
	case mediaType == typeScriptType:
		err := h.WhileConnected(func(ctx context.Context) (err error) {
			body, err = h.Plugins.StripTypes(ctx, h.Tenant, body)
			return err
		})
		if err != nil {
			return nil, err
		}
	case !slices.Contains(asScript, mediaType):
		return body, nil
	}
	return dryrun.PackScript(h.Plugins, body, "module")
}

// followers returns the webhooks that use the next version of a plugin as soon as it exists, because they name none.
func (h Handler) followers(name string) []*relay.Webhook {
	return slices.DeleteFunc(h.Node.Registry.UsedBy(h.Tenant, name, 0), func(w *relay.Webhook) bool {
		return !slices.ContainsFunc(w.Plugins, func(u relay.ChainEntry) bool { return u.Name == name })
	})
}
