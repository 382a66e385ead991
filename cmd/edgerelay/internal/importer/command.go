package importer

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/sdk/client"
)

// Command imports event types and webhooks from other systems.
type Command struct {
	Remote cli.NodeFlags `embed:""`

	Svix    importSvixCmd    `cmd:"" help:"Import event types and endpoints from Svix. Applications become customers."`
	Convoy  importConvoyCmd  `cmd:"" help:"Import event types and endpoints from Convoy. Owners become customers."`
	Outpost importOutpostCmd `cmd:"" help:"Import topics and destinations from Hookdeck Outpost. Tenants become customers."`
}

// Help explains what a second run does.
func (Command) Help() string {
	return `Creates the event types and webhooks that are missing, and never changes or deletes any. You can repeat an import at any time. A webhook with a setting that can't be imported is switched off. At the end the command lists these settings, and what to do about them. Every node has the details at /docs/moving.`
}

// AfterApply gives the subcommand its Session. Each has its own flag for the tenant, because --tenant of outpost
// selects tenants of Outpost.
func (c *Command) AfterApply(k *cli.Parsed, t *cli.Terminal) error {
	tenant := cmp.Or(c.Svix.Tenant, c.Convoy.Tenant, c.Outpost.IntoTenant, os.Getenv(cli.Variable("tenant")))
	return c.Remote.BindSession(k, t, tenant)
}

// tenantFlag selects the tenant to import into.
type tenantFlag struct {
	Tenant string `group:"connection" placeholder:"NAME" help:"Tenant to import into. Only for admin keys. Default: EDGERELAY_TENANT."`
}

// importFlags are the flags that all systems share.
type importFlags struct {
	From      string   `placeholder:"URL" help:"URL of the system's API."`
	TokenEnv  string   `placeholder:"VARIABLE" help:"Environment variable that has the API token. Default: SVIX_TOKEN, CONVOY_TOKEN or OUTPOST_TOKEN."`
	TokenFile string   `placeholder:"FILE" help:"File that has the API token, or - for stdin."`
	DryRun    bool     `help:"Only show what would be created."`
	Retry     string   `default:"1d" placeholder:"PRESET" help:"Retry schedule of the new webhooks (${default}): ${presets}, or default for that of other new webhooks."`
	Plugins   []string `name:"plugin" sep:"none" placeholder:"NAME[@VERSION][=CONFIG]" help:"Plugin for each new webhook, as in webhooks create."`
	DataOnly  *bool    `negatable:"" help:"Send only the data of each event, as the other systems do, by a plugin. This is the default without --plugin."`
	Signature string   `placeholder:"PRESET" help:"Additional signature of the new webhooks, as in webhooks create. Default: that of the system."`
	Ignore    []string `placeholder:"NAME" help:"Field that the import doesn't understand, as a note names it. Webhooks are not switched off because of it."`
	Schemas   bool     `default:"true" negatable:"" help:"Import JSON schemas. Events that don't match them are then refused."`
}

// source returns the API to read from. system is the prefix of the variable that has the token.
func (i *importFlags) source(system string) (*Source, error) {
	token := ""
	variable := cmp.Or(i.TokenEnv, system+"_TOKEN")
	if i.TokenFile != "" {
		text, err := userinput.ReadText(i.TokenFile)
		if err != nil {
			return nil, userinput.Mistake("--token-file: " + err.Error())
		}
		token = string(text)
	} else {
		token = userinput.TrimString(os.Getenv(variable))
	}
	if token == "" {
		return nil, userinput.Mistake("the API token is missing: put it into the environment variable " + variable + ", or into a file that --token-file names")
	}
	if strings.ContainsAny(token, "\r\n") {
		return nil, userinput.Mistake("the API token must be one line")
	}
	return NewSource(i.From, token), nil
}

// checkFrom checks the URL of the source.
func checkFrom(from, example string) error {
	u, err := url.Parse(from)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" || u.User != nil || u.RawQuery != "" {
		return userinput.Mistake("--from must be the URL of the API, such as " + example)
	}
	return nil
}

type importSvixCmd struct {
	tenantFlag
	importFlags
	File string `placeholder:"FILE" help:"Import only the event types, from the file that Svix exports for an environment."`
}

// Help returns the text that follows the examples.
func (importSvixCmd) Help() string {
	return `Without --from, the token's region says where Svix is.`
}

// Run imports from Svix.
func (c *importSvixCmd) Run(ctx context.Context, s *cli.Session) error {
	if c.File != "" {
		text, err := cli.ReadJSON(c.File)
		if err != nil {
			return err
		}
		account, err := ReadSvixExport(text)
		if err != nil {
			return userinput.Mistake(userinput.Name(c.File) + " " + err.Error())
		}
		return c.run(ctx, s, func() string { return "" }, func() (*Account, error) { return account, nil })
	}
	from, err := c.source("SVIX")
	if err != nil {
		return err
	}
	if from.URL = cmp.Or(from.URL, SvixURL(from.Token)); checkFrom(from.URL, "https://api.eu.svix.com") != nil {
		return checkFrom(from.URL, "https://api.eu.svix.com")
	}
	return c.run(ctx, s, from.Progress, func() (*Account, error) { return ReadSvix(ctx, from) })
}

type importConvoyCmd struct {
	tenantFlag
	importFlags
	Project string `required:"" placeholder:"ID" help:"Id of the project."`
}

// Run imports from Convoy.
func (c *importConvoyCmd) Run(ctx context.Context, s *cli.Session) error {
	if err := checkFrom(c.From, "https://us.getconvoy.cloud"); err != nil {
		return err
	}
	from, err := c.source("CONVOY")
	if err != nil {
		return err
	}
	return c.run(ctx, s, from.Progress, func() (*Account, error) { return ReadConvoy(ctx, from, c.Project) })
}

type importOutpostCmd struct {
	importFlags
	Tenants    []string `name:"tenant" placeholder:"ID" help:"Only these tenants of Outpost. Default: all."`
	IntoTenant string   `placeholder:"NAME" help:"Tenant of edgerelay to import into. Only for admin keys. Default: EDGERELAY_TENANT."`
}

// Run imports from Outpost.
func (c *importOutpostCmd) Run(ctx context.Context, s *cli.Session) error {
	if err := checkFrom(c.From, "http://localhost:3333/api/v1"); err != nil {
		return err
	}
	from, err := c.source("OUTPOST")
	if err != nil {
		return err
	}
	return c.run(ctx, s, from.Progress, func() (*Account, error) { return ReadOutpost(ctx, from, c.Tenants) })
}

// run reads the account, creates what is missing, and prints the report. progress describes how far read is.
func (i *importFlags) run(ctx context.Context, s *cli.Session, progress func() string, read func() (*Account, error)) error {
	signature, err := cli.ReadSignature(i.Signature)
	if err != nil {
		return err
	}
	settings := Settings{Retry: i.Retry, Schemas: i.Schemas, Signature: signature, Ignore: i.Ignore, DataOnly: i.sendsDataOnly()}
	for _, p := range i.Plugins {
		use, err := cli.ParsePluginUse(p)
		if err != nil {
			return err
		}
		settings.Plugins = append(settings.Plugins, use)
	}
	if settings.DataOnly {
		settings.Plugins = append(settings.Plugins, client.PluginUse{Name: dataOnly})
	}
	existing, err := ReadExisting(ctx, s.Client) // first, because reading the account may take long
	if err != nil {
		return err
	}
	end := cli.NewProgress(s.Err, 0).Follow(progress)
	account, err := read()
	end()
	if err != nil {
		return err
	}
	report := NewReport(account, existing, settings)
	if report.DryRun = i.DryRun; !i.DryRun {
		err = i.apply(ctx, s, report)
	}
	if s.JSON {
		err = errors.Join(err, json.NewEncoder(s.Out).Encode(report))
	} else {
		err = errors.Join(err, printImport(s, report))
	}
	if err != nil {
		return err
	}
	if types, webhooks := report.Count(Failed); types+webhooks > 0 {
		return fmt.Errorf("%d event types and webhooks were refused: see the reasons in the report", types+webhooks)
	}
	return nil
}

// sendsDataOnly reports whether receivers get the body that they know. A plugin of the user may shape the body itself.
func (i *importFlags) sendsDataOnly() bool {
	if i.DataOnly != nil {
		return *i.DataOnly
	}
	return len(i.Plugins) == 0
}

// dataOnly is the plugin of --data-only.
const dataOnly = "data-only"

// pushDataOnly uploads the plugin, unless there is one with its name.
func pushDataOnly(ctx context.Context, s *cli.Session) error {
	_, err := s.GetPlugin(ctx, dataOnly)
	if cli.HasStatus(err, http.StatusNotFound) {
		_, err = s.PushPlugin(ctx, dataOnly, []byte("export default (event) => event.data\n"), client.PushOptions{MediaType: "text/javascript"})
	}
	return err
}

// apply creates what the report calls new.
func (i *importFlags) apply(ctx context.Context, s *cli.Session, r *Report) error {
	types, webhooks := r.Count(New)
	if i.sendsDataOnly() && webhooks > 0 {
		if err := pushDataOnly(ctx, s); err != nil {
			return err
		}
	}
	bar, done := cli.NewProgress(s.Err, int64(types+webhooks)), 0
	defer bar.End()
	err := r.Apply(ctx, s.Client, func() {
		done++
		bar.Update(int64(done), func() string { return fmt.Sprintf("%d of %d created", done, types+webhooks) })
	})
	if err != nil {
		return fmt.Errorf("%w. Run the command again to import the rest", err)
	}
	return nil
}

// printImport prints what is new or was left out. What existed before is only counted, unless it is still switched off.
func printImport(s *cli.Session, r *Report) error {
	b := bufio.NewWriter(s.Out)
	var types, webhooks [][]string
	var notes, switchOn importNotes
	off := 0
	for _, e := range r.Types {
		if e.Result != Exists {
			types = append(types, []string{string(e.Result), e.Name, cli.OrDash(e.Reason)})
			notes.add(e.Name, e.Notes)
		}
	}
	for _, w := range r.Webhooks {
		if w.Result == Exists && !w.SwitchedOff {
			continue
		}
		id, reason := cmp.Or(w.ID, w.SourceID), w.Reason
		subject := id + "  " + w.Name + "  " + w.Customer
		notes.add(subject, w.Notes)
		if w.SwitchedOff && w.Result != Failed {
			off, reason = off+1, "switched off"
			if w.SwitchOn != "" {
				switchOn.add(subject, []Note{{ToDo: w.SwitchOn}})
			}
		}
		webhooks = append(webhooks, []string{string(w.Result), id, cli.OrDash(w.Customer), cli.OrDash(w.Name), cli.OrDash(strings.Join(w.Events, ",")), cli.StripControl(w.URL), cli.OrDash(reason)})
	}
	notes.add("all new webhooks", r.Notes)
	printRows(b, types, "RESULT", "EVENT TYPE", "REASON")
	printRows(b, webhooks, "RESULT", "ID", "CUSTOMER", "NAME", "EVENTS", "URL", "REASON")
	notes.print(s, b, "Left out: ")
	switchOn.print(s, b, "When all notes about a webhook are done, run:")
	for _, result := range []Result{New, Created, Exists, LeftOut, Failed} {
		if types, webhooks := r.Count(result); types+webhooks > 0 {
			fmt.Fprintf(b, "%s: %d %s, %d %s\n", strings.ReplaceAll(string(result), "_", " "), types, cli.Plural(types, "event type", "event types"), webhooks, cli.Plural(webhooks, "webhook", "webhooks"))
		}
	}
	if off > 0 {
		fmt.Fprintf(b, "switched off until the notes are done: %d %s\n", off, cli.Plural(off, "webhook", "webhooks"))
	}
	if r.DryRun {
		fmt.Fprintln(b, "This was a dry run. Nothing was created.")
	}
	return b.Flush()
}

// printRows prints a table and a blank line, unless there are no rows. b reports errors when it is flushed.
func printRows(b *bufio.Writer, rows [][]string, columns ...string) {
	if len(rows) == 0 {
		return
	}
	t := cli.NewTable(b, columns...)
	for _, row := range rows {
		t.Row(row...)
	}
	t.Flush()
	fmt.Fprintln(b)
}

// importNotes has each note once, with the event types and webhooks that it is about.
type importNotes struct {
	order []Note
	about map[Note][]string
}

func (n *importNotes) add(subject string, list []Note) {
	for _, note := range list {
		if n.about == nil {
			n.about = map[Note][]string{}
		}
		if n.about[note] == nil {
			n.order = append(n.order, note)
		}
		n.about[note] = append(n.about[note], subject)
	}
}

func (n *importNotes) print(s *cli.Session, b *bufio.Writer, heading string) {
	for _, note := range n.order {
		title := heading + cli.StripControl(note.LeftOut)
		if note.SwitchesOff {
			title += " (switched off)"
		}
		fmt.Fprintf(b, "%s\n  %s\n", title, cli.StripControl(s.CompleteCommands(note.ToDo)))
		for _, subject := range n.about[note] {
			fmt.Fprintf(b, "  - %s\n", cli.StripControl(subject))
		}
		fmt.Fprintln(b)
	}
}
