package importer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
	"github.com/omnisales/edgerelay/sdk/client"
)

// Result says what became of an event type or an endpoint.
type Result string

// Results of an import.
const (
	New     Result = "new"     // will be created
	Created Result = "created" // by this import
	Exists  Result = "exists"  // and was not changed
	LeftOut Result = "left_out"
	Failed  Result = "failed" // edgerelay refused it
)

// Report has what an import does, or has done, with each event type and endpoint of an account.
type Report struct {
	DryRun   bool             `json:"dry_run"`
	Types    []*TypeResult    `json:"event_types"`
	Webhooks []*WebhookResult `json:"webhooks"`
	Notes    []Note           `json:"notes"` // about all new webhooks
}

// TypeResult is about an event type.
type TypeResult struct {
	Result     Result `json:"result"`
	Name       string `json:"name"`        // in edgerelay
	SourceName string `json:"source_name"` // in the system it comes from
	Reason     string `json:"reason,omitempty"`
	Notes      []Note `json:"notes"`

	fields client.EventTypeFields
}

// WebhookResult is about an endpoint.
type WebhookResult struct {
	Result   Result   `json:"result"`
	ID       string   `json:"id,omitempty"` // of the webhook; "" before it is created
	SourceID string   `json:"source_id"`
	Customer string   `json:"customer"`
	Name     string   `json:"name"`
	URL      string   `json:"url"`
	Events   []string `json:"events"`
	Reason   string   `json:"reason,omitempty"`
	Notes    []Note   `json:"notes"`
	// SwitchedOff is set while the webhook gets no events because of its notes.
	SwitchedOff bool `json:"switched_off"`
	// SwitchOn is the command to run when the notes are done.
	SwitchOn string `json:"switch_on,omitempty"`

	fields client.WebhookFields
}

// Limits of a webhook, in bytes.
const (
	maxName        = 200
	maxDescription = 1000
)

// Settings apply to each webhook that is created.
type Settings struct {
	Retry   string // name of a retry preset
	Plugins []client.PluginUse
	Schemas bool // whether event types get their schema
	// Signature replaces the form in which the source usually signs. nil: it does not.
	Signature *client.Signature
	Ignore    []string // names of gaps that don't matter
	DataOnly  bool     // whether the plugin data-only is among Plugins
}

// Existing is what the tenant has before the import.
type Existing struct {
	Types    []*client.EventType
	Webhooks []*client.Webhook
}

// ReadExisting reads the tenant's event types and webhooks.
func ReadExisting(ctx context.Context, c *client.Client) (e Existing, err error) {
	e.Types, err = cli.Collect(c.ListEventTypes(ctx))
	if err != nil {
		return e, err
	}

	e.Webhooks, err = cli.Collect(c.ListWebhooks(ctx))
	return e, err
}

// NewReport compares an account with what exists.
func NewReport(a *Account, e Existing, s Settings) *Report {
	types := newTypes(e.Types, s.Schemas)
	for _, t := range a.Types {
		types.add(t)
	}
	for _, w := range a.Webhooks { // first, because a type that one endpoint adds may get the name of another's
		types.subscribe(w.Fields.Events)
	}
	r := &Report{Webhooks: make([]*WebhookResult, len(a.Webhooks)), Notes: []Note{}}
	known := newMatcher(a.System, e.Webhooks)
	for i, w := range a.Webhooks {
		r.Webhooks[i] = newWebhookResult(*w, types, s)
		r.Webhooks[i].fields.Description = new(known.describe(w))
	}
	known.match(r.Webhooks)
	r.Types = types.list
	if _, webhooks := r.Count(New); webhooks > 0 {
		r.Notes = append(r.Notes, bodyNote(s.DataOnly))
	}
	return r
}

// bodyNote says how the bodies of requests differ from those of the other systems.
func bodyNote(dataOnly bool) Note {
	if dataOnly {
		return Note{LeftOut: `the spelling of the data: 10.50 is sent as 10.5, and keys such as "10" come first`, ToDo: "publish a value as a string if its spelling matters"}
	}
	return Note{LeftOut: "the form of the body: receivers get {id, event, created_at, data}", ToDo: "if they expect the data alone, import with --data-only"}
}

// userInfo matches a URL up to the end of its user name and password, which a report must not show.
var userInfo = regexp.MustCompile(`^(\w+://)[^/?#]*@`)

func newWebhookResult(w Webhook, types *types, s Settings) *WebhookResult {
	f := &w.Fields
	f.Customer, f.Events = w.Customer, types.subscribe(f.Events)
	shown := userInfo.ReplaceAllString(f.URL, "$1")
	f.Name = shorten(cmp.Or(strings.TrimSpace(w.Name), host(shown)), maxName)
	f.Retry, f.Plugins = &client.RetryFields{Preset: s.Retry}, s.Plugins
	r := &WebhookResult{
		Result: New, SourceID: w.ID, Customer: w.Customer, Name: f.Name, URL: shown, Events: append([]string{}, f.Events...),
		Reason: cmp.Or(w.Refused, fault(w.Customer, f)), Notes: []Note{},
	}
	if r.Reason != "" {
		r.Result = LeftOut
		return r
	}
	if s.Signature != nil {
		own := *s.Signature
		if f.Signature != nil && own.Preset != "none" {
			own.Secret = cmp.Or(own.Secret, f.Signature.Secret)
		}
		f.Signature = &own
	}
	for _, name := range f.Events {
		if types.merged[name] {
			w.block("publish them under different names, and "+doEvents, "the difference between the event types that become %s", name)
		}
	}
	if placeholder.MatchString(f.URL) {
		w.switchOff(doUpdate+"--url URL", "part of the URL, which the other system does not return")
	}
	w.blockForGaps(s.Ignore)
	r.Notes = append(r.Notes, w.Notes...)
	if r.SwitchedOff = slices.ContainsFunc(r.Notes, func(n Note) bool { return n.SwitchesOff }); r.SwitchedOff {
		r.SwitchOn, f.IsActive = w.switchOnCommand(), new(false)
	}
	r.fields = *f
	return r
}

// fault returns why edgerelay would refuse a webhook, or "". It finds the usual reasons before anything is created.
func fault(customer string, f *client.WebhookFields) string {
	if _, err := destination.Parse(f.URL, false); err != nil {
		return err.Error()
	}
	if customer != "" && !relay.ValidCustomer(customer) {
		return fmt.Sprintf("its customer %q has characters other than A-Z a-z 0-9 _ . : @ - or more than 128: create the webhook with another name of the customer", customer)
	}
	if len(f.Events) == 0 {
		return "it is subscribed to no event type that is known and switched on, so it would get no events"
	}
	if len(f.Events) > 100 {
		return fmt.Sprintf("it has %d event types, and a webhook can have 100: create it with patterns such as order.*", len(f.Events))
	}
	for _, c := range f.Channels {
		if !relay.ValidChannel(c) {
			return fmt.Sprintf("its channel %q has characters other than A-Z a-z 0-9 _ . : - or more than 64: create the webhook with other channels", c)
		}
	}
	return ""
}

// Count returns the number of event types and of webhooks with a result.
func (r *Report) Count(of Result) (types, webhooks int) {
	for _, t := range r.Types {
		if t.Result == of {
			types++
		}
	}
	for _, w := range r.Webhooks {
		if w.Result == of {
			webhooks++
		}
	}
	return types, webhooks
}

// Apply creates what is new. It calls progress after each creation. What edgerelay refuses gets the result Failed, and
// the rest is created all the same. Any other error ends the import, which can be repeated.
func (r *Report) Apply(ctx context.Context, c *client.Client, progress func()) error {
	var drawing sync.Mutex
	created := func() {
		drawing.Lock()
		defer drawing.Unlock()
		progress()
	}
	err := each(ctx, r.Types, func(ctx context.Context, _ int, t *TypeResult) error {
		if t.Result != New {
			return nil
		}
		defer created()
		_, err := c.PutEventType(ctx, t.Name, t.fields)
		t.Result, t.Reason, err = outcome(err)
		return err
	})
	if err != nil {
		return err
	}
	return each(ctx, r.Webhooks, func(ctx context.Context, _ int, w *WebhookResult) error {
		if w.Result != New {
			return nil
		}
		defer created()
		h, err := c.CreateWebhook(ctx, w.fields)
		if err == nil {
			w.ID = h.ID
		}
		w.Result, w.Reason, err = outcome(err)
		return err
	})
}

// outcome returns the result of a creation, or the error that concerns all others too.
func outcome(err error) (Result, string, error) {
	var e *client.Error
	switch {
	case err == nil:
		return Created, "", nil
	case errors.As(err, &e) && (e.Status == http.StatusBadRequest || e.Status == http.StatusUnprocessableEntity || e.Status == http.StatusConflict):
		return Failed, e.Message, nil
	}
	return New, "", err
}

// host returns the host of a URL, which becomes the name of a webhook without one.
func host(address string) string {
	if u, err := url.Parse(address); err == nil && u.Host != "" {
		return u.Host
	}
	return address
}

// shorten returns at most the first most bytes of a text, and cuts no character.
func shorten(s string, most int) string {
	if len(s) <= most {
		return s
	}
	return strings.ToValidUTF8(s[:most], "")
}
