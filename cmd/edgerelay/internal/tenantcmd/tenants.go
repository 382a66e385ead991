// Package tenantcmd has the commands for tenants, their keys, settings, customers, portal links and audit log.
package tenantcmd

import (
	"context"
	"io"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/sdk/client"
)

// Tenants manages tenants.
type Tenants struct {
	Remote cli.Connection `embed:""`

	List     tenantListCmd     `cmd:"" help:"List tenants."`
	Create   tenantCreateCmd   `cmd:"" help:"Create a tenant."`
	Delete   tenantDeleteCmd   `cmd:"" help:"Delete tenants with their webhooks, event types, plugins and keys."`
	Settings tenantSettingsCmd `cmd:"" help:"Show or change the settings of a tenant."`
}

// Help explains what a tenant is.
func (Tenants) Help() string {
	return `A tenant owns webhooks, events, plugins and keys, and sees nothing of other tenants. Creating, listing and deleting tenants needs an admin key.

If your customers only receive events, they need no tenant: give their webhooks a --customer.`
}

type tenantListCmd struct{}

// Run lists the tenants.
func (tenantListCmd) Run(ctx context.Context, s *cli.Session) error {
	return cli.PrintList(s, s.ListTenants(ctx), 0, func(t *client.Tenant) client.Answer { return t.Answer },
		[]string{"NAME", "CREATED"}, func(t *client.Tenant) []string { return []string{cli.StripControl(t.Name), cli.LocalTime(t.CreatedAt)} })
}

type tenantCreateCmd struct {
	Name              string `arg:"" help:"Name: up to 63 lower-case letters, digits, - and _."`
	BuiltInEventTypes bool   `negatable:"" default:"true" help:"Whether the tenant has the built-in event types of a shop, such as order.created."`
}

// Help shows what to do next.
func (tenantCreateCmd) Help() string {
	return `Example:

    edgerelay tenants create shop
    edgerelay keys create --name checkout --role send --tenant shop`
}

// Run creates the tenant.
func (c *tenantCreateCmd) Run(ctx context.Context, s *cli.Session) error {
	create := s.CreateTenant
	if !c.BuiltInEventTypes {
		create = s.CreateTenantWithoutBuiltInTypes
	}
	t, err := create(ctx, c.Name)
	if err != nil {
		return err
	}
	return s.Print(t.Answer, func(w io.Writer) { cli.PrintPairs(w, "name", t.Name, "created", cli.LocalTime(t.CreatedAt)) })
}

type tenantDeleteCmd struct {
	Names []string `arg:"" name:"tenant" help:"Names of the tenants."`
}

// Run deletes the tenants.
func (c *tenantDeleteCmd) Run(ctx context.Context, s *cli.Session) error {
	return s.PrintEach(c.Names, "deleted", func(name string) error { return s.DeleteTenant(ctx, name) })
}
