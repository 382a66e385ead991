package webhookcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
)

type webhookUnsentCmd struct {
	ID      string `arg:"" name:"webhook" help:"Name or id of the webhook."`
	Resend  bool   `xor:"action" help:"Send them, except those on which the filter still fails."`
	Dismiss bool   `xor:"action" help:"Stop counting them."`
}

// Run counts, sends or dismisses a webhook's unsent events.
func (c *webhookUnsentCmd) Run(ctx context.Context, s *cli.Session) error {
	id, err := s.WebhookID(ctx, c.ID)
	if err != nil {
		return err
	}

	switch {
	case c.Resend:
		r, err := s.ResendUnsentEvents(ctx, id)
		if err != nil {
			return err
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
	return s.Print(u.Answer, func(w io.Writer) { fmt.Fprintln(w, cmp.Or(u.Message, "no unsent events")) })
}
