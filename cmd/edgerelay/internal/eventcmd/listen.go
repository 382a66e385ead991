package eventcmd

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/catalogue"
	"github.com/omnisales/edgerelay/relay/input/spelling"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
	"github.com/omnisales/edgerelay/sdk/client"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

// Listen delivers live events to a receiver on this machine, which the gateway itself may not be able to reach. The
// gateway doesn't treat it as a webhook, so there are no retries and no log.
type Listen struct {
	Forward  string         `required:"" placeholder:"URL" help:"URL of the local server, such as http://localhost:3000/hook."`
	Events   []string       `default:"*" placeholder:"TYPE" help:"Event types: order.created, order.*, or * for all (*)."`
	Channels []string       `placeholder:"NAME" help:"Only events on one of these channels."`
	Secret   string         `placeholder:"whsec_…" help:"Signing secret. Default: a generated one, which is printed."`
	Timeout  time.Duration  `default:"30s" placeholder:"30s" help:"Timeout of a request (30s)."`
	After    string         `placeholder:"CURSOR" help:"Resume after this cursor of events tail -o json."`
	Remote   cli.Connection `embed:""`
}

// Help returns the text that follows the examples.
func (Listen) Help() string {
	return `Forwards each new event once, without retries, with the body and headers that a webhook would get, and prints the response. After a lost connection to the node it continues where it was.`
}

// Run forwards until ctx ends.
func (l *Listen) Run(ctx context.Context, s *cli.Session) error {
	f, err := l.forwarder()
	if err != nil {
		return err
	}
	if err := checkTypes(ctx, s, l.Events); err != nil {
		return err
	}
	if l.Secret == "" {
		fmt.Fprintf(s.Err, "signing secret of this session: %s (use --secret to set your own)\n", f.secret.Reveal())
	}
	fmt.Fprintf(s.Err, "forwarding %s to %s. Press Ctrl-C to stop\n", strings.Join(l.Events, ", "), l.Forward)
	for m, err := range s.Stream(ctx, client.StreamOptions{Kind: "event", After: l.After, Lost: func(err error) { lost(s, err) }}) {
		if err != nil {
			return err
		}
		if m.Event == nil || !f.matches(m.Event) {
			continue
		}
		got := f.forward(ctx, m.Event)
		if ctx.Err() != nil {
			return nil
		}
		if err := got.print(s); err != nil {
			return err
		}
	}
	return nil
}

// listenWebhookID is the webhook id in the deliveries of listen.
const listenWebhookID = "00000000-0000-4000-8000-000000000000"

// forwarder delivers to the local server in place of a webhook.
type forwarder struct {
	url      string
	id       string
	secret   *webhook.Secret
	http     *http.Client
	webhooks *registry.Registry // has only this webhook, so that events are matched as in the gateway
}

func (l *Listen) forwarder() (*forwarder, error) {
	forward := destination.EncodeURL(l.Forward)
	u, err := url.Parse(forward)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" {
		return nil, userinput.Mistake("--forward must be a URL such as http://localhost:3000/hook")
	}
	f := &forwarder{url: forward, id: listenWebhookID, webhooks: registry.New()}
	if l.Secret == "" {
		f.secret, err = webhook.NewSecret(rand.Reader)
	} else if f.secret, err = webhook.ParseSecret(l.Secret); err != nil {
		err = userinput.Mistake("--secret: " + err.Error())
	}
	if err != nil {
		return nil, err
	}
	f.webhooks.Put(&relay.Webhook{Ordinal: 1, ID: f.id, Tenant: 1, Active: true, Events: l.Events, Channels: l.Channels})
	// Like deliveries of the gateway: HTTP/1.1, without redirects and compression.
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.DisableCompression, transport.ForceAttemptHTTP2 = true, false
	f.http = &http.Client{Transport: transport, Timeout: l.Timeout, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	return f, nil
}

func (f *forwarder) matches(e *client.Event) bool {
	return len(f.webhooks.Match(nil, 1, e.Event, e.Channels, "")) > 0
}

// forwarded is the response of the receiver.
type forwarded struct {
	EventID    string  `json:"event_id"`
	Event      string  `json:"event"`
	StatusCode int     `json:"response_code"`
	Error      string  `json:"error,omitempty"`
	DurationMS float64 `json:"duration_ms"`
	Body       string  `json:"body"`
}

func (f *forwarder) forward(ctx context.Context, e *client.Event) (out forwarded) {
	out.EventID, out.Event = e.ID, e.Event
	started := time.Now()
	defer func() { out.DurationMS = float64(time.Since(started).Microseconds()) / 1000 }()
	resp, err := f.send(ctx, e, started.Unix())
	if err != nil {
		out.Error = err.Error()
		return out
	}
	defer resp.Body.Close()
	out.StatusCode = resp.StatusCode
	body, _ := io.ReadAll(io.LimitReader(resp.Body, 16<<10)) // an incomplete body is fine
	out.Body = string(body)
	return out
}

// send sends the request of a delivery. It sets header names directly, because net/http would change their case.
func (f *forwarder) send(ctx context.Context, e *client.Event, at int64) (*http.Response, error) {
	event := relay.Event{ID: e.ID, Type: e.Event, CreatedAt: e.CreatedAt.Unix(), Data: e.Data}
	body := event.AppendBody(nil)
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, f.url, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	stamp := strconv.FormatInt(at, 10)
	for name, value := range map[string]string{
		"User-Agent": "OmniSales-Webhook/1.0", "Content-Type": "application/json",
		"X-Webhook-ID": f.id, "X-Webhook-Timestamp": stamp, "X-Webhook-Signature": string(f.secret.AppendHex(nil, body)),
		"webhook-id": e.ID, "webhook-timestamp": stamp, "webhook-signature": string(f.secret.AppendV1(nil, e.ID, at, body)),
		"X-Webhook-Event": e.Event, "X-Webhook-Delivery": relay.DeliveryID(0, e.OrderingKey, e.ID, 0), "X-Webhook-Attempt": "1",
	} {
		req.Header[name] = []string{value}
	}
	if e.TraceParent != "" {
		req.Header["traceparent"] = []string{e.TraceParent}
	}
	return f.http.Do(req)
}

func (f *forwarded) print(s *cli.Session) error {
	if s.JSON {
		return json.NewEncoder(s.Out).Encode(f)
	}
	answer := f.Error
	if f.StatusCode != 0 {
		answer = fmt.Sprintf("%d %s  %.200s", f.StatusCode, http.StatusText(f.StatusCode), f.Body)
	}
	_, err := fmt.Fprintf(s.Out, "%-22s %s  %6.1f ms  → %s\n", f.Event, f.EventID, f.DurationMS, cli.StripControl(strings.TrimSpace(answer)))
	return err
}

// checkTypes returns an error if an event type doesn't exist. Otherwise, after a typo, listen would wait for events
// that never come.
func checkTypes(ctx context.Context, s *cli.Session, patterns []string) error {
	var known []string
	for t, err := range s.ListEventTypes(ctx) {
		if err != nil {
			return err
		}
		known = append(known, t.Name)
	}
	for _, pattern := range patterns {
		if !slices.ContainsFunc(known, func(name string) bool { return catalogue.PatternMatches(pattern, name) }) {
			return userinput.Mistake(fmt.Sprintf("unknown event type %q%s. `edgerelay event-types list` shows them; patterns such as order.* and * work too", pattern, spelling.DidYouMean(pattern, slices.Values(known))))
		}
	}
	return nil
}
