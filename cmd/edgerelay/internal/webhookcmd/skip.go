package webhookcmd

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/sdk/client"
)

type webhookSkipCmd struct {
	ID      string `arg:"" name:"webhook" help:"Name or id of the webhook."`
	EventID string `arg:"" optional:"" name:"event-id" help:"Id of one event, instead of a time range."`
	jobFlags
}

// Help says what a skip selects.
func (webhookSkipCmd) Help() string {
	return "The time range is when the events were published. The command shows how many it will skip, and asks " +
		"first. It also skips failed deliveries that would be resent automatically. Skipped events raise no alarm, " +
		"and webhooks resend --missing sends them after all."
}

// Run skips waiting deliveries.
func (c *webhookSkipCmd) Run(ctx context.Context, s *cli.Session) error {
	if count(c.EventID != "", c.hasTime() || c.Event != "") != 1 {
		return userinput.Mistake("choose what to skip: either the id of an event, or --since, --until and --event")
	}
	if c.Key != "" && c.EventID == "" {
		return userinput.Mistake("--ordering-key needs the id of an event")
	}
	id, err := s.WebhookID(ctx, c.ID)
	if err != nil {
		return err
	}

	request := client.SkipRequest{
		EventID: c.EventID, OrderingKey: c.Key, Since: c.Since.Time, Until: c.Until.Time, Event: c.Event,
		PerSecond: int(c.PerSecond), DryRun: c.DryRun,
	}
	if c.EventID == "" && !c.DryRun {
		if now := time.Now(); c.Until.IsZero() && c.Since.Before(now) && !c.Yes {
			request.Until = now // the answer doesn't cover events that are published while the question is open
		}
		if err := c.confirm(ctx, s, id, request); err != nil {
			return err
		}
	}

	r, err := s.Skip(ctx, id, request)
	if err != nil {
		return err
	}
	if c.follows() && r.Job != nil {
		s.PrintWarnings(r.Warnings)
		return c.follow(ctx, s, r.Job.ID)
	}

	return s.Print(r.Answer, func(w io.Writer) {
		if c.DryRun {
			fmt.Fprintln(w, deliveries(r.Count, r.AtLeast), "would be skipped")
			return
		}
		if c.EventID != "" && r.Skipped == 0 && (r.Job == nil || !r.Job.Running()) {
			fmt.Fprintln(w, "skipped 0: the delivery is not waiting. To see its status, run",
				s.Command("events", "get", c.EventID))
			return
		}

		fmt.Fprintln(w, "skipped", r.Skipped)
		printRest(w, s, r.Job)
	})
}

// confirm counts the deliveries, and needs consent if there are any.
func (c *webhookSkipCmd) confirm(ctx context.Context, s *cli.Session, id string, r client.SkipRequest) error {
	r.DryRun = true
	selected, err := s.Skip(ctx, id, r)
	if err != nil || selected.Count == 0 && !selected.AtLeast {
		return err
	}

	loss := "this skips " + deliveries(selected.Count, selected.AtLeast) +
		cli.Unless(c.Event != "", " of all event types") + ", which the receiver will not get"
	return c.ConfirmLosses(ctx, s, []string{loss})
}
