package tenantcmd

import (
	"context"
	"io"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/sdk/client"
)

// Portal manages links to the customer portal.
type Portal struct {
	Remote cli.Connection `embed:""`

	Create portalCreateCmd `cmd:"" help:"Create a link with which a customer manages its own webhooks."`
	List   portalListCmd   `cmd:"" help:"List the links that are valid."`
	Revoke portalRevokeCmd `cmd:"" help:"Revoke links. They stop working at once."`
}

type portalCreateCmd struct {
	Customer  string             `arg:"" help:"Your id of the customer, as in its webhooks."`
	ExpiresIn userinput.Duration `placeholder:"DURATION" help:"How long the link is valid, such as 1h or 7d, up to 30d (1d)."`
}

// Run creates the link.
func (c *portalCreateCmd) Run(ctx context.Context, s *cli.Session) error {
	l := client.NewPortalLink{Customer: c.Customer}
	if c.ExpiresIn > 0 {
		l.ExpiresAt = time.Now().Add(time.Duration(c.ExpiresIn)).UTC().Truncate(time.Second)
	}
	made, err := s.CreatePortalLink(ctx, l)
	if err != nil {
		return err
	}
	return s.Print(made.Answer, func(w io.Writer) {
		cli.PrintPairs(w, "id", made.ID, "customer", made.Customer, "expires", cli.LocalTime(made.ExpiresAt),
			"url", made.URL+"   (whoever has it can change the customer's webhooks; it is not shown again)")
	})
}

type portalListCmd struct {
	Customer string `placeholder:"ID" help:"Only links of this customer."`
}

// Run lists the links.
func (c *portalListCmd) Run(ctx context.Context, s *cli.Session) error {
	return cli.PrintList(s, s.ListPortalLinks(ctx, c.Customer), 0, func(l *client.PortalLink) client.Answer { return l.Answer },
		[]string{"ID", "CUSTOMER", "CREATED", "LAST USED", "EXPIRES"}, func(l *client.PortalLink) []string {
			return []string{l.ID, l.Customer, cli.LocalTime(l.CreatedAt), cli.LocalTime(l.LastUsedAt), cli.LocalTime(l.ExpiresAt)}
		})
}

type portalRevokeCmd struct {
	IDs []string `arg:"" name:"link" help:"Ids of the links."`
}

// Run revokes the links.
func (c *portalRevokeCmd) Run(ctx context.Context, s *cli.Session) error {
	return s.PrintEach(c.IDs, "revoked", func(id string) error { return s.RevokePortalLink(ctx, id) })
}
