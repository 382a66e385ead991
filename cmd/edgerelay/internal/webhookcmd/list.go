package webhookcmd

import (
	"context"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/sdk/client"
)

type webhookListCmd struct {
	Text     string `placeholder:"TEXT" help:"Only webhooks with this text in the name, URL, description, customer or event types."`
	Customer string `placeholder:"ID" help:"Only webhooks of this customer."`
	Status   string `enum:"active,delayed,failing,paused,off,problem," default:"" placeholder:"STATUS" help:"Only webhooks that are active, delayed, failing, paused or off. problem: all that need attention."`
	State    string `placeholder:"STATE" help:"Only webhooks with exactly this state.name in JSON, such as active or retry_after."`
	Deleted  bool   `help:"List deleted webhooks instead. Their logs can be read until their events expire."`
	Limit    int    `default:"0" placeholder:"N" help:"Maximum number of rows. Default: all."`
}

// Run lists the webhooks.
func (c *webhookListCmd) Run(ctx context.Context, s *cli.Session) error {
	if c.Deleted {
		return c.listDeleted(ctx, s)
	}

	f := client.WebhookFilter{Text: c.Text, State: c.State, Customer: c.Customer}
	if c.Status == "problem" {
		f.Status = c.Status
	} else {
		f.Summary = c.Status
	}
	webhooks := s.FindWebhooks(ctx, f)

	answer := func(w *client.Webhook) client.Answer { return w.Answer }
	columns := []string{"ID", "NAME", "STATUS", "EVENTS", "URL", "CUSTOMER", "REASON"}
	return cli.PrintList(s, webhooks, c.Limit, answer, columns, func(w *client.Webhook) []string {
		state, reason := cli.StateOf(w)
		return []string{
			w.ID, cli.StripControl(w.Name), state, strings.Join(w.Events, ","), cli.StripControl(w.URL),
			cli.OrDash(w.Customer), cli.OrDash(reason),
		}
	})
}

func (c *webhookListCmd) listDeleted(ctx context.Context, s *cli.Session) error {
	if c.Customer != "" || c.Status != "" || c.State != "" {
		return userinput.Mistake("--deleted can't be combined with --customer, --status or --state; use --text")
	}

	answer := func(d *client.DeletedWebhook) client.Answer { return d.Answer }
	columns := []string{"ID", "NAME", "DELETED", "URL", "CUSTOMER"}
	cells := func(d *client.DeletedWebhook) []string {
		return []string{d.ID, d.Name, cli.LocalTime(d.DeletedAt), d.URL, cli.OrDash(d.Customer)}
	}
	return cli.PrintList(s, s.ListDeletedWebhooks(ctx, c.Text), c.Limit, answer, columns, cells)
}
