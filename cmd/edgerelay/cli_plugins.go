package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/omnisales/edgerelay/sdk/client"
)

// pluginsCmd has the commands on plugins.
type pluginsCmd struct {
	Remote clientFlags `embed:""`

	Push    pluginPushCmd    `cmd:"" help:"Upload a script or a WebAssembly module as the newest version of a plugin."`
	List    pluginListCmd    `cmd:"" help:"List plugins, or the versions of one."`
	Get     pluginGetCmd     `cmd:"" help:"Show a plugin."`
	Pull    pluginPullCmd    `cmd:"" help:"Download the module of a plugin."`
	Delete  pluginDeleteCmd  `cmd:"" help:"Delete a plugin or one version of it. No webhook may use it."`
	Test    pluginTestCmd    `cmd:"" help:"Run a plugin on an event without sending anything. Exit code 1 if the plugin fails."`
	New     pluginNewCmd     `cmd:"" help:"Create a plugin project with an example and a test."`
	Release pluginReleaseCmd `cmd:"" help:"Use a plugin again that was quarantined for a webhook."`
	License pluginLicenseCmd `cmd:"" help:"Print the licenses of the JavaScript engine that is part of this program."`
}

func ref(p *client.Plugin) string { return p.Name + "@" + strconv.Itoa(p.Version) }

func size(bytes int) string {
	if bytes < 1<<20 {
		return fmt.Sprintf("%.1f KB", float64(bytes)/(1<<10))
	}
	return fmt.Sprintf("%.1f MB", float64(bytes)/(1<<20))
}

// showPlugin prints a version of a plugin. If the request for it failed, it returns the error.
func (s *cliContext) showPlugin(p *client.Plugin, err error) error {
	if err != nil {
		return err
	}
	return s.print(p.Answer, func(w io.Writer) {
		held := make([]string, len(p.Quarantined))
		for i, q := range p.Quarantined {
			held[i] = "for " + q.WebhookID + ": " + q.Reason
		}
		t := p.Trial
		printPairs(w, "plugin", ref(p), "size", size(p.Size), "sha256", p.SHA256, "exports", strings.Join(p.Exports, ", "), "compiled", unless(p.CompileMS == 0, fmt.Sprintf("in %.0f ms", p.CompileMS)),
			"trial", t.Event+": "+t.Decision+cost(t.DurationUS, t.Fuel, t.MemoryBytes), "reason", t.Reason, "calls", callStats(&p.Stats), "used by", strings.Join(p.UsedBy, ", "), "quarantined", strings.Join(held, "; "), "created", localTime(p.CreatedAt))
	})
}

// callStats returns the statistics of a version's calls as text.
func callStats(s *client.PluginStats) string {
	if s.Calls == 0 {
		return ""
	}
	return fmt.Sprintf("%d, %d with an error, %.0f µs each, %s of memory", s.Calls, s.Errors, s.AverageUS, size(int(s.Memory)))
}

func cost(us, fuel, memory int64) string {
	return fmt.Sprintf(" in %d µs, fuel %d, memory %s", us, fuel, size(int(memory)))
}

type pluginListCmd struct {
	Name string `arg:"" optional:"" name:"plugin" help:"List the versions of this plugin."`
}

// Run lists the plugins, or the versions of one.
func (c *pluginListCmd) Run(ctx context.Context, s *cliContext) error {
	rows := s.ListPlugins(ctx)
	if c.Name != "" {
		rows = s.ListPluginVersions(ctx, c.Name)
	}
	return printList(s, rows, 0, func(p *client.Plugin) client.Answer { return p.Answer },
		[]string{"PLUGIN", "SIZE", "CREATED", "TRIAL", "USED BY", "QUARANTINED", "SHA256"}, func(p *client.Plugin) []string {
			return []string{ref(p), size(p.Size), localTime(p.CreatedAt), p.Trial.Decision, orDash(len(p.UsedBy)), orDash(len(p.Quarantined)), p.SHA256[:min(12, len(p.SHA256))]}
		})
}

type pluginGetCmd struct {
	Name string `arg:"" name:"plugin" help:"Name, optionally with a version: redact or redact@3."`
}

// Run shows the version.
func (c *pluginGetCmd) Run(ctx context.Context, s *cliContext) error {
	return s.showPlugin(s.GetPlugin(ctx, c.Name))
}

type pluginDeleteCmd struct {
	Names []string `arg:"" name:"plugin" help:"Name, or one version: redact or redact@3."`
}

// Run deletes the plugins or versions.
func (c *pluginDeleteCmd) Run(ctx context.Context, s *cliContext) error {
	return s.printEach(c.Names, "deleted", func(name string) error { return s.DeletePlugin(ctx, name) })
}

type pluginTestCmd struct {
	Name    string `arg:"" name:"plugin" help:"Name, optionally with a version (redact or redact@3), or a file (cents.js or redact.wasm), which runs on this machine."`
	Config  string `name:"plugin-config" placeholder:"JSON|@FILE|-" help:"Configuration of the plugin, as in a webhook."`
	Webhook string `placeholder:"WEBHOOK" help:"Name or id of a webhook whose configuration of the plugin is used. A file also gets its id, name and headers."`
	Cases   string `placeholder:"FILE" help:"JSON file with test cases for a file: [{\"event\",\"data\",\"config\",\"expect\"},…]."`
	trialFlags
}

// trialFlags select the event for a dry run.
type trialFlags struct {
	Event       string `placeholder:"TYPE" help:"Event type. Without --data, its sample is used. Default: the first type that has a sample."`
	Data        string `placeholder:"JSON|@FILE|-" help:"Data of the event: JSON, a file, or - for standard input."`
	EventID     string `placeholder:"ID" help:"Id of an accepted event to use."`
	OrderingKey string `placeholder:"KEY" help:"Ordering key of the event, if several events have this id."`
}

func (c *trialFlags) trial() (e client.TrialEvent, err error) {
	switch {
	case c.EventID != "" && (c.Event != "" || c.Data != ""):
		return e, usage("use either --event-id, or --event and --data")
	case c.OrderingKey != "" && c.EventID == "":
		return e, usage("--ordering-key needs --event-id")
	case c.Data != "" && c.Event == "":
		return e, usage("--data needs --event, the type of the event")
	}
	e = client.TrialEvent{EventID: c.EventID, OrderingKey: c.OrderingKey, Event: c.Event}
	if c.Data != "" {
		e.Data, err = readJSONFlag(c.Data)
	}
	return e, err
}

// Run runs the plugin.
func (c *pluginTestCmd) Run(ctx context.Context, s *cliContext) error {
	if namesPluginFile(c.Name) {
		return c.local(ctx, s)
	}
	if c.Cases != "" {
		return usage("--cases needs a file, such as " + c.Name + ".js or " + c.Name + ".wasm")
	}
	event, err := c.trial()
	if err != nil {
		return err
	}
	config, _, err := c.config(ctx, s)
	if err != nil {
		return err
	}
	run, err := s.TestPlugin(ctx, c.Name, client.DryRunEvent{TrialEvent: event, Config: config})
	if err != nil {
		return err
	}
	return showDecision(s, run)
}

// config returns the configuration for the plugin: the given one, or that of a webhook, which it returns too.
func (c *pluginTestCmd) config(ctx context.Context, s *cliContext) (json.RawMessage, *client.Webhook, error) {
	if c.Webhook == "" {
		config, err := readOptionalJSON(c.Config)
		return config, nil, err
	}
	if c.Config != "" {
		return nil, nil, usage("use either --webhook or --plugin-config")
	}
	id, err := s.webhook(ctx, c.Webhook)
	if err != nil {
		return nil, nil, err
	}
	w, err := s.GetWebhook(ctx, id)
	if err != nil {
		return nil, nil, err
	}
	name := pluginNameOf(c.Name)
	for _, u := range w.Plugins {
		switch used, _, _ := strings.Cut(u.Name, "@"); {
		case used != name:
		case string(u.Config) == `{"***":"***"}`:
			return nil, nil, errors.New("your API key can't read the configuration of plugins: use a key with the role manage, or --plugin-config")
		case string(u.Config) == "null":
			return nil, w, nil
		default:
			return u.Config, w, nil
		}
	}
	return nil, nil, fmt.Errorf("the webhook %s doesn't use the plugin %s: give its configuration with --plugin-config", stripControl(w.Name), name)
}

// showDecision prints a dry run. It returns an error if the plugin failed.
func showDecision(s *cliContext, run *client.DryRun) error {
	if err := s.print(run.Answer, func(w io.Writer) { showDryRun(w, run) }); err != nil || run.Decision != "error" {
		return err
	}
	return errors.New("the plugin failed: " + stripControl(run.Reason))
}

func showDryRun(w io.Writer, run *client.DryRun) {
	showRun(w, &run.PluginRun)
	printPairs(w, "cost", fmt.Sprintf("fuel %d, memory %s", run.Fuel, size(int(run.MemoryBytes))))
	for _, name := range slices.Sorted(maps.Keys(run.Headers)) {
		fmt.Fprintf(w, "header  %s\n", stripControl(name+": "+run.Headers[name]))
	}
	for _, body := range []struct {
		name string
		text json.RawMessage
	}{{"input", run.Input}, {"output", run.Output}} {
		var pretty bytes.Buffer
		if string(body.text) != "null" && json.Indent(&pretty, body.text, "", "  ") == nil {
			fmt.Fprintf(w, "%s\n%s\n", body.name, pretty.Bytes())
		}
	}
}

// showRun prints the decision of a plugin and its log lines.
func showRun(w io.Writer, r *client.PluginRun) {
	fmt.Fprintf(w, "%s@%d  %s in %d µs", r.Name, r.Version, r.Decision, r.DurationUS)
	if r.Reason != "" {
		fmt.Fprint(w, ": ", stripControl(r.Reason))
	}
	fmt.Fprintln(w)
	for _, l := range r.Logs {
		fmt.Fprintf(w, "  %s  %s\n", l.Level, stripControl(l.Message))
	}
}

// chainDecisions returns the decisions of all plugins in a chain as text.
func chainDecisions(runs []client.PluginRun) string {
	steps := make([]string, len(runs))
	for i, r := range runs {
		steps[i] = r.Name + "@" + strconv.Itoa(r.Version) + " " + r.Decision
	}
	return strings.Join(steps, ", ")
}

func quarantines(w *client.Webhook) string {
	held := make([]string, len(w.Quarantined))
	for i, q := range w.Quarantined {
		held[i] = q.Plugin + ": " + q.Reason
	}
	return strings.Join(held, "; ")
}

type pluginReleaseCmd struct {
	Webhook string `arg:"" help:"Name or id of the webhook."`
	Name    string `arg:"" name:"plugin" help:"Name of the plugin, as webhooks get lists it under quarantined."`
}

// Run ends the quarantine.
func (c *pluginReleaseCmd) Run(ctx context.Context, s *cliContext) error {
	id, err := s.webhook(ctx, c.Webhook)
	if err != nil {
		return err
	}
	return s.showWebhook(s.ReleasePlugin(ctx, id, c.Name))
}
