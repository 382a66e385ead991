package tenantcmd

import (
	"context"
	"strconv"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/sdk/client"
)

// Customers has the commands on a tenant's customers.
type Customers struct {
	Remote cli.Connection `embed:""`

	List customerListCmd `cmd:"" help:"List the customers that have webhooks or valid portal links."`
}

type customerListCmd struct {
	Text     string `placeholder:"TEXT" help:"Only customers whose id contains this text, ignoring case."`
	Problems bool   `help:"Only customers with a webhook that needs attention."`
}

// Run lists the customers.
func (c *customerListCmd) Run(ctx context.Context, s *cli.Session) error {
	f := client.CustomerFilter{Text: c.Text}
	if c.Problems {
		f.Status = "problem"
	}
	return cli.PrintList(s, s.ListCustomers(ctx, f), 0, func(c *client.Customer) client.Answer { return c.Answer },
		[]string{"CUSTOMER", "WEBHOOKS", "NEED ATTENTION", "PORTAL LINKS"}, func(c *client.Customer) []string {
			return []string{c.ID, strconv.Itoa(c.Webhooks), strconv.Itoa(c.Problems), strconv.Itoa(c.PortalLinks)}
		})
}
