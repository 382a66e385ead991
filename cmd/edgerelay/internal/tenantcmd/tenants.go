// Package tenantcmd has the commands for tenants, their keys, settings, customers, portal links and audit log.
package tenantcmd

import (
	"context"
	"fmt"
	"io"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay"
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
	cli.Consent
}

// Run deletes the tenants.
func (c *tenantDeleteCmd) Run(ctx context.Context, s *cli.Session, parent *Tenants) error {
	var losses []string
	for _, name := range c.Names {
		if name == relay.DefaultTenant.Name || !relay.ValidTenantName(name) {
			continue // the node refuses the deletion
		}

		api, err := parent.Remote.Client(name, client.Options{})
		if err != nil {
			return err
		}
		losses = append(losses, lossesOfTenant(ctx, api, name)...)
	}
	if err := c.ConfirmLosses(ctx, s, losses); err != nil {
		return err
	}

	return s.PrintEach(c.Names, "deleted", func(name string) error { return s.DeleteTenant(ctx, name) })
}

// maxNamedWebhooks limits the warnings about single webhooks of a tenant.
const maxNamedWebhooks = 10

// lossesOfTenant returns what is lost with the tenant of a client.
func lossesOfTenant(ctx context.Context, api *client.Client, name string) (losses cli.Losses) {
	var webhooks, waiting, failed int
	for w, err := range api.ListWebhooks(ctx) {
		if err != nil {
			losses.AddDeletion("tenant "+name, nil, err)
			return losses
		}

		webhooks++
		waiting += w.Pending
		failed += w.FailedDeliveries
		if len(losses) < maxNamedWebhooks {
			losses.AddDeletion("webhook "+w.Name+" of "+name, w, nil)
		}
	}

	return append(losses, fmt.Sprintf("deleting the tenant %s removes its keys, its events and %d %s, which %s",
		name, webhooks, cli.Plural(webhooks, "webhook", "webhooks"), cli.LostDeliveries(waiting, failed)))
}
