package tenantcmd

import (
	"context"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/sdk/client"
)

// tenantSettingsCmd shows the settings of the tenant that --tenant or the key selects. It changes those that are given.
type tenantSettingsCmd struct {
	CustomerWebhooks  cli.Positive `placeholder:"N" help:"How many webhooks each customer can have (50)."`
	CustomerRate      cli.Rate     `placeholder:"PER-SECOND" help:"Highest rate limit of a customer's webhook, and its default."`
	CustomerBurst     cli.Positive `placeholder:"N" help:"Burst size of --customer-rate."`
	CustomerPlugins   []string     `name:"customer-plugin" sep:"none" placeholder:"NAME[@VERSION][=CONFIG]" help:"Plugin that runs for all webhooks of customers, before their own. Customers choose the hosts, so it must send no secret. Repeat the flag for more. It replaces the list."`
	NoCustomerPlugins bool         `help:"Remove all plugins of --customer-plugin."`
	CustomerFilter    *string      `placeholder:"CEL" help:"Customers' webhooks get only the events that match this expression. An empty one removes it."`
	Retry             string       `placeholder:"PRESET" help:"Retry schedule of webhooks that are created without one: ${presets}, or default for the node's own."`
	MaxRetries        cli.Positive `name:"max-attempts" placeholder:"N" help:"Maximum attempts of these webhooks, including the first."`
	PortalName        *string      `placeholder:"NAME" help:"Name of your company in the customer portal."`
	PortalLogo        *string      `placeholder:"URL" help:"Logo in the portal: an https URL."`
	PortalColor       *string      `placeholder:"#RRGGBB" help:"Color of buttons and links in the portal."`
	PortalOrigins     []string     `placeholder:"ORIGIN" help:"Sites that may show the portal in a frame, such as https://app.example.com."`
	UserAgent         string       `placeholder:"TEXT" help:"User-Agent of requests to receivers."`
	HeaderPrefix      string       `placeholder:"PREFIX" help:"What the names of edgerelay's own headers start with (X-Webhook-)."`
	Signature         string       `placeholder:"PRESET" help:"Additional signature of all webhooks that have none of their own: ${signatures}, or JSON."`
	BuiltInEventTypes *bool        `negatable:"" help:"Whether the tenant has the built-in event types of a shop, such as order.created."`
	cli.Consent
}

// Help returns the text that follows the examples.
func (tenantSettingsCmd) Help() string {
	return "Without flags, the command shows the settings."
}

// Run changes the settings, if there are any, and shows all.
func (c *tenantSettingsCmd) Run(ctx context.Context, s *cli.Session) error {
	if reflect.DeepEqual(*c, tenantSettingsCmd{Consent: c.Consent}) {
		settings, err := s.GetSettings(ctx)
		return showSettings(s, settings, err)
	}
	if c.CustomerBurst != 0 && c.CustomerRate == 0 {
		return userinput.Mistake("--customer-burst needs --customer-rate")
	}

	customers, err := c.customers()
	if err != nil {
		return err
	}

	f := client.SettingsFields{Customers: customers}
	if f.MaxRetries = int(c.MaxRetries); c.Retry != "" {
		f.Retry = &client.RetryFields{Preset: c.Retry}
	}
	if c.PortalName != nil || c.PortalLogo != nil || c.PortalColor != nil || c.PortalOrigins != nil {
		f.Portal = &client.PortalSettings{Name: c.PortalName, Logo: c.PortalLogo, Color: c.PortalColor, Origins: c.PortalOrigins}
	}
	f.UserAgent, f.HeaderPrefix, f.BuiltInEventTypes = c.UserAgent, c.HeaderPrefix, c.BuiltInEventTypes
	if f.Signature, err = cli.ReadSignature(c.Signature); err != nil {
		return err
	}
	return cli.RepeatIfOvertaken(func() error { return c.change(ctx, s, f) })
}

// customers returns the settings for customers that the flags change, or nil.
func (c *tenantSettingsCmd) customers() (*client.CustomerLimits, error) {
	limits := &client.CustomerLimits{MaxWebhooks: int(c.CustomerWebhooks), Filter: c.CustomerFilter}
	if c.CustomerRate != 0 {
		limits.RateLimit = &client.RateLimit{PerSecond: float64(c.CustomerRate), Burst: int(c.CustomerBurst)}
	}

	if c.NoCustomerPlugins && c.CustomerPlugins != nil {
		return nil, userinput.Mistake("use either --customer-plugin or --no-customer-plugins")
	}
	if c.NoCustomerPlugins {
		limits.Plugins = []client.PluginUse{}
	}
	for _, text := range c.CustomerPlugins {
		use, err := cli.ParsePluginUse(text)
		if err != nil {
			return nil, err
		}
		limits.Plugins = append(limits.Plugins, use)
	}

	if reflect.ValueOf(*limits).IsZero() {
		return nil, nil
	}
	return limits, nil
}

func (c *tenantSettingsCmd) change(ctx context.Context, s *cli.Session, f client.SettingsFields) error {
	current, err := s.GetSettings(ctx)
	if err != nil {
		return err
	}

	var losses cli.Losses
	losses.AddList("portal.origins", current.Portal.Origins, c.PortalOrigins)
	losses.AddObject("signature", current.Signature, f.Signature)
	if f.Customers != nil {
		losses.AddBurst("--customer-burst", current.Customers.RateLimit, f.Customers.RateLimit)

		f.Customers = new(*f.Customers)
		f.Customers.Plugins = slices.Clone(f.Customers.Plugins)
		if err := cli.CompletePlugins(current.Customers.Plugins, f.Customers.Plugins); err != nil {
			return err
		}
		losses.AddPlugins("customers.plugins", "--customer-plugin", current.Customers.Plugins, f.Customers.Plugins)
	}
	if err := c.ConfirmLosses(ctx, s, losses); err != nil {
		return err
	}

	settings, err := cli.Confirmed(ctx, s, &c.Consent, func(ctx context.Context) (*client.Settings, error) {
		return s.UpdateSettings(client.IfMatch(ctx, current.ETag), f)
	})
	if err == nil {
		err = s.Hide(settings, &settings.Raw, cli.Sensitive{Values: []string{"/customers/plugins/*/config"}})
	}
	return showSettings(s, settings, err)
}

func showSettings(s *cli.Session, t *client.Settings, err error) error {
	if err != nil {
		return err
	}
	return s.Print(t.Answer, func(w io.Writer) {
		rate := "none"
		if l := t.Customers.RateLimit; l != nil {
			rate = fmt.Sprintf("%g per second", l.PerSecond)
		}
		retries := "the node's default"
		if t.Retry != nil {
			retries = cli.Schedule(t.MaxRetries, *t.Retry)
		}
		cli.PrintPairs(w, "webhooks per customer", strconv.Itoa(t.Customers.MaxWebhooks), "rate limit of a customer's webhook", rate,
			"plugins for customers", cli.PluginUses(t.Customers.Plugins), "filter for customers", text(t.Customers.Filter),
			"retries of new webhooks", retries,
			"portal name", text(t.Portal.Name), "portal logo", text(t.Portal.Logo), "portal color", text(t.Portal.Color), "portal origins", strings.Join(t.Portal.Origins, ", "),
			"user agent", t.UserAgent, "header prefix", t.HeaderPrefix, "additional signature", cli.SignatureName(t.Signature),
			"built-in event types", map[bool]string{true: "yes", false: "no"}[t.BuiltInEventTypes == nil || *t.BuiltInEventTypes])
	})
}

func text(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}
