package eventcmd

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/sdk/client"
)

// Types has the commands on event types.
type Types struct {
	Remote cli.Connection `embed:""`

	List   typeListCmd   `cmd:"" help:"List event types."`
	Get    typeGetCmd    `cmd:"" help:"Show an event type with its sample and schema."`
	Put    typePutCmd    `cmd:"" help:"Create an event type, or change one, which may be built in."`
	Delete typeDeleteCmd `cmd:"" help:"Delete a custom event type, or your changes to a built-in one."`
}

var yes = map[bool]string{true: "yes"}

type typeListCmd struct{}

// Run lists the types.
func (typeListCmd) Run(ctx context.Context, s *cli.Session) error {
	return cli.PrintList(s, s.ListEventTypes(ctx), 0, func(t *client.EventType) client.Answer { return t.Answer },
		[]string{"NAME", "DESCRIPTION", "CUSTOM", "HIDDEN", "REFERENCES"}, func(t *client.EventType) []string {
			references := strings.Join(t.References, ",")
			return []string{t.Name, cli.StripControl(t.Description), yes[t.Custom], yes[t.Hidden], references}
		})
}

type typeGetCmd struct {
	Name string `arg:"" name:"event-type" help:"Event type, such as order.created."`
}

// Run shows the type.
func (c *typeGetCmd) Run(ctx context.Context, s *cli.Session) error {
	eventType, err := s.GetEventType(ctx, c.Name)
	return showType(s, eventType, err)
}

// showType prints an event type. If the request for it failed, it returns the error.
func showType(s *cli.Session, t *client.EventType, err error) error {
	if err != nil {
		return err
	}
	return s.Print(t.Answer, func(w io.Writer) {
		cli.PrintPairs(w, "name", t.Name, "description", t.Description, "references", strings.Join(t.References, ","))
		if t.Hidden {
			fmt.Fprintln(w, "hidden from customers")
		}
		if len(t.Sample) > 0 {
			fmt.Fprintf(w, "sample  %s\n", t.Sample)
		}
		if len(t.Schema) > 0 && string(t.Schema) != "null" {
			fmt.Fprintf(w, "schema  %s\n", t.Schema)
		}
	})
}

type typePutCmd struct {
	Name        string   `arg:"" name:"event-type" help:"Event type, such as invoice.sent."`
	Description string   `placeholder:"TEXT" help:"Description."`
	Sample      string   `placeholder:"JSON|@FILE|-" help:"Sample data (a JSON object) for test events. null removes it."`
	Schema      string   `placeholder:"JSON|@FILE|-" help:"JSON Schema to validate published data with. null removes it."`
	References  []string `sep:"none" placeholder:"A,B" help:"Up to eight fields to find and erase events by; '' for none."`
	Hidden      *bool    `negatable:"" help:"Whether customers are kept from seeing the type and getting its events. Without the flag, this doesn't change."`
	cli.Consent

	DryRun bool `help:"Change nothing, and show how many of the newest 1,000 events the schema would refuse, and why."`
	Strict bool `help:"Change nothing and exit with code 1 if the schema would refuse one of these events."`
}

// Run creates or updates the type.
func (c *typePutCmd) Run(ctx context.Context, s *cli.Session) error {
	sample, err := cli.ReadOptionalJSON(c.Sample)
	if err != nil {
		return err
	}
	schema, err := cli.ReadOptionalJSON(c.Schema)
	if err != nil {
		return err
	}

	fields := client.EventTypeFields{Description: c.Description, Sample: sample, Schema: schema, Hidden: c.Hidden}
	if len(c.References) > 0 {
		fields.References = []string{}
	}
	for field := range strings.FieldsFuncSeq(strings.Join(c.References, ","), func(r rune) bool { return r == ',' }) {
		fields.References = append(fields.References, strings.TrimSpace(field))
	}

	if c.DryRun || c.Strict {
		if err := c.preview(ctx, s, fields); err != nil || c.DryRun {
			return err
		}
	}

	eventType, err := c.put(ctx, s, fields)
	return showType(s, eventType, err)
}

type typeDeleteCmd struct {
	Name string `arg:"" name:"event-type" help:"Event type."`
}

// Run deletes the type.
func (c *typeDeleteCmd) Run(ctx context.Context, s *cli.Session) error {
	if err := s.DeleteEventType(ctx, c.Name); err != nil {
		return err
	}
	return s.PrintDone("deleted", c.Name)
}
