package api

import (
	"context"
	"fmt"
	"slices"

	"github.com/omnisales/edgerelay/relay"
)

// maxPreviewedUploads limits the modules that stay loaded for the previews of a plan.
const maxPreviewedUploads = relay.MaxChain

// tryUploads runs the trials of a plan's uploads, and then its previews.
func (p *planner) tryUploads(ctx context.Context) (err error) {
	p.future.opt.Registry = p.opt.Registry // from here on, plugins are run, so they must exist
	planned, loaded := map[string]*relay.Plugin{}, 0
	for _, f := range p.uploads {
		module := f.module
		if module == nil {
			if module, err = p.opt.Plugins.Module(f.digest); err != nil {
				return err
			}
		}
		m, err := p.opt.Plugins.Inspect(ctx, p.tenant, module)
		if err != nil {
			return within(f.field, err)
		}
		defer m.Done()
		if err := p.tryUpload(ctx, f, m); err != nil {
			return within(f.field, err)
		}
		var plugin *relay.Plugin
		uses := func(w plannedWebhook) bool { return w.before != nil && slices.ContainsFunc(w.after.Plugins, f.runsFor) }
		if p.preview && loaded < maxPreviewedUploads && slices.ContainsFunc(p.webhooks, uses) {
			plugin = m.plugin(p.tenant, f.plugin.Name)
			loaded++
		} else {
			m.Done()
		}
		planned[f.plugin.Ref()], planned[f.plugin.Name] = plugin, plugin
	}
	if !p.preview {
		return nil
	}
	return p.addPreviews(ctx, planned)
}

// runsFor reports whether an entry of a chain uses the file after its upload.
func (f *pluginFile) runsFor(u relay.ChainEntry) bool {
	return pluginOf(&u) == f.plugin.Name && (u.Name == f.plugin.Ref() || f.newest && u.Name == f.plugin.Name)
}

// tryUpload tries a module with the configs and samples that its webhooks have after the plan.
func (p *planner) tryUpload(ctx context.Context, f *pluginFile, m *UploadedModule) error {
	h, webhooks := pluginHandler{p.future}, p.futureWebhooks()
	trials, err := h.trialsFor(webhooks, f.plugin.Name, "", f.runsFor)
	if err != nil {
		return err
	}
	result, err := h.try(ctx, m, trials)
	if err != nil || result.Decision != relay.DecisionError {
		return err
	}
	config := "no config"
	if i := slices.IndexFunc(webhooks, func(w *relay.Webhook) bool { return w.ID == result.WebhookID }); i >= 0 {
		config = fmt.Sprintf("the config of the webhook %q", webhooks[i].Name)
	}
	return relay.InvalidBecause("", fmt.Sprintf("the plugin %s failed its trial with the sample of %s and %s: %s",
		f.name, result.Event, config, result.Reason))
}

// addPreviews compares the stored webhooks that would get other events or bodies. planned has the uploads by the names in
// chains, with nil for those that are not loaded.
func (p *planner) addPreviews(ctx context.Context, planned map[string]*relay.Plugin) (err error) {
	var current, changed []*relay.Webhook
	for _, w := range p.webhooks {
		differs, loaded := w.changesAny("filter", "plugins", "events", "channels", "format"), true
		for _, u := range w.after.Plugins {
			if plugin, ok := planned[u.Name]; ok {
				differs, loaded = true, loaded && plugin != nil
			}
		}
		if w.before == nil || !differs {
			continue
		}
		if p.result.LeftOut++; loaded {
			current, changed = append(current, w.before), append(changed, w.after)
		}
	}
	if current == nil {
		return nil
	}
	v := previewer{request: p.future, uploads: planned}
	p.result.Previews, err = v.compareAll(ctx, current, changed)
	p.result.LeftOut -= len(p.result.Previews)
	p.warn("", v.warnings...)
	return err
}
