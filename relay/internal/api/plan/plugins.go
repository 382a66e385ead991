package plan

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/dryrun"
	"github.com/omnisales/edgerelay/relay/internal/api/plugins"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/api/webhooks"
)

// pluginFile is a plugin of a configuration. With a name such as redact, it must be the newest version. With redact@3,
// it must be any version, because clusters number their versions independently.
type pluginFile struct {
	planItem
	module []byte
	digest string
	plugin relay.Plugin // the name, and the version that an upload is expected to get
	newest bool         // no other upload of the plugin follows
}

// digestOf identifies the code of a module. For a script it ignores the engine and the line endings, which Git changes.
func (p *planner) digestOf(module []byte) string {
	if script, ok := p.Plugins.Unpack(module); ok {
		module = bytes.ReplaceAll(bytes.TrimPrefix(script, []byte("\ufeff")), []byte("\r\n"), []byte("\n"))
	}
	return fmt.Sprintf("%x", sha256.Sum256(module))
}

func (p *planner) planPlugins(ctx context.Context, raw []byte) error {
	for _, newest := range p.Node.Registry.Plugins(p.Tenant, "", relay.MaxTenantPlugins) {
		for _, v := range p.Node.Registry.Versions(p.Tenant, newest.Name) {
			p.future.Node.Registry.PutPlugin(v)
		}
	}
	files := map[string][]*pluginFile{}
	err := eachItem(ctx, raw, "plugins", relay.MaxTenantPlugins, func(item planItem) error {
		name, number, ok := relay.SplitRef(item.name)
		if !ok {
			return plugins.ErrPluginName()
		}
		if i := slices.IndexFunc(files[name], func(f *pluginFile) bool { return f.name == item.name }); i >= 0 {
			return errNamedTwice(item.name, files[name][i].field)
		}
		f := &pluginFile{planItem: item, plugin: relay.Plugin{Tenant: p.Tenant, Name: name}}
		files[name], p.plugins[name], p.refs[f.name] = append(files[name], f), true, f.name
		p.future.Node.Registry.PutPlugin(&relay.Plugin{Tenant: p.Tenant, Name: name, Version: cmp.Or(number, math.MaxInt32)})
		return p.readPlugin(f)
	})
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if err == nil {
			err = p.planVersions(name, files[name])
		}
	}
	return err
}

// readPlugin reads a plugin's code, or only the digest of a module that the plugin has as a version.
func (p *planner) readPlugin(f *pluginFile) error {
	var code dryrun.CodeInput
	err := decode.Fields(f.raw, func(key string, raw []byte) error {
		switch key {
		case "name":
			return nil
		case "sha256":
			return decode.String(raw, key, &f.digest, 64)
		case "source", "module":
			return code.Field(key, raw)
		}
		return decode.UnknownField(key)
	})
	same := func(v *relay.Plugin) bool { return v.SHA256 == f.digest && v.Engine == "" }
	if err != nil || len(f.members) == 2 && slices.ContainsFunc(p.Node.Registry.Versions(p.Tenant, f.plugin.Name), same) {
		return err
	}
	if code.Source == "" && len(code.Module) == 0 {
		return relay.InvalidBecause("", "the plugin "+f.name+" is empty; add its code or remove it")
	}
	f.module, err = code.Pack(p.Plugins)
	f.digest = p.digestOf(f.module)
	return err
}

// planVersions finds the version of each file of a plugin, and adds an upload for those that have none.
func (p *planner) planVersions(name string, files []*pluginFile) error {
	digests := map[int]string{}
	oldest := map[string]int{}
	last := 0
	for _, v := range p.Node.Registry.Versions(p.Tenant, name) {
		digest := v.SHA256
		if v.Engine != "" {
			module, err := p.Plugins.Module(v.SHA256)
			if err != nil {
				return err
			}
			digest = p.digestOf(module)
		}
		digests[v.Version], oldest[digest], last = digest, v.Version, max(last, v.Version)
	}
	newest := ""
	if i := slices.IndexFunc(files, func(f *pluginFile) bool { return f.name == name }); i >= 0 {
		newest = files[i].digest
	}
	order := func(f *pluginFile) int {
		if _, number, _ := relay.SplitRef(f.name); f.digest != newest {
			return number
		}
		return math.MaxInt
	}
	slices.SortStableFunc(files, func(a, b *pluginFile) int { return cmp.Compare(order(a), order(b)) })
	for _, f := range files {
		if oldest[f.digest] == 0 || f.name == name && digests[last] != f.digest {
			p.planUpload(f, digests[last])
			last++
			f.plugin.Version, digests[last], oldest[f.digest] = last, f.digest, cmp.Or(oldest[f.digest], last)
		}
	}
	for _, f := range files {
		f.newest = f.plugin.Version == last
		if _, number, _ := relay.SplitRef(f.name); number != 0 && digests[number] != f.digest {
			p.refs[f.name] = fmt.Sprintf("%s@%d", name, oldest[f.digest])
		}
	}
	return nil
}

// planUpload adds the upload of a file. was is the digest of the newest version, or "".
func (p *planner) planUpload(f *pluginFile, was string) {
	step := stepJSON{Action: "update", Kind: "plugin", Name: f.name, Field: f.field}
	if was == "" || f.name != f.plugin.Name {
		step.Action, was = "create", ""
	}
	step.Changes = []relay.Change{{Field: "sha256", Old: web.OrNull(was), New: &f.digest}}
	p.add(step)
	p.uploads = append(p.uploads, f)
}

// plannedRef returns a plugin of the configuration, such as redact@3, with the number that it has in this cluster.
func (p *planner) plannedRef(field, ref string) (string, error) {
	if name, _, _ := relay.SplitRef(ref); ref != name && p.plugins[name] && p.refs[ref] == "" {
		return "", relay.InvalidBecause(field, fmt.Sprintf("there is no file for %s, and this number may be other "+
			"code in each cluster; add the file, or write %s", ref, name))
	}
	return cmp.Or(p.refs[ref], ref), nil
}

// isAboutUnpinned reports whether a warning asks for a version number. A plan leaves it out, because the files decide
// which version is the newest.
func isAboutUnpinned(w relay.Warning) bool { return w.Code == "plugin_unpinned" }

// pluginUse is a plugin of a webhook or an inbound endpoint.
type pluginUse struct {
	ref        string
	kind, name string // of the user
	inFiles    bool   // the configuration has the user
}

// futureUses returns all uses of plugins after the plan.
func (p *planner) futureUses() (uses []pluginUse) {
	for _, w := range p.webhooks {
		for _, u := range w.after.Plugins {
			uses = append(uses, pluginUse{u.Name, "webhook", w.after.Name, w.field != ""})
		}
	}
	for _, u := range p.rules.Plugins {
		uses = append(uses, pluginUse{ref: u.Name, kind: "setting", name: "customers.plugins"})
	}
	for _, e := range p.future.Node.Inbound.Of(p.Tenant) {
		if e.Plugin != nil {
			uses = append(uses, pluginUse{e.Plugin.Name, "inbound endpoint", e.Name, p.inbound[e.Name] != ""})
		}
	}
	return uses
}

// pinFollowers keeps numbered files from webhooks and endpoints that name no version, because each upload is the newest
// version for a moment. They first get their current version. The plan after the uploads gives them the configured one.
func (p *planner) pinFollowers() error {
	numbered := map[string]*pluginFile{}
	for _, f := range p.uploads {
		if !f.newest || p.refs[f.plugin.Name] == "" {
			numbered[f.plugin.Name] = f
		}
	}

	for _, u := range p.futureUses() {
		if f := numbered[u.ref]; f != nil && (!u.inFiles || p.refs[u.ref] == "") {
			return relay.InvalidBecause(f.field, fmt.Sprintf("%s can't be uploaded, because the %s %q names no "+
				"version and would use it at once; the files must have that %[2]s, and %[4]s without a number",
				f.name, u.kind, u.name, u.ref))
		}
	}

	steps := p.pinEndpoints(numbered)
	for _, w := range p.stored {
		var s webhooks.JSON
		s.ShowChain(w)
		step := stepJSON{Action: "pin", Kind: "webhook", Name: w.Name, ID: w.ID, ETag: web.WebhookTag(w)}
		for i, u := range s.Plugins {
			if current := p.Node.Registry.Plugin(p.Tenant, u.Name, 0); numbered[u.Name] != nil && current != nil {
				s.Plugins[i].Name, step.Body = current.Ref(), map[string]any{"plugins": s.Plugins}
			}
		}
		if step.Body != nil {
			steps = append(steps, step)
		}
	}
	p.result.Steps = slices.Insert(p.result.Steps, 0, steps...)
	return nil
}

// prunePlugins deletes the plugins that the configuration doesn't have, unless they are in use.
func (p *planner) prunePlugins() {
	users := map[string]string{}
	for _, u := range p.futureUses() {
		name, _, _ := relay.SplitRef(u.ref)
		users[name] = fmt.Sprintf("the %s %q", u.kind, u.name)
	}

	for _, v := range p.Node.Registry.Plugins(p.Tenant, "", relay.MaxTenantPlugins) {
		switch {
		case p.plugins[v.Name]:
		case users[v.Name] != "":
			p.warnNotPruned("plugin "+v.Name, users[v.Name]+" uses it")
		default:
			p.add(stepJSON{Action: "delete", Kind: "plugin", Name: v.Name})
		}
	}
}
