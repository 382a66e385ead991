package tenantcmd

import (
	"context"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/sdk/client"
)

// Audit lists the audit log.
type Audit struct {
	Actor  string         `placeholder:"NAME|ID" help:"Only entries of a person, key or customer: a part of the name, or the id."`
	Since  cli.Time       `placeholder:"TIME" help:"Start: 2025-01-16T10:30:00Z, a date, Unix seconds, or an age such as 90m or 7d."`
	Until  cli.End        `placeholder:"TIME" help:"End, in the same forms."`
	Limit  int            `default:"50" placeholder:"N" help:"Maximum number of rows (50); 0 for all."`
	Remote cli.Connection `embed:""`
}

// Help explains the order and scope of the list.
func (Audit) Help() string {
	return "Lists the newest change first, of all tenants or of the one that --tenant names. It needs an admin key."
}

// Run lists the entries.
func (au *Audit) Run(ctx context.Context, s *cli.Session) error {
	entries := s.FindAudit(ctx, client.AuditFilter{Actor: au.Actor, Since: au.Since.Time, Until: au.Until.Time})

	answer := func(a *client.AuditEntry) client.Answer { return a.Answer }
	columns := []string{"AT", "ACTION", "TARGET", "NAME", "TENANT", "BY", "BY NAME", "CHANGES"}
	return cli.PrintList(s, entries, au.Limit, answer, columns, func(a *client.AuditEntry) []string {
		return []string{
			cli.LocalTime(a.At), a.Action, cli.OrDash(a.Target), cli.OrDash(a.TargetName), cli.OrDash(a.Tenant),
			cli.StripControl(a.Actor), cli.OrDash(a.ActorName), cli.StripControl(Changes(a.Changes)),
		}
	})
}

// Changes returns the changed fields in one line.
func Changes(all []client.Change) string {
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
