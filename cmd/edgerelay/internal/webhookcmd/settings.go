package webhookcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/input/certs"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
	"github.com/omnisales/edgerelay/sdk/client"
)

type webhookCreateCmd struct {
	Name     string   `placeholder:"NAME" help:"Display name. Default: the URL's host."`
	URL      string   `required:"" placeholder:"URL" help:"URL that receives the events. For a broker, kafka+ssl://HOSTS/TOPIC or amqps://HOSTS/VHOST/EXCHANGE[/ROUTING_KEY]."`
	Events   []string `required:"" placeholder:"TYPE" help:"Event types: order.created, order.*, or * for all."`
	Secret   string   `placeholder:"whsec_…" help:"Signing secret. Default: a generated one."`
	Customer string   `placeholder:"ID" help:"Your customer who owns the webhook. It gets only events for this customer."`
	Since    cli.Time `placeholder:"TIME" help:"Also send the stored events since then: an age such as 7d, a date, or 2025-01-16T10:30:00Z."`
	webhookFlags
}

// Run creates the webhook.
func (c *webhookCreateCmd) Run(ctx context.Context, s *cli.Session) error {
	f, err := c.fields()
	if err != nil {
		return err
	}
	if err := cmp.Or(c.checkRemovals(nil), c.apply(&f, &client.Webhook{})); err != nil {
		return err
	}

	f.Name = cmp.Or(c.Name, nameFromURL(c.URL))
	f.URL = c.URL
	f.Events = c.Events
	f.Secret = c.Secret
	f.Customer = c.Customer
	w, err := s.CreateWebhookSince(ctx, f, c.Since.Time)
	if err != nil {
		return err
	}

	// A program has no other way to get a generated secret than the JSON of this command.
	isRequested := s.JSON && c.Secret == ""
	if !isRequested {
		err = s.Hide(w, &w.Raw, cli.Sensitive{Values: []string{"/secret"}})
	}
	if c.Secret != "" && w.Secret == cli.Hidden {
		w.Secret = "" // the user has it
	}
	if err := s.ShowWebhook(w, err); err != nil {
		return err
	}

	if w.JobID != "" && !s.JSON {
		fmt.Fprintf(s.Err, "The earlier events are sent in the background. To see the result, run\n  %s\n",
			s.Command("jobs", "get", w.JobID, "--wait"))
	}
	return nil
}

// nameFromURL returns the name of a webhook that is created without one.
func nameFromURL(raw string) string {
	address, err := destination.Parse(raw, false)
	switch {
	case err != nil:
		return "webhook" // the node says what is wrong
	case address.Mailto != nil:
		return address.Mailto.Recipients()[0]
	}

	_, hosts, _ := strings.Cut(destination.OriginOf(raw), "://")
	first, _, _ := strings.Cut(hosts, ",")
	return first
}

type webhookUpdateCmd struct {
	ID     string   `arg:"" name:"webhook" help:"Name or id of the webhook."`
	Name   string   `placeholder:"NAME" help:"Display name."`
	URL    string   `placeholder:"URL" help:"URL that receives the events."`
	Events []string `placeholder:"TYPE" help:"Event types: order.created, order.*, or * for all."`
	Clear  []string `enum:"${clearable}" placeholder:"FIELD" help:"Settings to remove: ${enum}."`
	DryRun bool     `help:"Change nothing, and show what the change would do with the newest 1,000 events."`
	Strict bool     `help:"Change nothing and exit with code 1 if the change newly fails in the preview, or is too slow for the preview."`
	cli.Consent

	AddHeader    []string `sep:"none" placeholder:"NAME: VALUE" help:"Header to add or change. The others stay."`
	RemoveHeader []string `placeholder:"NAME" help:"Header to remove. The others stay."`
	webhookFlags
}

// Run updates the webhook.
func (c *webhookUpdateCmd) Run(ctx context.Context, s *cli.Session) error {
	f, err := c.fields()
	if err != nil {
		return err
	}
	f.Name, f.URL, f.Events = c.Name, c.URL, c.Events
	for _, field := range c.Clear {
		clearField(&f, field)
	}
	added, err := cli.ParseHeaders("--add-header", c.AddHeader)
	if err != nil {
		return err
	}

	if c.editsHeaders() && f.Headers != nil {
		return userinput.Mistake("--add-header and --remove-header can't be combined with --header or --clear headers")
	}
	if err := cmp.Or(c.checkRemovals(c.Clear), c.apply(&f, nil)); err != nil {
		return err
	}
	if reflect.ValueOf(f).IsZero() && !c.editsHeaders() && !c.needsCurrent() {
		return userinput.Mistake("nothing to update: give at least one flag, such as --url")
	}
	id, err := s.WebhookID(ctx, c.ID)
	if err != nil {
		return err
	}

	return cli.RepeatIfOvertaken(func() error { return c.change(ctx, s, id, f, added) })
}

func (c *webhookUpdateCmd) editsHeaders() bool { return len(c.AddHeader)+len(c.RemoveHeader) > 0 }

// change completes the fields from the current webhook, and changes that version of it.
func (c *webhookUpdateCmd) change(ctx context.Context, s *cli.Session, id string, f client.WebhookFields,
	addedHeaders map[string]string) error {
	current, err := s.GetWebhook(ctx, id)
	needsCurrent := c.needsCurrent() || len(f.Plugins) > 0 || c.editsHeaders()
	switch {
	case cli.HasStatus(err, http.StatusInternalServerError) && !needsCurrent:
		current = &client.Webhook{} // the change may replace headers that can't be decrypted
	case err != nil:
		return err
	}

	if err := c.apply(&f, current); err != nil {
		return err
	}
	if err := c.checkCopiedCredentials(current, f); err != nil {
		return err
	}
	f.Plugins = slices.Clone(f.Plugins)
	if err := cli.CompletePlugins(current.Plugins, f.Plugins); err != nil {
		return err
	}

	losses := lossesOf(current, f)
	if c.editsHeaders() {
		f.Headers = editHeaders(s, current.Headers, addedHeaders, c.RemoveHeader)
	}
	if c.DryRun {
		s.Warn(losses...)
	} else if err := c.ConfirmLosses(ctx, s, losses); err != nil {
		return err
	}

	return c.previewAndUpdate(ctx, s, id, current, f)
}

// checkCopiedCredentials refuses flags that would copy stored headers or configs into a request for another host. The
// node can't tell these from values that the user has entered.
func (c *webhookUpdateCmd) checkCopiedCredentials(current *client.Webhook, f client.WebhookFields) error {
	if f.URL == "" || !destination.IsOtherHost(current.URL, f.URL) {
		return nil
	}

	const refusal = "saved secrets are not sent to another host: "
	if c.editsHeaders() && len(withoutHeaders(current.Headers, c.RemoveHeader...)) > 0 {
		return userinput.Mistake(refusal + "give all headers again with --header, or use --clear headers")
	}

	completed := slices.Clone(f.Plugins)
	_ = cli.CompletePlugins(current.Plugins, completed) // the caller reports the error
	for i, use := range completed {
		if f.Plugins[i].Config == nil && len(use.Config) > len("null") {
			return userinput.Mistake(refusal + "write --plugin " + use.Name + "=CONFIG")
		}
	}
	return nil
}

func (c *webhookUpdateCmd) previewAndUpdate(ctx context.Context, s *cli.Session, id string, current *client.Webhook,
	f client.WebhookFields) error {
	if !c.DryRun && !c.Strict {
		return c.update(ctx, s, id, current, f)
	}
	p, err := s.PreviewWebhook(ctx, id, f)
	if err != nil {
		return err
	}
	refusal := cli.Unless(!c.Strict, cli.StrictReason(0, *p))
	if refusal == "" && !c.DryRun {
		if !s.JSON {
			s.PrintPreview(s.Out, p)
		}
		return c.update(ctx, s, id, current, f)
	}

	if err := s.HidePreviews(&p.Raw, ""); err != nil {
		return err
	}
	err = s.Print(p.Answer, func(w io.Writer) {
		s.PrintPreview(w, p)
		fmt.Fprint(w, cli.Unless(refusal != "", "Nothing was changed or sent.\n"))
	})
	if refusal != "" {
		return errors.New("nothing was changed, because " + refusal)
	}
	return err
}

// update changes a webhook and shows it. It offers a resend if the change may let earlier events arrive.
func (c *webhookUpdateCmd) update(ctx context.Context, s *cli.Session, id string, current *client.Webhook,
	f client.WebhookFields) error {
	w, err := cli.Confirmed(ctx, s, &c.Consent, func(ctx context.Context) (*client.Webhook, error) {
		return s.UpdateWebhook(client.IfMatch(ctx, current.ETag), id, f)
	})
	if err := s.ShowWebhook(w, err); err != nil {
		return err
	}

	switch {
	case w.Filter != current.Filter || !reflect.DeepEqual(w.Plugins, current.Plugins):
		s.OfferResend(ctx, w, w.CreatedAt)
	case w.IsActive && f.IsActive != nil && !w.SwitchedOnAt.IsZero():
		offerSkippedWhileOff(ctx, s, id)
	}
	return nil
}

// offerSkippedWhileOff offers to resend the events that a webhook has skipped while it was off. The command has no time
// range, because only the node knows when that was.
func offerSkippedWhileOff(ctx context.Context, s *cli.Session, id string) {
	events := "Events may have been"
	r, err := s.Resend(ctx, id, client.ResendRequest{Missing: true, WhileSwitchedOff: true, DryRun: true})
	switch {
	case err != nil || r.AtLeast:
	case r.Count == 0:
		return
	default:
		events = fmt.Sprint(r.Count, " ", cli.Plural(r.Count, "event was", "events were"))
	}

	fmt.Fprintf(s.Err, "%s skipped while the webhook was off. To resend them, run\n  %s\n",
		events, s.Command("webhooks", "resend", id, "--while-switched-off"))
}

// webhookFlags are the settings that create and update share.
type webhookFlags struct {
	settingFlags
	Headers    []string `name:"header" sep:"none" placeholder:"NAME: VALUE" help:"Header of every request. Repeat the flag for more. In an update, these replace all headers."`
	CA         string   `name:"ca" type:"existingfile" placeholder:"FILE" help:"CA certificates (PEM) to verify the receiver with, instead of the system's."`
	ClientCert string   `type:"existingfile" placeholder:"FILE" help:"Client certificate (PEM). If the webhook has a CA too, give --ca again: each flag replaces both."`
	ClientKey  string   `type:"existingfile" placeholder:"FILE" help:"Private key (PEM) of --client-cert. It is never shown."`
	authFlags
	Method    *string  `placeholder:"METHOD" help:"HTTP method: POST (the default), PUT, PATCH, DELETE, or GET, which sends no body."`
	Signature string   `placeholder:"PRESET" help:"Additional signature in the form of another system: ${signatures}, or JSON, or @file.json."`
	Plugins   []string `name:"plugin" sep:"none" placeholder:"NAME[@VERSION][=CONFIG]" help:"Plugin that transforms deliveries: redact, redact@3, 'redact={\"fields\":[\"email\"]}' or redact=@config.json. Append ,on_error=deliver_original or ,on_error=drop to skip retries when the plugin fails. Repeat the flag for more plugins, which run in that order. In an update, a plugin without =CONFIG keeps its configuration; ={} removes it."`
}

// fields returns the settings whose flags are written by hand.
func (w *webhookFlags) fields() (f client.WebhookFields, err error) {
	if w.Method != nil {
		f.Method = cmp.Or(strings.ToUpper(*w.Method), "POST")
	}
	if f.TLS, err = w.tls(); err != nil {
		return f, err
	}
	if f.Auth, err = w.auth(); err != nil {
		return f, err
	}
	if f.Signature, err = cli.ReadSignature(w.Signature); err != nil {
		return f, err
	}
	f.Headers, err = cli.ParseHeaders("--header", w.Headers)
	if err != nil {
		return f, err
	}
	for _, p := range w.Plugins {
		use, err := cli.ParsePluginUse(p)
		if err != nil {
			return f, err
		}
		f.Plugins = append(f.Plugins, use)
	}
	return f, nil
}

// tls reads the certificate and key files. It returns nil if no flag names one.
func (w *webhookFlags) tls() (*client.TLS, error) {
	var t client.TLS
	for _, part := range []struct {
		flag, path string
		check      func(text string) error
		to         *string
	}{
		{"--ca", w.CA, certs.CheckCertificates, &t.CA},
		{"--client-cert", w.ClientCert, certs.CheckCertificates, &t.Certificate},
		{"--client-key", w.ClientKey, certs.CheckKey, &t.Key},
	} {
		if part.path == "" {
			continue
		}
		f, err := userinput.ReadPEM(part.flag, part.path)
		if err != nil {
			return nil, err
		}
		if err := part.check(f.Text); err != nil {
			return nil, f.Wrong(err)
		}
		*part.to = f.Text
	}
	if t == (client.TLS{}) {
		return nil, nil
	}
	return &t, nil
}
