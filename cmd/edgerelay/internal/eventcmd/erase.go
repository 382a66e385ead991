package eventcmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/sdk/client"
)

type eventEraseCmd struct {
	IDs         []string     `arg:"" optional:"" name:"id" help:"Ids of the events."`
	OrderingKey cli.NonEmpty `placeholder:"KEY" help:"Erase only events with this ordering key. Default: all events with the ids."`
	Ref         cli.NonEmpty `placeholder:"VALUE" help:"Erase all events with this reference, such as an e-mail address."`
	Field       cli.NonEmpty `placeholder:"NAME" help:"With --ref: look only at this reference, such as customer_id."`
	Anywhere    bool         `help:"With --ref: look at all fields, not only at references. An e-mail address needs no flag for that."`
	DryRun      bool         `help:"With --ref: only count the events."`
	cli.Consent
}

// Help explains the confirmation.
func (eventEraseCmd) Help() string {
	return "With --ref, the command first shows the events by type, the deliveries that it would cancel, and how " +
		"many other events have the value in a field that it doesn't look at. Then it asks."
}

// eraseResult is the output of an erasure by reference, or of its count.
type eraseResult struct {
	*client.Erasure
	// Elsewhere is the number of events that stay, although they have the value in some field.
	Elsewhere int `json:"elsewhere"`
}

// Run erases the events' data.
func (c *eventEraseCmd) Run(ctx context.Context, s *cli.Session) error {
	switch {
	case c.Ref != "" && (len(c.IDs) > 0 || c.OrderingKey != ""):
		return userinput.Mistake("use either --ref, or ids and --ordering-key")
	case c.Anywhere && c.Field != "":
		return userinput.Mistake("use either --field or --anywhere")
	case c.Ref != "":
		return c.eraseByReference(ctx, s)
	case len(c.IDs) == 0:
		return userinput.Mistake("give the ids of the events, or --ref")
	case c.DryRun || c.Field != "" || c.Anywhere:
		return userinput.Mistake("--anywhere, --dry-run and --field need --ref")
	case slices.Contains(c.IDs, ""):
		return userinput.Mistake("an id must not be empty")
	}

	if err := c.ConfirmLosses(ctx, s, c.losses(ctx, s)); err != nil {
		return err
	}
	return s.PrintEach(c.IDs, "erased", func(id string) error { return s.EraseEvent(ctx, id, string(c.OrderingKey)) })
}

// losses returns the deliveries that end with the events that are named by id.
func (c *eventEraseCmd) losses(ctx context.Context, s *cli.Session) (losses []string) {
	for _, id := range c.IDs {
		e, err := s.GetEvent(ctx, id, string(c.OrderingKey))
		if err != nil {
			continue // the events of a deleted tenant can be erased, but not read
		}

		byStatus := map[string]int{}
		for _, d := range e.Deliveries {
			byStatus[d.Status]++
		}
		if waiting := byStatus["pending"] + byStatus["retrying"]; waiting+byStatus["dead"] > 0 {
			losses = append(losses, "erasing the event "+id+" "+cli.LostDeliveries(waiting, byStatus["dead"]))
		}
	}
	return losses
}

// eraseByReference counts the events, and erases them with the user's consent.
func (c *eventEraseCmd) eraseByReference(ctx context.Context, s *cli.Session) error {
	// A node does this too, but the command must know whether it looks at all fields.
	c.Anywhere = c.Anywhere || c.Field == "" && c.isAddress()
	if c.Yes && c.Anywhere && !c.DryRun {
		return c.erase(ctx, s, 0) // a count would show nothing that the result doesn't
	}

	count, err := c.count(ctx, s)
	if err != nil {
		return err
	}
	c.warn(s, count)

	if c.Yes && !c.DryRun {
		return c.erase(ctx, s, count.Elsewhere)
	}
	if err := c.print(s, count); err != nil || c.DryRun {
		return err
	}
	if count.Events == 0 {
		fmt.Fprintln(s.Err, "If an earlier erasure was interrupted, run the command with --yes to finish it.")
		return nil
	}

	loss := "this erases the events' data, and cancels their waiting and failed deliveries. It can't be undone"
	if err := c.ConfirmLosses(ctx, s, []string{loss}); err != nil {
		return err
	}
	return c.erase(ctx, s, count.Elsewhere)
}

func (c *eventEraseCmd) isAddress() bool { return strings.Contains(string(c.Ref), "@") }

// count counts the events that the command would erase, and those that have the value elsewhere.
func (c *eventEraseCmd) count(ctx context.Context, s *cli.Session) (eraseResult, error) {
	selected, err := c.send(ctx, s, client.EraseOptions{Field: string(c.Field), Anywhere: c.Anywhere, DryRun: true})
	if err != nil || c.Anywhere {
		return eraseResult{Erasure: selected}, err
	}

	all, err := c.send(ctx, s, client.EraseOptions{Anywhere: true, DryRun: true})
	if err != nil {
		return eraseResult{}, err
	}
	return eraseResult{Erasure: selected, Elsewhere: max(0, all.Events-selected.Events)}, nil
}

func (c *eventEraseCmd) erase(ctx context.Context, s *cli.Session, elsewhere int) error {
	erasure, err := c.send(ctx, s, client.EraseOptions{Field: string(c.Field), Anywhere: c.Anywhere})
	if err == nil {
		return c.print(s, eraseResult{Erasure: erasure, Elsewhere: elsewhere})
	}

	if e, ok := errors.AsType[*client.Error](err); ok && e.Temporary() {
		fmt.Fprintln(s.Err, "The erasure is not complete. To finish it, run the command again with --yes.")
	}
	return err
}

// send counts or erases the events, and shows the progress.
func (c *eventEraseCmd) send(ctx context.Context, s *cli.Session, opt client.EraseOptions) (*client.Erasure, error) {
	progress := cli.NewProgress(s.Err, 0)
	defer progress.End()

	opt.Progress = func(events int) {
		progress.Draw(func() string { return fmt.Sprintf("still working, events so far: %d", events) })
	}
	erasure, err := s.EraseEvents(ctx, string(c.Ref), opt)
	if err == nil && erasure.Events == 0 && listOfValues.MatchString(string(c.Ref)) {
		return nil, userinput.Mistake("--ref looks like a list, and no event has it as one value; " +
			"run the command once for each value")
	}
	return erasure, err
}

// listOfValues matches two addresses, two lines, and ids with a comma between them. "Smith, Ann" is one value.
var listOfValues = regexp.MustCompile(`@.*[ ,;].*@|\S\s*\n\s*\S|^(\S*\d\S*, ?)+\S*\d\S*$`)

// warn prints the events that an erasure leaves out, and the deliveries that it cancels.
func (c *eventEraseCmd) warn(s *cli.Session, e eraseResult) {
	if e.Elsewhere > 0 {
		s.Warn(fmt.Sprintf("%d other %s the value in another field, and will not be erased. To include them, use "+
			"--anywhere%s", e.Elsewhere, cli.Plural(e.Elsewhere, "event has", "events have"),
			cli.Unless(c.Field == "", " instead of --field")))
	}
	if len(e.TypesWithoutReferences) > 0 {
		s.Warn(fmt.Sprintf("these event types were not searched, because they have no references: %s. "+
			"To include them, use --anywhere, or run %s",
			strings.Join(e.TypesWithoutReferences, ", "),
			s.Command("event-types", "put", "TYPE", "--references", "FIELD")))
	}
	if len(e.OtherFields) > 0 {
		s.Warn("--field leaves out the events that have the value in other references: " + joinCounts(e.OtherFields))
	}

	for _, d := range e.Deliveries {
		s.Warn(fmt.Sprintf("the erasure %s of %s to the webhook %s (%s)",
			cli.LostDeliveries(d.Waiting, d.Failed), d.Event, d.WebhookName, d.WebhookID))
	}
}

func (c *eventEraseCmd) print(s *cli.Session, e eraseResult) error {
	c.warn(s, e)
	s.Warn(s.WarningTexts(e.Warnings...)...)

	total, err := json.Marshal(e)
	if err != nil {
		return err
	}

	verb := "erased"
	if e.DryRun {
		verb = "found"
	}
	return s.Print(client.Answer{Raw: total}, func(w io.Writer) {
		fmt.Fprintf(w, "%s %d %s with this reference\n", verb, e.Events, cli.Plural(e.Events, "event", "events"))
		cli.PrintPairs(w, "by type", joinCounts(e.ByEvent), "by field", joinCounts(e.ByField))
		c.printAdvice(s, w, e.Erasure)
	})
}

func (c *eventEraseCmd) printAdvice(s *cli.Session, w io.Writer, e *client.Erasure) {
	isAddress := c.isAddress()
	if !isAddress && e.Events == 0 {
		fmt.Fprintln(w, "Unlike a search, an erasure needs the exact spelling, with its # and capital letters.")
	}

	switch {
	case !e.DryRun || e.Events == 0:
		fmt.Fprintf(w, "To find other events that contain the value, run %s.\n",
			s.Command("events", "list", "--text", "VALUE"))
	case !isAddress && c.Anywhere:
		fmt.Fprintln(w, "Check the types, because --anywhere also finds an amount or another id with the same value.")
	case !isAddress && len(e.ByField) > 1:
		fmt.Fprintln(w, "If the value means different people in these fields, select one with --field NAME.")
	}
}
