package webhookcmd

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/input/userinput"
)

type webhookFilterCmd struct {
	ID     string  `arg:"" name:"webhook" help:"Name or id of the webhook."`
	Filter *string `placeholder:"CEL" help:"Filter to test, such as data.total > 100. Default: the webhook's own."`
	cli.TrialFlags
}

// Run tests the filter.
func (c *webhookFilterCmd) Run(ctx context.Context, s *cli.Session) error {
	if c.OrderingKey != "" && c.EventID == "" {
		return userinput.Mistake("--ordering-key needs --event-id")
	}

	e, err := c.Trial()
	if err != nil {
		return err
	}
	id, err := s.WebhookID(ctx, c.ID)
	if err != nil {
		return err
	}
	t, err := s.TestFilter(ctx, id, c.Filter, e)
	if err != nil {
		return err
	}
	if s.TrialIsReal(ctx, c.TrialFlags, t.Event) {
		if err := s.Hide(t, &t.Raw, cli.Sensitive{Values: []string{"/data"}}); err != nil {
			return err
		}
	}

	verdict := "does not match"
	if t.Matches {
		verdict = "matches"
	}
	err = s.Print(t.Answer, func(w io.Writer) { fmt.Fprintf(w, "%s %s: %s\n", t.Event, verdict, t.Data) })
	if err != nil || t.Error == "" {
		return err
	}
	return errors.New("the filter fails on this event, so the event does not match: " + cli.StripControl(t.Error))
}
