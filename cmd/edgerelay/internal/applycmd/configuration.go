package applycmd

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v4"
	"golang.org/x/text/unicode/norm"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/yamlfile"
	"github.com/omnisales/edgerelay/relay/input/spelling"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/sdk/client"
)

const pluginFolder = "plugins"

// configuration is the content of a directory, in the JSON of the API.
type configuration struct {
	settings json.RawMessage
	lists    map[string][]json.RawMessage // event_types, inbound and webhooks
	plugins  []pluginFile
	places   map[string]place // by field, such as webhooks[2].url
	size     int              // of the fields and their values, in bytes
	keys     int              // at the top of the files, without those for anchors
	gaps     []gap
	mask     *masker
}

type pluginFile struct {
	*cli.PluginFile
	ref string // such as redact@3
}

// place is a line of a file. Line 0 stands for the whole file.
type place struct {
	file string
	line int
}

func (p place) String() string { return p.file + cli.Unless(p.line == 0, fmt.Sprint(":", p.line)) }

func (p place) errorf(format string, values ...any) error {
	return fmt.Errorf("%s: %w", p, fmt.Errorf(format, values...))
}

type eventTypeFields struct {
	Name string `json:"name"`
	client.EventTypeFields
}

// sections has the keys of a file, with the type of the value or of its elements.
var sections = map[string]reflect.Type{
	"settings":    reflect.TypeFor[client.SettingsFields](),
	"event_types": reflect.TypeFor[eventTypeFields](),
	"inbound":     reflect.TypeFor[client.InboundFields](),
	"webhooks":    reflect.TypeFor[client.WebhookFields](),
}

func newConfiguration() *configuration {
	return &configuration{lists: map[string][]json.RawMessage{}, places: map[string]place{}}
}

// readConfiguration reads a directory, a file or a stream.
func readConfiguration(path string, vars *variables) (*configuration, error) {
	c := newConfiguration()
	if err := c.addPath(path, vars); err != nil {
		return nil, err
	}
	if c.keys+len(c.plugins) == 0 {
		return nil, fmt.Errorf("%s is empty; it needs settings, event_types, inbound or webhooks", userinput.Name(path))
	}

	c.mask = newMasker(vars.expanded)
	return c, vars.check()
}

func (c *configuration) addPath(path string, vars *variables) error {
	if stream.MatchString(path) {
		return c.addFile(path, userinput.Name("-"), vars)
	}

	info, err := os.Stat(path)
	if err != nil {
		return userinput.Mistake("--file: " + err.Error())
	}
	files := []string{path}
	dir := filepath.Dir(path)
	if info.IsDir() {
		dir = path
		if files, err = yamlFiles(dir); err != nil {
			return err
		}
	}

	for _, file := range files {
		if err := c.addFile(file, file, vars); err != nil {
			return err
		}
	}
	if err := c.addPlugins(dir); err != nil {
		return err
	}

	if len(files)+len(c.plugins) == 0 {
		return fmt.Errorf("%s has no .yaml files; `edgerelay export --dir %s` writes some",
			path, cli.ShellJoin(path))
	}
	return nil
}

// addFile adds a YAML file. Messages and relative paths use name.
func (c *configuration) addFile(path, name string, vars *variables) error {
	text, err := userinput.ReadUntrimmed(path)
	if err != nil {
		return err
	}

	before := c.keys
	err = c.addYAML(name, text, vars)
	if c.keys == before {
		c.gaps = append(c.gaps, gap{reason: name + " is empty; restore its content, or remove it"})
	}
	return err
}

func isIgnored(name string) bool { return name[0] == '.' || name == "node_modules" }

func isYAML(path string) bool {
	ending := strings.ToLower(filepath.Ext(path))
	return ending == ".yaml" || ending == ".yml"
}

// yamlFiles returns the YAML files in and below a directory. It follows links, as in a mounted ConfigMap.
func yamlFiles(dir string) (files []string, err error) {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		path := filepath.Join(dir, e.Name())
		if isIgnored(e.Name()) || e.Name() == pluginFolder {
			continue
		}
		if info, err := os.Stat(path); err == nil && info.IsDir() {
			found, err := yamlFiles(path)
			if err != nil {
				return nil, err
			}
			files = append(files, found...)
		} else if isYAML(path) {
			files = append(files, path)
		}
	}
	return files, err
}

// pluginFiles returns the scripts and modules of a directory. Files such as types.d.ts and a.test.js don't count.
func pluginFiles(dir string) (files []string, err error) {
	entries, err := os.ReadDir(filepath.Join(dir, pluginFolder))
	if os.IsNotExist(err) {
		return nil, nil
	}
	for _, e := range entries {
		if ref := cli.TrimPluginEnding(e.Name()); ref != e.Name() && !strings.Contains(ref, ".") {
			files = append(files, filepath.Join(dir, pluginFolder, e.Name()))
		}
	}
	return files, err
}

func (c *configuration) addPlugins(dir string) error {
	files, err := pluginFiles(dir)
	for i, path := range files {
		at, field := place{file: path}, fmt.Sprintf("plugins[%d]", i)
		f, err := cli.ReadPluginFile(path)
		if err != nil {
			return at.errorf("%w", err)
		}
		if f.MediaType == cli.ScriptType && !utf8.Valid(f.Content) {
			return at.errorf("the script is not UTF-8; save the file as UTF-8")
		}
		c.plugins, c.places[field] = append(c.plugins, pluginFile{f, cli.TrimPluginEnding(filepath.Base(path))}), at
	}
	return err
}

// pluginsJSON returns the plugins for a plan. Modules that the node has are not sent, because they have megabytes.
func (c *configuration) pluginsJSON(ctx context.Context, api *client.Client) ([]map[string]any, error) {
	all := make([]map[string]any, len(c.plugins))
	for i, f := range c.plugins {
		if f.MediaType == cli.ScriptType {
			all[i] = map[string]any{"name": f.ref, "source": string(f.Content)}
			continue
		}
		all[i] = map[string]any{"name": f.ref, "module": f.Content}
		digest := fmt.Sprintf("%x", sha256.Sum256(f.Content))
		for v, err := range api.ListPluginVersions(ctx, f.Name) {
			if err != nil && !cli.HasStatus(err, http.StatusNotFound) {
				return nil, err
			}
			if err == nil && v.SHA256 == digest {
				all[i] = map[string]any{"name": f.ref, "sha256": digest}
			}
		}
	}
	return all, nil
}

// addYAML adds the documents of a file.
func (c *configuration) addYAML(file string, text []byte, vars *variables) error {
	documents, err := parseYAML(file, text)
	r := &reader{configuration: c, file: file, vars: vars, lines: linesWithTraps(text)}
	for _, d := range documents {
		if yamlfile.IsNull(d) {
			continue
		}
		if d.Kind != yaml.MappingNode {
			return r.at(d).errorf("the file must start with settings:, event_types:, inbound: or webhooks:")
		}
		members, err := r.members(d, 0)
		for i := 0; err == nil && i < len(members); i++ {
			err = r.addSection(members[i].key, yamlfile.Resolve(members[i].value))
		}
		if err != nil {
			return err
		}
	}
	return err
}

func (r *reader) addSection(key, value *yaml.Node) (err error) {
	name := key.Value
	if strings.HasPrefix(name, "x-") { // a place for anchors
		return nil
	}
	r.keys++

	switch {
	case sections[name] == nil:
		return r.at(key).errorf("unknown key %q%s; a file can have settings, event_types, inbound and webhooks", name,
			spelling.DidYouMean(name, slices.Values([]string{"settings", "event_types", "inbound", "webhooks"})))
	case yamlfile.IsNull(value):
		reason := fmt.Sprintf("%s has nothing under %s; restore the list, or write %[2]s: []", r.at(key), name)
		r.gaps = append(r.gaps, gap{list: name, reason: reason})
		return nil
	case name == "settings" && r.settings != nil:
		return r.at(key).errorf("settings are also in %s; keep them in one place", r.places[name])
	case name == "settings":
		r.vars.item = name
		r.settings, err = r.appendJSON(nil, key, value, sections[name], name)
		return err
	case value.Kind != yaml.SequenceNode:
		return r.at(key).errorf(`%s must be a list; start each entry with "- name:"`, name)
	case r.lists[name] == nil:
		r.lists[name] = []json.RawMessage{}
	}
	for _, item := range value.Content {
		r.vars.item = fmt.Sprintf("%s[%d]", name, len(r.lists[name]))
		raw, err := r.appendJSON(nil, item, item, sections[name], r.vars.item)
		if err != nil {
			return err
		}
		r.lists[name] = append(r.lists[name], raw)
	}
	return nil
}

// maskPreviews masks the values of references in previews.
func (c *configuration) maskPreviews(previews []client.Preview) {
	items := map[string][]string{}
	for i, raw := range c.lists["webhooks"] {
		var w struct{ Name string }
		_ = json.Unmarshal(raw, &w) // the node has accepted it

		name := norm.NFKC.String(w.Name) // as the node matches names
		items[name] = append(items[name], fmt.Sprintf("webhooks[%d]", i))
	}

	for i, p := range previews {
		c.mask.preview(&previews[i], items[norm.NFKC.String(p.WebhookName)])
	}
}

// locate returns "file:line: " for a field, or for the nearest one around it. It returns "" if there is none.
func (c *configuration) locate(field string) string {
	for ; field != ""; field = field[:max(0, strings.LastIndexAny(field, ".["))] {
		if p, ok := c.places[field]; ok {
			return p.String() + ": "
		}
	}
	return ""
}
