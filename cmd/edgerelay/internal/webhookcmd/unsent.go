package webhookcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/sdk/client"
)

type webhookUnsentCmd struct {
	ID      string `arg:"" name:"webhook" help:"Name or id of the webhook."`
	Resend  bool   `xor:"action" help:"Send them, and the events that failed in the filter or a plugin."`
	Dismiss bool   `xor:"action" help:"Stop counting them."`
	cli.Consent
}

// Run counts, sends or dismisses a webhook's unsent events.
func (c *webhookUnsentCmd) Run(ctx context.Context, s *cli.Session) error {
	id, err := s.WebhookID(ctx, c.ID)
	if err != nil {
		return err
	}

	switch {
	case c.Resend:
		r, err := cli.Confirmed(ctx, s, &c.Consent, func(ctx context.Context) (*client.Replayed, error) {
			return s.ResendUnsentEvents(ctx, id)
		})
		if err != nil {
			return err
		}

		if r.Replayed == 0 && r.JobID == "" {
			warnIfUnsent(ctx, s, id)
		}
		return new(bulkFlags).printResult(ctx, s, "resent", r)
	case c.Dismiss:
		d, err := s.DismissUnsentEvents(ctx, id)
		if err != nil {
			return err
		}
		return s.Print(d.Answer, func(w io.Writer) { fmt.Fprintln(w, "dismissed", d.Dismissed) })
	}

	u, err := s.GetUnsentEvents(ctx, id)
	if err != nil {
		return err
	}
	return s.Print(u.Answer, func(w io.Writer) { fmt.Fprintln(w, describeUnsent(s, u)) })
}

// warnIfUnsent says which events remain after a resend that has sent nothing.
func warnIfUnsent(ctx context.Context, s *cli.Session, webhookID string) {
	if u, err := s.GetUnsentEvents(ctx, webhookID); err == nil && u.Count > 0 {
		s.Warn(describeUnsent(s, u))
	}
}

func describeUnsent(s *cli.Session, u *client.UnsentEvents) string {
	if u.Count == 0 || u.Since.IsZero() {
		return cmp.Or(u.Message, "no such events")
	}

	since := u.Since.Format(time.RFC3339Nano)
	until := u.Since.Add(time.Millisecond).Format(time.RFC3339Nano)
	return u.Message + " For the reason, run edgerelay events get ID. " +
		"To list the events from when this began, run " +
		s.Command("events", "list", "--since", since, "--until", until)
}
