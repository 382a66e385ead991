package tenantcmd

import (
	"context"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/sdk/client"
)

// Audit lists the audit log.
type Audit struct {
	Limit  int            `default:"50" placeholder:"N" help:"Maximum number of rows (50); 0 for all."`
	Remote cli.Connection `embed:""`
}

// Help explains the order and scope of the list.
func (Audit) Help() string {
	return "Lists the newest change first, of all tenants or of the one that --tenant names. It needs an admin key."
}

// Run lists the entries.
func (au *Audit) Run(ctx context.Context, s *cli.Session) error {
	return cli.PrintList(s, s.ListAudit(ctx), au.Limit, func(a *client.AuditEntry) client.Answer { return a.Answer },
		[]string{"AT", "ACTION", "TARGET", "NAME", "TENANT", "BY", "CHANGES"}, func(a *client.AuditEntry) []string {
			return []string{cli.LocalTime(a.At), a.Action, cli.OrDash(a.Target), cli.OrDash(a.TargetName), cli.OrDash(a.Store), a.Actor, cli.StripControl(changes(a.Changes))}
		})
}

// changes returns the changed fields in one line.
func changes(all []client.Change) string {
	texts := make([]string, len(all))
	for i, c := range all {
		texts[i] = c.Field
		switch {
		case c.Old != nil && c.New != nil:
			texts[i] += ": " + *c.Old + " → " + *c.New
		case c.New != nil:
			texts[i] += ": " + *c.New
		case c.Old != nil:
			texts[i] += ": was " + *c.Old
		}
	}
	return strings.Join(texts, "; ")
}
