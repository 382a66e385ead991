package webhookcmd

import (
	"cmp"
	"context"
	"iter"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/sdk/client"
)

type webhookListCmd struct {
	Text     string     `placeholder:"TEXT" help:"Only webhooks with this text in the name, URL, description, customer or event types."`
	Customer string     `placeholder:"ID" help:"Only webhooks of this customer."`
	Status   statusName `enum:"active,delayed,failing,paused,off,problem,,switched_off,plugin_stopped,login_needed,all_paused,on_hold,waiting,plugin_failing,key_blocked,filter_failing,retrying,at_its_limit,slow_receiver,slow_plugins,disabled,breaker_open" default:"" placeholder:"STATUS" help:"Only webhooks that are active, delayed, failing, paused or off. problem: all that need attention."`
	State    statusName `placeholder:"STATE" help:"Only webhooks with exactly this state.name in JSON, such as active or retry_after."`
	Deleted  bool       `help:"List deleted webhooks instead. Their logs can be read until their events expire."`
	Limit    int        `default:"0" placeholder:"N" help:"Maximum number of rows. Default: all."`
}

// statusName is a status or state of a webhook, in lower case and with underscores.
type statusName string

// UnmarshalText also accepts capital letters and spaces, as in "On hold".
func (n *statusName) UnmarshalText(text []byte) error {
	*n = statusName(strings.NewReplacer(" ", "_", "-", "_").Replace(strings.ToLower(string(text))))
	return nil
}

// stateOfLabel has the states whose label is not their name.
var stateOfLabel = map[statusName]string{
	"off": "switched_off", "waiting": "retry_after", "delayed": "no_leader", "at_its_limit": "limited",
}

func (n statusName) state() string { return cmp.Or(stateOfLabel[n], string(n)) }

func (n statusName) coversSeveralStates() bool {
	return n == "delayed" || n == "failing" || n == "paused"
}

// Run lists the webhooks.
func (c *webhookListCmd) Run(ctx context.Context, s *cli.Session) error {
	if c.Deleted {
		return c.listDeleted(ctx, s)
	}

	f, err := c.filter()
	if err != nil {
		return err
	}

	webhooks := s.FindWebhooks(ctx, f)
	if c.Status.coversSeveralStates() {
		webhooks = withStatus(webhooks, string(c.Status))
	}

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

// filter returns the flags in the terms of the API, which knows most values of --status only as a state.
func (c *webhookListCmd) filter() (client.WebhookFilter, error) {
	f := client.WebhookFilter{Text: c.Text, State: c.State.state(), Customer: c.Customer}

	if c.Status.coversSeveralStates() {
		return f, nil
	}

	switch c.Status {
	case "", "problem", "active", "disabled", "breaker_open":
		f.Status = string(c.Status)
	default:
		if c.State != "" {
			return f, userinput.Mistake("use either --status " + string(c.Status) + ", or --state")
		}
		f.State = c.Status.state()
	}
	return f, nil
}

// withStatus keeps the webhooks that have a status in the table or, as scripts expect, in their JSON. The node is not
// asked to select them, because older nodes know only the latter.
func withStatus(all iter.Seq2[*client.Webhook, error], status string) iter.Seq2[*client.Webhook, error] {
	return func(yield func(*client.Webhook, error) bool) {
		for w, err := range all {
			if err == nil && w.Status != status && cli.StateSummary(w.State) != status {
				continue
			}
			if !yield(w, err) {
				return
			}
		}
	}
}
