package inboundcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/sdk/client"
)

type createCmd struct {
	Name     string `arg:"" help:"First word of the endpoint's event types, as in shopify.orders.create."`
	Provider string `required:"" placeholder:"NAME" help:"Sender: shopify, woocommerce, stripe, github, standard-webhooks or custom."`
	settingFlags
	SecretLater bool `xor:"secret" help:"Start without a secret, because the provider needs the URL first, as Stripe does."`
}

// Run creates the endpoint.
func (c *createCmd) Run(ctx context.Context, s *cli.Session) error {
	f, err := c.fields()
	if err != nil {
		return err
	}
	if f.Secret == "" && !c.SecretLater {
		return userinput.Mistake("give the provider's secret with --secret-file, " +
			"or use --secret-later if the provider needs the URL first")
	}

	f.Name = c.Name
	f.Provider = c.Provider
	f.SecretLater = c.SecretLater
	if c.OnError != "" && f.Plugin == nil {
		return errNoPlugin
	}

	in, err := c.save(ctx, s, f, s.CreateInbound)
	if err != nil {
		return err
	}

	return s.Print(in.Answer, func(w io.Writer) {
		printEndpoint(w, in)
		printNextSteps(s, w, in)
		if in.Provider == "woocommerce" {
			fmt.Fprintln(w, wooCommerceHint)
		}
	})
}

const wooCommerceHint = `
WooCommerce never retries, and switches a webhook off after 7 failures in a row. A restart of this node can be enough.
To make the shop retry, install the PHP from the manual at /docs/inbound#woocommerce.`

func printNextSteps(s *cli.Session, w io.Writer, in *client.Inbound) {
	fmt.Fprintln(w, "\nNext, subscribe your receiver:")
	fmt.Fprintln(w, " ", s.Command("webhooks", "create", "--url", "https://your-app.com/webhooks",
		"--events", suggestedEvents(in)))

	if in.Secret == "" {
		fmt.Fprintln(w, "Then enter the endpoint's URL at the provider, and set the secret that it shows:")
		fmt.Fprintln(w, " ", s.Command("inbound", "update", in.Name, "--secret-file", "FILE"))
		return
	}

	fmt.Fprintln(w, "Then enter the endpoint's URL at the provider, and see what arrives:")
	fmt.Fprintln(w, " ", s.Command("inbound", "requests", in.Name))
}

// suggestedEvents returns what a new webhook for an endpoint starts with: a shop's new orders, or else all events. An
// endpoint with a topic expression has other names for its types.
func suggestedEvents(in *client.Inbound) string {
	newOrder := map[string]string{"shopify": "orders.create", "woocommerce": "order.created"}[in.Provider]
	if newOrder == "" || in.Topic != "" {
		return in.Name + ".*"
	}
	return in.Name + "." + newOrder
}

type updateCmd struct {
	endpointArg
	Provider cli.NonEmpty `placeholder:"NAME" help:"Sender: shopify, woocommerce, stripe, github, standard-webhooks or custom."`
	settingFlags
	EndPreviousSecret bool `help:"End the replaced secret now. By default it is valid for 24 hours after the change."`

	Clear []string `enum:"signature,token-header,topic,event-id,ordering-key,event-time,plugin" placeholder:"FIELD" help:"Settings to remove: ${enum}."`
}

// longAgo is in the past for every node, even if the clock of this machine is ahead.
var longAgo = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)

// Run updates the endpoint.
func (c *updateCmd) Run(ctx context.Context, s *cli.Session) error {
	f, err := c.fields()
	if err != nil {
		return err
	}

	f.Provider = string(c.Provider)
	if c.EndPreviousSecret {
		f.PreviousSecretExpiresAt = longAgo
	}
	for _, name := range c.Clear {
		clearField(&f, name)
	}
	if f == (client.InboundFields{}) && c.OnError == "" {
		return userinput.Mistake("nothing to update: give at least one flag, such as --secret-file")
	}

	if c.Plugin != "" || c.OnError != "" {
		current, err := s.GetInbound(ctx, c.ID)
		if err != nil {
			return err
		}
		if err := c.completePlugin(&f, current.Plugin); err != nil {
			return err
		}
	}

	in, err := c.save(ctx, s, f, func(ctx context.Context, f client.InboundFields) (*client.Inbound, error) {
		return s.UpdateInbound(ctx, c.ID, f)
	})
	if err != nil {
		return err
	}
	return s.Print(in.Answer, func(w io.Writer) { printEndpoint(w, in) })
}

var errNoPlugin = userinput.Mistake("--on-error needs a plugin; add --plugin")

// completePlugin adds what the flags leave out, because the API replaces a plugin as a whole. current may be nil.
func (c *updateCmd) completePlugin(f *client.InboundFields, current *client.InboundPlugin) error {
	if f.Plugin == nil && current != nil {
		f.Plugin = &client.InboundPlugin{Name: current.Name, OnError: string(c.OnError)}
	}

	switch {
	case f.Plugin == nil, f.Plugin.Name == "" && c.OnError != "":
		return errNoPlugin
	case current == nil, f.Plugin.Name == "":
		return nil
	}

	if f.Plugin.Config == nil && cli.PluginNameOf(current.Name) == cli.PluginNameOf(f.Plugin.Name) {
		f.Plugin.Config = current.Config
	}
	return nil
}

func clearField(f *client.InboundFields, name string) {
	switch name {
	case "signature":
		f.Signature = &client.Signature{}
	case "token-header":
		f.TokenHeader = new("")
	case "topic":
		f.Topic = new("")
	case "event-id":
		f.EventID = new("")
	case "ordering-key":
		f.OrderingKey = new("")
	case "event-time":
		f.EventTime = new("")
	case "plugin":
		f.Plugin = &client.InboundPlugin{}
	}
}

// settingFlags are the settings that create and update share.
type settingFlags struct {
	SecretFile cli.NonEmpty `xor:"secret" placeholder:"FILE" help:"File with the provider's signing secret or token, or - for standard input."`
	Secret     cli.NonEmpty `xor:"secret" placeholder:"SECRET" help:"The secret itself. @FILE reads it from a file."`

	Signature   cli.NonEmpty `placeholder:"PRESET" help:"With custom: how the sender signs. A preset such as svix, or JSON, or @file.json."`
	TokenHeader *string      `placeholder:"NAME" help:"With custom and no signature: the header that has the secret. Default: Authorization."`

	Topic       *string `placeholder:"CEL" help:"Event type after the name, such as body.kind. Default: the provider's topic."`
	EventID     *string `placeholder:"CEL" help:"Id by which a repeated request is recognized. Default: the provider's id."`
	OrderingKey *string `placeholder:"CEL" help:"Ordering key of the event, such as body.id. Default: the provider's key."`
	EventTime   *string `placeholder:"CEL" help:"Time of the event, such as body.updated_at. Default: the shop's time, or else the node's."`

	Plugin  cli.NonEmpty `placeholder:"NAME[@VERSION][=CONFIG]" help:"Plugin that turns requests into events and responses: split, split@3, 'split={\"key\":1}' or split=@config.json. In an update, the same plugin without =CONFIG keeps its configuration; ={} removes it."`
	OnError cli.NonEmpty `placeholder:"keep|refuse" help:"If the plugin fails: keep stores the request, encrypted, for inbound retry. refuse answers 503, for data that must reach no disk. Default: keep."`
	Strict  bool         `help:"Save nothing and exit with code 1 if the plugin fails its test."`
	cli.Consent
}

// save sends the fields. A plugin that fails its test needs consent before it takes effect.
func (s *settingFlags) save(
	ctx context.Context, session *cli.Session, f client.InboundFields,
	send func(context.Context, client.InboundFields) (*client.Inbound, error),
) (*client.Inbound, error) {
	if s.Strict || !s.Yes && s.Plugin != "" {
		f.OnFailedTrial = "reject"
	}
	in, err := send(ctx, f)

	if e, ok := errors.AsType[*client.Error](err); ok && e.Code == client.CodeTrialFailed && !s.Strict {
		if err := s.ConfirmLosses(ctx, session, []string{e.Message}); err != nil {
			return nil, err
		}

		f.OnFailedTrial = ""
		in, err = send(ctx, f)
	}
	if err == nil {
		err = session.Hide(in, &in.Raw, cli.Sensitive{Values: []string{"/plugin/config"}})
	}
	return in, err
}

func (s *settingFlags) fields() (f client.InboundFields, err error) {
	f = client.InboundFields{
		TokenHeader: s.TokenHeader,
		Topic:       s.Topic,
		EventID:     s.EventID,
		OrderingKey: s.OrderingKey,
		EventTime:   s.EventTime,
	}
	f.Signature, err = cli.ReadSignature(string(s.Signature))
	if err != nil {
		return f, err
	}

	f.Plugin, err = parsePlugin(string(s.Plugin))
	if err != nil {
		return f, err
	}
	if f.Plugin != nil && cli.NamesPluginFile(f.Plugin.Name) {
		return f, userinput.Mistake("--plugin needs a name, not a file: upload the file with `edgerelay plugins push` first")
	}

	if f.Plugin != nil {
		f.Plugin.OnError = cmp.Or(string(s.OnError), f.Plugin.OnError)
	}
	if !isOnError(string(s.OnError)) {
		return f, userinput.Mistake("--on-error must be refuse or keep")
	}

	f.Secret, err = s.secret()
	return f, err
}

func isOnError(value string) bool {
	return value == "" || value == relay.OnErrorRefuse || value == relay.OnErrorKeep
}

// parsePlugin reads the flag --plugin. It returns nil if the flag is missing.
func parsePlugin(flag string) (*client.InboundPlugin, error) {
	if flag == "" {
		return nil, nil
	}

	use, err := cli.ParsePluginUse(flag)
	switch {
	case err != nil:
		return nil, err
	case use.Name == "":
		return nil, userinput.Mistake("--plugin must start with the name of a plugin")
	case !isOnError(use.OnError):
		return nil, userinput.Mistake("--plugin: remove on_error, or set it to refuse or keep")
	}
	return &client.InboundPlugin{Name: use.Name, Config: use.Config, OnError: use.OnError}, nil
}

// secret returns the secret that the flags name, or "" if they name none.
func (s *settingFlags) secret() (string, error) {
	if s.SecretFile != "" {
		return readSecret("--secret-file", string(s.SecretFile))
	}
	if path, isFile := strings.CutPrefix(string(s.Secret), "@"); isFile {
		return readSecret("--secret @FILE", path)
	}
	return string(s.Secret), nil
}

func readSecret(flag, path string) (string, error) {
	text, err := userinput.ReadText(path)
	if e, ok := errors.AsType[*fs.PathError](err); ok {
		// The message has no path, because the user may have given the secret in its place.
		return "", userinput.Mistake(flag + ": cannot read the file: " + e.Err.Error())
	}
	if err != nil {
		return "", userinput.Mistake(flag + ": " + err.Error())
	}

	if len(text) == 0 {
		return "", userinput.Mistake(flag + ": " + userinput.Name(path) + " is empty; it must have the secret")
	}
	return string(text), nil
}
