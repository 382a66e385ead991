package eventcmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/sdk/client"
)

// Publish publishes one event, or a file of events.
type Publish struct {
	Event       string         `arg:"" optional:"" help:"Event type, such as order.created."`
	Data        string         `short:"d" placeholder:"JSON|@FILE|-" help:"Data of the event: JSON, a file, or - for standard input."`
	Sample      bool           `help:"Publish the sample data of the event type as a real event, to all subscribers. To test one webhook, use edgerelay webhooks test."`
	ID          string         `placeholder:"ID" help:"Event id. An event is accepted only once with the same id and ordering key. Default: a new one."`
	OrderingKey string         `placeholder:"KEY" help:"Events with the same key are delivered in order."`
	Channels    []string       `placeholder:"NAME" help:"Deliver only to webhooks that have one of these channels, or none."`
	Customer    string         `placeholder:"ID" help:"Deliver also to the webhooks of this customer."`
	CreatedAt   cli.Time       `placeholder:"TIME" help:"When the event happened: 2025-01-16T10:30:00Z, a date, Unix seconds, or an age such as 90m. Default: now."`
	File        string         `short:"f" placeholder:"FILE|-" help:"Publish the events of a JSON file, {\"event\":…,\"data\":{…}}: one a line, over several lines, or in an array."`
	Skip        int            `placeholder:"N" help:"Skip the first N events of --file."`
	Remote      cli.Connection `embed:""`
}

// Help returns the text that follows the examples.
func (Publish) Help() string {
	return `Give each event of a file an "id", so that you can publish the file again without duplicates.`
}

var errNothing = userinput.Mistake("nothing to publish: try edgerelay publish order.created --data '{…}', or --file events.ndjson")

// Run publishes the event or the file.
func (p *Publish) Run(ctx context.Context, s *cli.Session) error {
	single := p.Data != "" || p.Sample || p.ID != "" || p.OrderingKey != "" || len(p.Channels) > 0 || p.Customer != "" || !p.CreatedAt.IsZero()
	switch {
	case p.Skip < 0 || p.Skip > 0 && (p.Event != "" || single):
		return userinput.Mistake("--skip is a number of events of --file")
	case p.File != "" && (p.Event != "" || single):
		return userinput.Mistake("--file has complete events: remove the event type and the other flags")
	case p.File != "", p.Event == "" && !single && piped(os.Stdin):
		return p.publishFile(ctx, s)
	case p.Event == "":
		return errNothing
	case !single && fileExists(p.Event):
		return userinput.Mistake("to publish the events of a file, use --file " + p.Event)
	case p.Sample == (p.Data != ""):
		return userinput.Mistake("the event needs data: use either --data '{…}' or --sample")
	}
	return p.publishOne(ctx, s)
}

func fileExists(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.Mode().IsRegular()
}

func (p *Publish) publishOne(ctx context.Context, s *cli.Session) error {
	var data json.RawMessage
	var err error
	if p.Sample {
		t, err := s.GetEventType(ctx, p.Event)
		if cli.HasStatus(err, http.StatusForbidden) {
			return fmt.Errorf("--sample has to read the event type: %w. Use --data, or another key", err)
		}
		if err != nil {
			return err
		}
		if data = t.Sample; len(data) == 0 || string(data) == "null" {
			return errors.New(t.Name + " has no sample: use --data")
		}
	} else if data, err = cli.ReadJSONFlag(p.Data); err != nil {
		return err
	}
	r, err := s.Publish(ctx, client.NewEvent{ID: p.ID, Event: p.Event, Data: data, CreatedAt: p.CreatedAt.Time, OrderingKey: p.OrderingKey, Channels: p.Channels, Customer: p.Customer})
	if err != nil {
		return err
	}
	return s.Print(r.Answer, func(w io.Writer) {
		note := ""
		if r.Matched == 0 && p.Customer == "" {
			note = ". To reach webhooks of a customer, use --customer"
		}
		if r.Duplicate {
			note = ", duplicate of an event that was accepted before"
		}
		matched := matchedText(r.Matched, p.Customer)
		if r.Matched == 0 {
			matched += ": " + s.Command("events", "get", r.ID) + " says why"
		}
		fmt.Fprintf(w, "%s %s  %s%s\n", r.ID, r.Event, matched, note)
	})
}

// matchedText returns how many webhooks get an event of a customer, or of none, as text.
func matchedText(n int, customer string) string {
	if n == 0 && customer != "" {
		return "matched 0 webhooks for customer " + customer
	}
	return fmt.Sprintf("matched %d %s", n, cli.Plural(n, "webhook", "webhooks"))
}
