package webhookcmd

import (
	"context"
	"fmt"
	"io"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/sdk/client"
)

type webhookDismissCmd struct {
	ID       string   `arg:"" optional:"" name:"webhook" help:"Name or id of the webhook. Required without --all-webhooks."`
	Failures []string `arg:"" optional:"" name:"failure" help:"Ids of failed deliveries (fail_…), as webhooks failures lists them."`
	All      bool     `help:"All failed deliveries."`
	rangeFlags
	failureFlags

	WhileSwitchedOff bool `help:"The events that were skipped while the webhook was off, instead of failed deliveries."`
}

// Help says what the time range means.
func (webhookDismissCmd) Help() string { return "The time range is when the deliveries failed." }

// Run dismisses failed deliveries, or skipped events.
func (c *webhookDismissCmd) Run(ctx context.Context, s *cli.Session) error {
	if count(len(c.Failures) > 0, c.hasTime(), c.All, c.WhileSwitchedOff) != 1 {
		return userinput.Mistake("choose what to dismiss: ids of failed deliveries, --since and --until, --all, " +
			"or --while-switched-off")
	}

	dismiss := c.dismissFailures
	if c.WhileSwitchedOff {
		dismiss = c.dismissSkipped
	}
	d, err := dismiss(ctx, s)
	if err != nil {
		return err
	}

	warnOfIgnoredIDs(s, c.Failures, d.Count)
	return s.Print(d.Answer, func(w io.Writer) {
		if c.DryRun {
			fmt.Fprintln(w, deliveries(d.Count, false), "would be dismissed")
		} else {
			fmt.Fprintln(w, "dismissed", d.Count)
		}
	})
}

func (c *webhookDismissCmd) dismissFailures(ctx context.Context, s *cli.Session) (*client.Dismissed, error) {
	id, request, err := c.selectFailures(ctx, s, c.ID, c.Failures, &c.rangeFlags)
	switch {
	case err != nil:
		return nil, err
	case c.AllWebhooks:
		return s.DismissAllWebhooks(ctx, request)
	}
	return s.Dismiss(ctx, id, request)
}

func (c *webhookDismissCmd) dismissSkipped(ctx context.Context, s *cli.Session) (*client.Dismissed, error) {
	if c.ID == "" || c.Event != "" || c.failureFlags != (failureFlags{}) {
		return nil, userinput.Mistake("--while-switched-off needs one webhook, and takes no further selection")
	}
	id, err := s.WebhookID(ctx, c.ID)
	if err != nil {
		return nil, err
	}

	if c.DryRun {
		u, err := s.GetUnsentEvents(ctx, id)
		if err != nil {
			return nil, err
		}
		return &client.Dismissed{Answer: u.Answer, Count: u.Count}, nil
	}

	d, err := s.DismissUnsentEvents(ctx, id)
	if err != nil {
		return nil, err
	}
	return &client.Dismissed{Answer: d.Answer, Count: d.Dismissed}, nil
}
