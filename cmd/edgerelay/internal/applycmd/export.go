package applycmd

import (
	"bytes"
	"cmp"
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"

	"go.yaml.in/yaml/v4"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/plugins/javascript"
	"github.com/omnisales/edgerelay/plugins/typescript"
	"github.com/omnisales/edgerelay/sdk/client"
)

const schemaFile = "edgerelay.schema.json"

// schema describes the files to editors. `make reference` derives it from the description of the API.
//
//go:embed edgerelay.schema.json
var schema []byte

// Export writes a tenant's configuration to a directory.
type Export struct {
	Remote cli.Connection `embed:""`

	Dir   string `required:"" placeholder:"DIR" help:"Directory to write to. It is created if necessary."`
	Force bool   `help:"Overwrite the files of an earlier export, with your comments and changes."`
}

// Help returns the text that follows the examples.
func (Export) Help() string {
	return "The manual explains the files at /docs/apply."
}

// Run reads everything before it writes a file.
func (c *Export) Run(ctx context.Context, s *cli.Session) error {
	dir, err := outputDir(c.Dir)
	if err != nil {
		return err
	}

	existing, _ := yamlFiles(dir) // if an error matters, writing has it too
	plugins, _ := pluginFiles(dir)
	if existing = append(existing, plugins...); len(existing) > 0 && !c.Force {
		return fmt.Errorf("%s exists already; choose another --dir, or overwrite the files with --force", existing[0])
	}
	// Keys that may not download plugins see masks instead of plugin configs, and would export those.
	if _, _, err := s.PullPlugin(ctx, "any"); err != nil && !cli.HasStatus(err, http.StatusNotFound) {
		return err
	}
	webhooks, ofCustomers, err := ownWebhooks(ctx, s.Client)
	if err != nil {
		return err
	}
	nodes, found, err := webhookNodes(webhooks)
	if err != nil {
		return err
	}
	endpoints, err := cli.Collect(s.ListInbound(ctx))
	if err != nil {
		return err
	}

	settings, err := s.GetSettings(ctx)
	if err != nil {
		return err
	}

	files := map[string][]byte{schemaFile: schema}
	if err := cmp.Or(exportWebhooks(files, webhooks, nodes), exportSettings(files, settings, found),
		exportTypes(ctx, s.Client, files), exportInbound(files, endpoints, found),
		exportPlugins(ctx, s.Client, files, webhooks, endpoints, settings)); err != nil {
		return err
	}

	paths := slices.Clone(existing)
	for name := range files {
		paths = append(paths, filepath.Join(dir, name))
	}
	if err := checkRegular(paths); err != nil {
		return err
	}
	existing = slices.DeleteFunc(existing, func(path string) bool { return keepPlugin(files, path) })

	var sources []string
	contents := map[string][]byte{}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		path := filepath.Join(dir, name)
		if isSource(path, files[name]) {
			sources = append(sources, path)
			continue
		}
		contents[path] = files[name]
	}

	if err := replaceFiles(contents); err != nil {
		return err
	}
	written := slices.Sorted(maps.Keys(contents))

	if len(sources) > 0 {
		s.PrintWarnings([]client.Warning{{Message: "these scripts differ from the stored plugins, but were kept because " +
			"a node doesn't store the sources of bundles: " + shortList(sources) +
			". apply would upload them. To get the stored plugins, move these files away and export again"}})
	}
	others := slices.DeleteFunc(existing, func(path string) bool {
		return slices.Contains(written, path) || slices.Contains(sources, path)
	})
	if len(others) > 0 {
		s.PrintWarnings([]client.Warning{{Message: "apply also reads these older files: " + shortList(others)}})
	}
	return printExport(s, written, slices.Sorted(maps.Keys(found)), ofCustomers)
}

// keepPlugin removes a plugin from files if the file at path has the same code, possibly with the types of TypeScript.
// It reports whether it did.
func keepPlugin(files map[string][]byte, path string) bool {
	f, err := cli.ReadPluginFile(path)
	if err != nil {
		return false
	}
	name := filepath.Join(pluginFolder, cli.TrimPluginEnding(filepath.Base(path))+cli.PluginExtensions[f.MediaType])
	same := files[name] != nil && bytes.Equal(files[name], f.Content)
	if same {
		delete(files, name)
	}
	return same
}

// isSource reports whether the file at path may be the source of a bundle, which no export could restore. stored is
// the content that would replace it.
func isSource(path string, stored []byte) bool {
	text, err := os.ReadFile(path)
	if err != nil || filepath.Ext(path) != cli.PluginExtensions[cli.ScriptType] {
		return false
	}

	compiled, err := typescript.Compile(path, text)
	hasImports := err != nil || !bytes.Equal(compiled, text)

	// A syntax error hides the imports of a file.
	return hasImports || isBundle(stored) && !isBundle(text)
}

func isBundle(script []byte) bool { return len(javascript.ReadSources(script)) > 0 }

func printExport(s *cli.Session, files, variables []string, ofCustomers int) error {
	raw, err := json.Marshal(map[string]any{
		"files": files, "variables": append([]string{}, variables...), "customer_webhooks_left_out": ofCustomers,
	})
	return cmp.Or(err, s.Print(client.Answer{Raw: raw}, func(w io.Writer) {
		for _, file := range files {
			fmt.Fprintln(w, "wrote", file)
		}
		if ofCustomers > 0 {
			fmt.Fprintf(w, "Left out %d %s of customers.\n", ofCustomers, cli.Plural(ofCustomers, "webhook", "webhooks"))
		}
		if len(variables) > 0 {
			fmt.Fprintln(w, "Secrets are not exported. To apply the files elsewhere, set these environment variables:")
		}
		for _, name := range variables {
			fmt.Fprintln(w, " ", name)
		}
	}))
}

// ownWebhooks returns the webhooks without a customer, and the number of the others.
func ownWebhooks(ctx context.Context, api *client.Client) (own []*client.Webhook, others int, err error) {
	for w, err := range api.ListWebhooks(ctx) {
		switch {
		case err != nil:
			return nil, 0, err
		case w.Customer == "":
			own = append(own, w)
		default:
			others++
		}
	}
	return own, others, nil
}

func exportWebhooks(files map[string][]byte, webhooks []*client.Webhook, nodes []*yaml.Node) (err error) {
	ids := map[string]string{}
	for _, w := range webhooks {
		if other := ids[w.Name]; other != "" {
			return fmt.Errorf("the name %q is ambiguous, because the webhooks %s and %s have it; rename or delete one",
				w.Name, other, w.ID)
		}
		ids[w.Name] = w.ID
	}
	slices.SortFunc(nodes, func(a, b *yaml.Node) int { return cmp.Compare(textOf(a, "name"), textOf(b, "name")) })
	files["webhooks.yaml"], err = encodeSection("webhooks", &yaml.Node{Kind: yaml.SequenceNode, Content: nodes})
	return err
}

func exportTypes(ctx context.Context, api *client.Client, files map[string][]byte) (err error) {
	list := &yaml.Node{Kind: yaml.SequenceNode}
	for t, err := range api.ListEventTypes(ctx) {
		if err != nil {
			return err
		}
		if !t.Custom || t.Automatic {
			continue
		}

		node, err := eventTypeNode(t)
		if err != nil {
			return fmt.Errorf("event type %s: %w", t.Name, err)
		}
		list.Content = append(list.Content, node)
	}
	files["event-types.yaml"], err = encodeSection("event_types", list)
	return err
}

// exportPlugins adds the newest version of each plugin, and the versions that webhooks and endpoints name.
func exportPlugins(ctx context.Context, api *client.Client, files map[string][]byte, webhooks []*client.Webhook,
	endpoints []*client.Inbound, settings *client.Settings) error {
	refs := map[string]bool{}
	for p, err := range api.ListPlugins(ctx) {
		if err != nil {
			return err
		}
		refs[p.Name] = true
	}
	for _, w := range webhooks {
		for _, u := range w.Plugins {
			refs[u.Name] = true
		}
	}
	for _, u := range settings.Customers.Plugins {
		refs[u.Name] = true
	}
	for _, in := range endpoints {
		if in.Plugin != nil {
			refs[in.Plugin.Name] = true
		}
	}

	for ref := range refs {
		module, mediaType, err := api.PullPlugin(ctx, ref)
		if err != nil {
			return err
		}
		files[filepath.Join(pluginFolder, filepath.Base(ref)+cli.PluginExtensions[mediaType])] = module
	}
	return nil
}
