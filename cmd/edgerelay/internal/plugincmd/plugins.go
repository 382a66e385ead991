// Package plugincmd has the commands that create, test and upload plugins, and the child process that compiles them.
package plugincmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/sdk/client"
)

// Plugins has the commands on plugins.
type Plugins struct {
	Remote cli.Connection `embed:""`

	Push     pluginPushCmd     `cmd:"" help:"Upload a script or a WebAssembly module as the newest version of a plugin."`
	Rollback pluginRollbackCmd `cmd:"" help:"Upload the previous version of a plugin again, as its newest version."`
	List     pluginListCmd     `cmd:"" help:"List plugins, or the versions of one."`
	Get      pluginGetCmd      `cmd:"" help:"Show a plugin."`
	Pull     pluginPullCmd     `cmd:"" help:"Download the script or module of a plugin."`
	Delete   pluginDeleteCmd   `cmd:"" help:"Delete a plugin or one version of it. No webhook or inbound endpoint may use it."`
	Test     pluginTestCmd     `cmd:"" help:"Run a plugin on an event without sending anything. Exit code 1 if the plugin fails."`
	New      pluginNewCmd      `cmd:"" help:"Create a plugin project with an example and a test."`
	Release  pluginReleaseCmd  `cmd:"" help:"Use a plugin again that was stopped for a webhook because it kept failing."`
	License  pluginLicenseCmd  `cmd:"" help:"Print the licenses of the JavaScript engine that is part of this program."`
}

func ref(p *client.Plugin) string { return p.Name + "@" + strconv.Itoa(p.Version) }

// showPlugin prints a version of a plugin. If the request for it failed, it returns the error.
func showPlugin(s *cli.Session, p *client.Plugin, err error) error {
	if err != nil {
		return err
	}
	return s.Print(p.Answer, func(w io.Writer) {
		held := make([]string, len(p.Quarantined))
		for i, q := range p.Quarantined {
			held[i] = "for " + q.WebhookID + ": " + q.Reason
		}
		t := p.Trial
		cli.PrintPairs(w, "plugin", ref(p), "size", cli.Size(p.Size), "sha256", p.SHA256, "exports", strings.Join(p.Exports, ", "), "compiled", cli.Unless(p.CompileMS == 0, fmt.Sprintf("in %.0f ms", p.CompileMS)),
			"test", t.Event+": "+t.Decision+cost(t.DurationUS, t.Fuel, t.MemoryBytes), "reason", t.Reason, "calls", callStats(&p.Stats), "used by", strings.Join(usersOf(p), ", "), "stopped", strings.Join(held, "; "), "created", cli.LocalTime(p.CreatedAt))
	})
}

// usersOf returns the webhooks and inbound endpoints that use a version.
func usersOf(p *client.Plugin) []string {
	users := slices.Clone(p.UsedBy)
	for _, name := range p.UsedByInbound {
		users = append(users, "inbound endpoint "+name)
	}
	return users
}

// callStats returns the statistics of a version's calls as text.
func callStats(s *client.PluginStats) string {
	if s.Calls == 0 {
		return ""
	}
	return fmt.Sprintf("%d, %d with an error, %.0f µs each, %s of memory", s.Calls, s.Errors, s.AverageUS, cli.Size(int(s.Memory)))
}

func cost(us, fuel, memory int64) string {
	return fmt.Sprintf(" in %d µs, %d instructions, memory %s", us, fuel, cli.Size(int(memory)))
}

type pluginListCmd struct {
	Name string `arg:"" optional:"" name:"plugin" help:"List the versions of this plugin."`
}

// Run lists the plugins, or the versions of one.
func (c *pluginListCmd) Run(ctx context.Context, s *cli.Session) error {
	rows := s.ListPlugins(ctx)
	if c.Name != "" {
		rows = s.ListPluginVersions(ctx, c.Name)
	}

	heads := []string{"PLUGIN", "SIZE", "CREATED", "TEST", "USED BY", "STOPPED", "SHA256", "STATUS"}
	return cli.PrintList(s, rows, 0, func(p *client.Plugin) client.Answer { return p.Answer }, heads, rowOf)
}

// rowOf returns the row of a whole plugin, or of one version if p has no Usage.
func rowOf(p *client.Plugin) []string {
	users := len(usersOf(p))
	status := "active"
	switch {
	case p.Usage != nil:
		users = p.Usage.Users
		status = p.Usage.Status
	case len(p.Quarantined) > 0:
		status = "stopped"
	case p.Failing:
		status = "failing"
	case users == 0:
		status = "unused"
	}

	return []string{
		ref(p), cli.Size(p.Size), cli.LocalTime(p.CreatedAt), p.Trial.Decision, cli.OrDash(users),
		cli.OrDash(len(p.Quarantined)), p.SHA256[:min(12, len(p.SHA256))], status,
	}
}

type pluginGetCmd struct {
	Name string `arg:"" name:"plugin" help:"Name, optionally with a version: redact or redact@3."`
}

// Run shows the version.
func (c *pluginGetCmd) Run(ctx context.Context, s *cli.Session) error {
	plugin, err := s.GetPlugin(ctx, c.Name)
	return showPlugin(s, plugin, err)
}

type pluginDeleteCmd struct {
	Names []string `arg:"" name:"plugin" help:"Name, or one version: redact or redact@3."`
}

// Run deletes the plugins or versions.
func (c *pluginDeleteCmd) Run(ctx context.Context, s *cli.Session) error {
	return s.PrintEach(c.Names, "deleted", func(name string) error { return s.DeletePlugin(ctx, name) })
}

type pluginTestCmd struct {
	Name    string `arg:"" name:"plugin" help:"Name, optionally with a version (redact or redact@3), or a file (cents.js or redact.wasm), which runs on this machine."`
	Config  string `name:"plugin-config" placeholder:"JSON|@FILE|-" help:"Configuration of the plugin, as in a webhook."`
	Webhook string `placeholder:"WEBHOOK" help:"Name or id of a webhook whose configuration of the plugin, id, name and URL are used. A file also gets its headers."`
	Cases   string `placeholder:"FILE" help:"JSON file with test cases for a file: [{\"event\",\"data\",\"config\",\"expect\"},…]."`
	cli.TrialFlags
	Customer string   `placeholder:"ID" help:"Customer of the event, unless --event-id is given. Default: that of --webhook."`
	Channels []string `placeholder:"NAME" help:"Channels of the event, unless --event-id is given."`
	nodeLimits
}

// Help names the command for the other kind of plugin.
func (pluginTestCmd) Help() string {
	return "To try the plugin of an inbound endpoint on a request, use `edgerelay inbound test`."
}

// Run runs the plugin.
func (c *pluginTestCmd) Run(ctx context.Context, s *cli.Session) error {
	if c.Customer != "" || len(c.Channels) > 0 {
		if c.EventID != "" || c.Cases != "" {
			return userinput.Mistake("--event-id and --cases have their own events: remove --customer and --channels")
		}
	}

	if cli.NamesPluginFile(c.Name) {
		return c.local(ctx, s)
	}
	if c.Cases != "" {
		return userinput.Mistake("--cases needs a file, such as " + c.Name + ".js or " + c.Name + ".wasm")
	}
	if c.nodeLimits != (nodeLimits{}) {
		return userinput.Mistake("an uploaded plugin runs with the limits of its node: remove the flags for limits")
	}

	event, err := c.Trial()
	if err != nil {
		return err
	}
	config, w, err := c.config(ctx, s)
	if err != nil {
		return err
	}
	in := client.DryRunEvent{TrialEvent: event, Config: config, Customer: c.Customer, Channels: c.Channels}
	if w != nil {
		in.WebhookID = w.ID
	}
	run, err := s.TestPlugin(ctx, c.Name, in)
	if err != nil {
		return err
	}
	return showDecision(s, run, c.sensitiveParts(ctx, s, c.Event))
}

// config returns the configuration for the plugin: the given one, or that of a webhook, which it returns too.
func (c *pluginTestCmd) config(ctx context.Context, s *cli.Session) (json.RawMessage, *client.Webhook, error) {
	if c.Webhook == "" {
		config, err := cli.ReadOptionalJSON(c.Config)
		return config, nil, err
	}
	if c.Config != "" {
		return nil, nil, userinput.Mistake("use either --webhook or --plugin-config")
	}
	id, err := s.WebhookID(ctx, c.Webhook)
	if err != nil {
		return nil, nil, err
	}
	w, err := s.GetWebhook(ctx, id)
	if err != nil {
		return nil, nil, err
	}
	name := cli.PluginNameOf(c.Name)
	for _, u := range w.Plugins {
		switch used, _, _ := strings.Cut(u.Name, "@"); {
		case used != name:
		case string(u.Config) == relay.MaskedConfig:
			return nil, nil, errors.New("your API key can't read the configuration of plugins: use a key with the role manage, or --plugin-config")
		case string(u.Config) == "null":
			return nil, w, nil
		default:
			return u.Config, w, nil
		}
	}
	return nil, nil, fmt.Errorf("the webhook %s doesn't use the plugin %s: give its configuration with --plugin-config", cli.StripControl(w.Name), name)
}

type pluginReleaseCmd struct {
	Webhook string `arg:"" help:"Name or id of the webhook."`
	Name    string `arg:"" name:"plugin" help:"Name of the plugin, as webhooks get lists it under stopped plugins."`
}

// Run ends the quarantine.
func (c *pluginReleaseCmd) Run(ctx context.Context, s *cli.Session) error {
	id, err := s.WebhookID(ctx, c.Webhook)
	if err != nil {
		return err
	}
	return s.ShowWebhook(s.ReleasePlugin(ctx, id, c.Name))
}
