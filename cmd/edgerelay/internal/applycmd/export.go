package applycmd

import (
	"cmp"
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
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

// Help shows an example.
func (Export) Help() string { return "Example:\n\n    edgerelay export --dir config" }

// Run reads everything before it writes a file.
func (c *Export) Run(ctx context.Context, s *cli.Session) error {
	existing, _ := yamlFiles(c.Dir) // if an error matters, writing has it too
	plugins, _ := pluginFiles(c.Dir)
	if existing = append(existing, plugins...); len(existing) > 0 && !c.Force {
		return fmt.Errorf("%s exists already; choose another --dir, or overwrite the files with --force", existing[0])
	}
	// A key that may not plan sees masks instead of plugin configs, and would export those.
	if _, err := s.PlanConfiguration(ctx, struct{}{}); cli.HasStatus(err, 403) {
		return err
	}
	webhooks, ofCustomers, err := ownWebhooks(ctx, s.Client)
	if err != nil {
		return err
	}
	files, found := map[string][]byte{schemaFile: schema}, secrets{}
	if err := cmp.Or(exportWebhooks(files, webhooks, found), exportSettings(ctx, s.Client, files),
		exportTypes(ctx, s.Client, files), exportPlugins(ctx, s.Client, files, webhooks)); err != nil {
		return err
	}
	var written []string
	for _, name := range slices.Sorted(maps.Keys(files)) {
		path := filepath.Join(c.Dir, name)
		if err := cmp.Or(os.MkdirAll(filepath.Dir(path), 0o777), os.WriteFile(path, files[name], 0o666)); err != nil {
			return err
		}
		written = append(written, path)
	}
	if others := slices.DeleteFunc(existing, func(path string) bool { return slices.Contains(written, path) }); len(others) > 0 {
		s.PrintWarnings([]client.Warning{{Message: "apply also reads these older files: " + shortList(others)}})
	}
	return printExport(s, written, slices.Sorted(maps.Keys(found)), ofCustomers)
}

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
			fmt.Fprintln(w, "Secrets are not exported. To create the webhooks elsewhere, set these environment variables:")
		}
		for _, name := range variables {
			fmt.Fprintln(w, " ", name)
		}
	}))
}

// ownWebhooks returns the webhooks without a customer, and the number of the others. The oldest comes first, so that a
// new one never takes the name of an older one's variable.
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
	slices.Reverse(own)
	return own, others, nil
}

func exportWebhooks(files map[string][]byte, webhooks []*client.Webhook, found secrets) (err error) {
	list, ids := &yaml.Node{Kind: yaml.SequenceNode}, map[string]string{}
	for _, w := range webhooks {
		if other := ids[w.Name]; other != "" {
			return fmt.Errorf("the name %q is ambiguous, because the webhooks %s and %s have it; rename or delete one",
				w.Name, other, w.ID)
		}
		list.Content, ids[w.Name] = append(list.Content, webhookNode(w, found)), w.ID
	}
	slices.SortFunc(list.Content, func(a, b *yaml.Node) int { return cmp.Compare(textOf(a, "name"), textOf(b, "name")) })
	files["webhooks.yaml"], err = encodeSection("webhooks", list)
	return err
}

// exportSettings writes the defaults too, because they are few and show what can be set.
func exportSettings(ctx context.Context, api *client.Client, files map[string][]byte) error {
	settings, err := api.GetSettings(ctx)
	if err == nil {
		files["settings.yaml"], err = encodeSection("settings", unedited("", settings.Raw))
	}
	return err
}

func exportTypes(ctx context.Context, api *client.Client, files map[string][]byte) (err error) {
	list := &yaml.Node{Kind: yaml.SequenceNode}
	for t, err := range api.ListEventTypes(ctx) {
		if err != nil {
			return err
		}
		if t.Custom {
			list.Content = append(list.Content, eventTypeNode(t))
		}
	}
	files["event-types.yaml"], err = encodeSection("event_types", list)
	return err
}

// exportPlugins adds the newest version of each plugin, and the versions that webhooks name.
func exportPlugins(ctx context.Context, api *client.Client, files map[string][]byte, webhooks []*client.Webhook) error {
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
	for ref := range refs {
		module, mediaType, err := api.PullPlugin(ctx, ref)
		if err != nil {
			return err
		}
		files[filepath.Join(pluginFolder, filepath.Base(ref)+cli.PluginExtensions[mediaType])] = module
	}
	return nil
}
