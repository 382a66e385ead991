package deliver

import (
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/mail"
	"github.com/omnisales/edgerelay/relay/internal/deliver/mail/mailtest"
	"github.com/omnisales/edgerelay/relay/internal/deliver/sender"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// effects are what the engine does after the only attempt of a delivery, if the webhook has AutoReplay.
type effects struct {
	succeeds bool // the delivery has succeeded
	replays  bool // the dead letter will be resent automatically
	outage   bool // the dead letter is listed as part of an outage
	slows    bool // the webhook's concurrency is lowered
	pauses   bool // Retry-After is respected
}

func TestEffectsOfHTTPStatuses(t *testing.T) {
	// The first row that has a status applies.
	table := []struct {
		from, to int
		want     effects
	}{
		{200, 299, effects{succeeds: true}},
		{408, 408, effects{replays: true}},
		{429, 429, effects{replays: true, slows: true, pauses: true}},
		{400, 400, effects{}},
		{409, 409, effects{}},
		{412, 413, effects{}},
		{422, 422, effects{}},
		{300, 499, effects{replays: true}},
		{503, 503, effects{replays: true, outage: true, slows: true, pauses: true}},
		{502, 502, effects{replays: true, outage: true, slows: true}},
		{504, 504, effects{replays: true, outage: true}}, // like a timeout
		{500, 999, effects{replays: true}},
	}
	tested := map[int]bool{}
	for _, row := range table {
		for status := row.from; status <= row.to; status++ {
			if tested[status] {
				continue
			}
			tested[status] = true
			got, _ := effectsOf(t, httpWebhook(), sender.Preparer{Client: fixedClient{status: status}})
			if got != row.want {
				t.Errorf("status %d: got %+v, want %+v", status, got, row.want)
			}
		}
	}
}

func TestEffectsOfTransportErrors(t *testing.T) {
	down, other := effects{replays: true, outage: true}, effects{replays: true}
	for text, want := range map[relay.AttemptCode]effects{
		relay.AttemptTimeout:                                      down,
		relay.AttemptConnectionRefused:                            down,
		relay.AttemptConnectionReset:                              down,
		relay.AttemptConnectionFailed:                             down,
		relay.AttemptDNS:                                          down,
		relay.AttemptProxy:                                        down,
		"tls: the peer ended the connection during the handshake": down,
		"tls: the certificate has expired":                        other,
		relay.AttemptDestinationRefused:                           other,
		relay.AttemptProtocol:                                     other,
	} {
		client := fixedClient{err: new(relay.ParseAttemptError(string(text)))}
		got, _ := effectsOf(t, httpWebhook(), sender.Preparer{Client: client})
		if got != want {
			t.Errorf("%s: got %+v, want %+v", text, got, want)
		}
	}
}

// An identity provider can be down or ask to wait, but it cannot reject an event or slow a webhook down.
func TestEffectsOfTokenErrors(t *testing.T) {
	down, other := effects{replays: true, outage: true}, effects{replays: true}
	for provider, want := range map[fixedClient]effects{
		{err: wire.NewError(relay.AttemptTimeout, "")}:            down,
		{err: wire.NewError(relay.AttemptConnectionRefused, "")}:  down,
		{err: wire.NewError(relay.AttemptDestinationRefused, "")}: other,
		{status: 200}: other, // without a token
		{status: 302}: other,
		{status: 401}: other,
		{status: 410}: other,
		{status: 429}: {replays: true, pauses: true},
		{status: 500}: other,
		{status: 502}: down,
		{status: 503}: {replays: true, outage: true, pauses: true},
		{status: 504}: down,
	} {
		w := httpWebhook()
		w.Auth = &relay.Auth{Type: relay.AuthOAuth2, TokenURL: "https://id.example/token", Secret: sealed("secret")}
		if got, o := effectsOf(t, w, sender.Preparer{Client: provider}); got != want || o.StatusCode != 0 {
			t.Errorf("%s: got %+v and status %d, want %+v", o.Error, got, o.StatusCode, want)
		}
	}
}

// SMTP's codes look like HTTP's, but 4xx is temporary and 5xx is permanent.
func TestEffectsOfSMTPReplies(t *testing.T) {
	down, busy := effects{replays: true, outage: true}, effects{replays: true, outage: true, slows: true}
	for _, c := range []struct {
		command string
		code    int
		want    effects
	}{
		{"", 250, effects{succeeds: true}},
		{mailtest.Greeting, 421, busy},
		{"MAIL", 421, busy},
		{".", 432, busy},
		{"RCPT", 450, down},
		{"MAIL", 451, down},
		{"DATA", 452, busy},
		{"RCPT", 455, down},
		{"RCPT", 410, down},
		{"DATA", 502, effects{}},
		{"RCPT", 503, effects{}},
		{"RCPT", 504, effects{}},
		{"RCPT", 550, effects{}},
		{mailtest.Greeting, 554, effects{replays: true}}, // about the node, not about the mail
		{mailtest.Greeting, 250, effects{replays: true}}, // not a valid greeting, so no mail is sent
	} {
		address, _ := mailtest.Serve(t, c.command, fmt.Sprint(c.code, " because"))
		server, err := mail.NewServer(mail.Options{URL: "smtp://" + address + "?tls=off", From: "alerts@example.com"})
		if err != nil {
			t.Fatal(err)
		}
		w := &relay.Webhook{URL: "mailto:ops@example.com", Format: "text"}
		got, o := effectsOf(t, w, sender.Preparer{Client: fixedClient{}, Mail: server})
		if got != c.want || o.StatusCode != c.code {
			t.Errorf("%d to %s: got %+v and code %d, want %+v", c.code, c.command, got, o.StatusCode, c.want)
		}
	}
}

func TestMailFailsWithoutAMailServer(t *testing.T) {
	got, o := effectsOf(t, &relay.Webhook{URL: "mailto:ops@example.com"}, sender.Preparer{Client: fixedClient{}})
	if got != (effects{replays: true}) || !strings.Contains(o.Error, "--smtp-url") {
		t.Errorf("got %+v and the error %q", got, o.Error)
	}
}

func httpWebhook() *relay.Webhook {
	return &relay.Webhook{URL: "https://receiver.example/", Secret: sealed(secretA)}
}

// fixedClient ends every request in the same way. Every response asks for a pause of a minute.
type fixedClient struct {
	status int
	err    *relay.AttemptError
}

func (c fixedClient) Do(_ *wire.Request, resp *wire.Response) *relay.AttemptError {
	resp.Status, resp.RetryAfter = c.status, "60"
	return c.err
}

// withoutSubscribers is a Registry in which no webhook receives system events.
type withoutSubscribers struct{ withoutPlugins }

func (withoutSubscribers) Match([]relay.Target, uint32, string, []string, string) []relay.Target {
	return nil
}

func (withoutSubscribers) ApplyFilters([]relay.Target, string, []byte) ([]relay.Target, []uint32, uint64) {
	return nil, nil, 0
}

// effectsOf delivers one event with a new engine. opt has the engine's Client and Mail.
func effectsOf(t *testing.T, w *relay.Webhook, sending sender.Preparer) (got effects, o *relay.Outcome) {
	t.Helper()
	opt := Options{Preparer: sending, Down: func(*relay.Webhook, time.Time) {}, Abort: func() {}}
	w.Tenant = 1
	w.Ordinal = 1
	w.Active = true
	w.AutoReplay = true
	w.TimeoutSeconds, w.MaxRetries, w.MaxInFlight = 600, 1, 2
	var now atomic.Int64 // in unix seconds
	now.Store(1_700_000_000)
	opt.Now = func() time.Time { return time.Unix(now.Load(), 0) }
	opt.Registry = withoutSubscribers{withoutPlugins{webhookMap{webhooks: map[uint32]*relay.Webhook{1: w}}}}
	opt.Keys, opt.FieldAAD = plain{}, func(uint32, string, string) []byte { return nil }
	opt.TenantName = func(uint32) string { return "default" }
	opt.Settings = func(uint32) *relay.Settings { return &relay.Settings{} }
	opt.Plugins, opt.Logger = script{}, slog.New(slog.DiscardHandler)
	opt.MaxInFlight, opt.MaxPerHost, opt.MaxRetryAfter = 8, 8, time.Hour
	e := New(opt)
	defer e.Close()

	partition := memoryPartition{outcomes: make(chan *relay.Outcome, 1)}
	d := e.StartDispatcher(partition, 1).(*Dispatcher)
	event := &relay.Event{Sequence: 1, Tenant: 1, ID: "evt_1", Type: "order.created", Data: []byte("{}")}
	event.Targets = []relay.Target{{Webhook: 1}}
	d.Applied(&partitionstate.Result{Events: []*relay.Event{event}})
	o = <-partition.outcomes
	d.Stop()
	e.awaitAttempts(t.Context(), func(*delivery) bool { return true })

	got.succeeds, got.replays = o.State == relay.Succeeded, o.AwaitsResend
	got.outage = relay.Unavailable(o.StatusCode, o.Error)
	limits := e.Quotas.Limits(1)
	got.pauses = limits.ResumesAt().After(opt.Now())
	now.Add(3600)
	limits.Start(opt.Now(), true)
	reached, _ := limits.Check(1)
	got.slows = reached != ""
	limits.Finish()
	return got, o
}

// Failures for which nothing was sent say nothing about the receiver.
func TestFailureWithoutARequestIsNotAnOutage(t *testing.T) {
	for _, err := range []string{"plugin: timeout", "expired: why"} {
		if relay.Unavailable(0, err) {
			t.Errorf("%q counts as an outage", err)
		}
	}
}
