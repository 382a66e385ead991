// Package eventcmd has the commands that publish, list and follow events, and those for event types.
package eventcmd

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/sdk/client"
)

// Events has the commands on accepted events.
type Events struct {
	Remote cli.Connection `embed:""`

	List  eventListCmd  `cmd:"" help:"List accepted events, newest first."`
	Get   eventGetCmd   `cmd:"" help:"Show an event, its deliveries, and why other webhooks did not get it."`
	Tail  eventTailCmd  `cmd:"" help:"Follow new events and delivery attempts until Ctrl-C."`
	Erase eventEraseCmd `cmd:"" help:"Erase the data of events and their logged requests. The ids cannot be used again."`

	Refused eventRefusedCmd `cmd:"" help:"Count the events that were refused, by reason."`
}

type eventListCmd struct {
	Event    string       `placeholder:"TYPE" help:"Only events of this type."`
	Status   string       `enum:"delivered,waiting,failed,skipped," default:"" placeholder:"STATUS" help:"Only events that are delivered, waiting, failed or skipped. With --webhook: at that webhook."`
	Webhook  string       `placeholder:"NAME|ID" help:"Only events for this webhook."`
	Customer string       `placeholder:"ID" help:"Only events that name this customer."`
	Ref      cli.NonEmpty `placeholder:"VALUE" help:"Only events with this reference, such as an order id."`
	Text     string       `placeholder:"TEXT" help:"Only events whose data contains this text, or whose id or ordering key it is, ignoring case."`
	Since    cli.Time     `placeholder:"TIME" help:"Start: 2025-01-16T10:30:00Z, a date, Unix seconds, or an age such as 90m or 7d."`
	Until    cli.End      `placeholder:"TIME" help:"End, in the same forms."`
	Limit    int          `default:"50" placeholder:"N" help:"Maximum number of rows (50); 0 for all."`
}

// Run lists the events.
func (c *eventListCmd) Run(ctx context.Context, s *cli.Session) error {
	webhook, err := s.WebhookOrDeletedID(ctx, c.Webhook)
	if err != nil {
		return err
	}

	f := client.EventFilter{
		Event: c.Event, Summary: c.Status, WebhookID: webhook, Customer: c.Customer, Text: c.Text,
		Since: c.Since.Time, Until: c.Until.Time, Limit: c.Limit,
	}
	return c.print(s, c.find(ctx, s, f))
}

func (c *eventListCmd) print(s *cli.Session, events iter.Seq2[*client.Event, error]) error {
	return cli.PrintList(s, events, c.Limit, func(e *client.Event) client.Answer { return e.Answer },
		[]string{"ACCEPTED", "EVENT", "ID", "ORDERING KEY", "DELIVERIES", "REFERENCES"}, func(e *client.Event) []string {
			status := countByStatus(e)
			if c.Webhook != "" && !strings.Contains(status, c.Status) {
				status += ", 1 " + c.Status // the row has no delivery to that webhook
			}
			return []string{
				cli.LocalTime(e.AcceptedAt), e.Event, e.ID, cli.OrDash(e.OrderingKey), status,
				cli.OrDash(cli.References(e.References)),
			}
		})
}

func (c *eventListCmd) find(ctx context.Context, s *cli.Session, f client.EventFilter) iter.Seq2[*client.Event, error] {
	if c.Ref == "" {
		return s.ListEvents(ctx, f)
	}

	return s.FindEvents(ctx, string(c.Ref), f, func(w client.Warning) {
		if w.Code == "references_missing" {
			w.Message += " (--text instead of --ref)"
		}
		s.Warn(s.WarningTexts(w)...)
	})
}

// countByStatus counts what became of an event at its webhooks.
func countByStatus(e *client.Event) string {
	by := map[string]int{}
	for _, d := range e.Deliveries {
		by[statusOf(&d)+cli.Unless(!d.WillResend, " (will be resent)")]++
	}
	if e.FailedFilters > by["failed"]+by["waiting"] { // events from before 0.6.0 have no deliveries for them
		by["failed"] += e.FailedFilters
	}
	return cmp.Or(joinCounts(by), "skipped")
}

func statusOf(d *client.Delivery) string {
	if d.PluginFailed {
		return "failed"
	}
	return cli.DeliveryStatus(d.Status, d.Plugins...)
}

// joinCounts returns a text such as "1 failed, 2 waiting".
func joinCounts(counts map[string]int) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, strconv.Itoa(counts[name])+" "+name)
	}
	return strings.Join(parts, ", ")
}

type eventGetCmd struct {
	ID          string `arg:"" help:"Id of the event."`
	OrderingKey string `placeholder:"KEY" help:"Ordering key of the event, if several events have this id."`
	Webhook     string `placeholder:"NAME|ID" help:"Say why this webhook did not get the event, whatever it is subscribed to."`
}

var whyDataDeleted = map[string]string{
	"erased":     "the data was erased",
	"disk_space": "the data was deleted early, with any failed deliveries, to stay within --retention-bytes",
}

// Run shows the event.
func (c *eventGetCmd) Run(ctx context.Context, s *cli.Session) error {
	webhook, err := s.OptionalWebhookID(ctx, c.Webhook)
	if err != nil {
		return err
	}
	e, err := s.ExplainEvent(ctx, c.ID, c.OrderingKey, webhook)
	if err != nil {
		return err
	}
	return s.Print(e.Answer, func(w io.Writer) {
		cli.PrintPairs(w, "id", e.ID, "event", e.Event, "response to", e.ResponseTo,
			"created", cli.LocalTime(e.CreatedAt), "accepted", cli.LocalTime(e.AcceptedAt),
			"ordering key", e.OrderingKey, "channels", strings.Join(e.Channels, ", "), "customer", e.Customer,
			"traceparent", e.TraceParent)

		var data bytes.Buffer
		if e.DataDeleted != "" {
			fmt.Fprintln(w, whyDataDeleted[e.DataDeleted])
		} else if json.Indent(&data, e.Data, "", "  ") == nil {
			fmt.Fprintf(w, "%s\n", data.Bytes())
		}
		switch {
		case len(e.Deliveries) > 0:
			printDeliveries(w, e, webhookNames(ctx, s, e.Deliveries))
		case e.NotSent != nil && len(e.NotSent)+len(e.NotSentMore) == 0:
			fmt.Fprintln(w, "no webhook was subscribed to this event, unless it has been deleted since")
		default:
			fmt.Fprintln(w, "no webhook got this event")
		}
		printNotSent(w, e)
	})
}

func printDeliveries(w io.Writer, e *client.Event, names map[string]string) {
	t := cli.NewTable(w, "DELIVERY", "WEBHOOK", "STATUS", "ATTEMPTS", "NEXT", "PLUGINS", "WEBHOOK NAME", "REASON")
	for _, d := range e.Deliveries {
		status := statusOf(&d) + cli.Unless(!d.Dismissed, ", dismissed") + cli.WillResend(d.WillResend)
		t.Row(d.ID, d.WebhookID, status, strconv.Itoa(d.Attempts), cli.LocalTime(d.NextAttemptAt), cli.OrDash(cli.ChainDecisions(d.Plugins)), cli.OrDash(names[d.WebhookID]), cli.OrDash(reasonOf(&d, e.DataDeleted == "erased")))
	}
	_ = t.Flush() // w is a buffer
}

// printNotSent prints why webhooks did not get the event.
func printNotSent(w io.Writer, e *client.Event) {
	others := slices.DeleteFunc(slices.Clone(e.NotSent), func(n client.NotSent) bool {
		// The failure of a filter from before 0.6.0 has only the code of its error.
		return slices.ContainsFunc(e.Deliveries, func(d client.Delivery) bool {
			return d.WebhookID == n.WebhookID && d.Error != string(relay.AttemptFilter)
		})
	})
	if len(others) > 0 {
		fmt.Fprintln(w)
		t := cli.NewTable(w, "OTHER WEBHOOK", "STATUS", "WEBHOOK NAME", "REASON")
		for _, n := range others {
			t.Row(n.WebhookID, statusWithoutDelivery(n.Reason), cli.StripControl(n.WebhookName), cli.StripControl(n.Message))
		}
		_ = t.Flush() // w is a buffer
	}
	for _, reason := range slices.Sorted(maps.Keys(e.NotSentMore)) {
		n := e.NotSentMore[reason]
		fmt.Fprintf(w, "%s for %d other %s (reason: %s). To ask about one, add --webhook NAME\n",
			statusWithoutDelivery(reason), n, cli.Plural(n, "webhook", "webhooks"), strings.ReplaceAll(reason, "_", " "))
	}
}

// statusWithoutDelivery returns the status of an event that has no delivery to a webhook for this reason.
func statusWithoutDelivery(reason string) string {
	if reason == "filter_failed" {
		return "failed"
	}
	return "skipped"
}

// reasonOf returns why a delivery has not arrived, or what its response has become.
func reasonOf(d *client.Delivery, isErased bool) string {
	switch {
	case d.Waiting != nil:
		return cli.StripControl(cli.WithLocalTimes(d.Waiting.Message))
	case d.Status == "superseded":
		return "replaced by " + cli.StripControl(d.SupersededBy)
	case d.Status == "succeeded" && len(d.ResponseEventIDs) > 0:
		return "the response became " + cli.StripControl(strings.Join(d.ResponseEventIDs, ", "))
	case d.SkippedBy != "":
		return "skipped by " + cli.StripControl(d.SkippedBy)
	case d.Status == "cancelled" && d.DeletedWebhook != nil && !isErased:
		return "the webhook was deleted while the event was waiting"
	case d.Status == "cancelled":
		return "the sender skipped it, the webhook was deleted, or the event was erased"
	case d.Status == "filtered" && len(d.Plugins) > 0:
		last := d.Plugins[len(d.Plugins)-1]
		return "plugin " + last.Name + ": " + cli.StripControl(cmp.Or(last.Reason, "left the event out"))
	case d.PluginFailed && d.Error == "":
		return "a plugin had an error"
	case d.Status == "filtered" && d.Error == "":
		return "a plugin or the filter left the event out"
	case d.ResponseExcerpt != "" && d.Error != "":
		return cli.FailureReason(d.ResponseCode, d.Error) + ": " + cli.StripControl(d.ResponseExcerpt)
	}
	return cli.FailureReason(d.ResponseCode, d.Error)
}

// webhookNames returns the names of the deliveries' webhooks by id. It leaves out those that can't be read.
func webhookNames(ctx context.Context, s *cli.Session, deliveries []client.Delivery) map[string]string {
	wanted, names := map[string]bool{}, map[string]string{}
	for _, d := range deliveries {
		wanted[d.WebhookID] = true
		if d.DeletedWebhook != nil {
			names[d.WebhookID] = cli.DescribeDeleted(d.DeletedWebhook)
		}
	}
	for w, err := range s.ListWebhooks(ctx) {
		if err != nil {
			break
		}
		if wanted[w.ID] {
			names[w.ID] = w.Name
		}
		if len(names) == len(wanted) {
			break
		}
	}
	return names
}

type eventTailCmd struct {
	Event   string `placeholder:"TYPE" help:"Only events of this type: order.created, order.* or *. Default: all, and system events too."`
	Webhook string `placeholder:"NAME|ID" help:"Only events and attempts of this webhook."`
	Only    string `enum:"event,attempt," default:"" placeholder:"KIND" help:"Only events (event) or attempts (attempt). Default: both."`
	After   string `placeholder:"CURSOR" help:"Resume after this cursor."`
}

// Help explains the JSON output.
func (eventTailCmd) Help() string {
	return `With -o json each line is {"kind":"event"|"attempt","cursor":…,"data":…}. To resume later, give the last cursor as --after.`
}

// Run prints the stream until ctx ends.
func (c *eventTailCmd) Run(ctx context.Context, s *cli.Session) error {
	webhook, err := s.OptionalWebhookID(ctx, c.Webhook)
	if err != nil {
		return err
	}
	for m, err := range s.Stream(ctx, client.StreamOptions{Kind: c.Only, Event: c.Event, WebhookID: webhook, After: c.After, Lost: func(err error) { lost(s, err) }}) {
		if err != nil {
			return err
		}
		if err := tail(s, m); err != nil {
			return err
		}
	}
	return nil
}

func tail(s *cli.Session, m *client.Message) error {
	if !s.JSON {
		_, err := fmt.Fprintln(s.Out, tailed(m))
		return err
	}
	line := tailLine{Kind: "event", Cursor: m.Cursor}
	if m.Event != nil {
		line.Data = m.Event.Raw
	} else {
		line.Kind, line.Data = "attempt", m.Attempt.Raw
	}
	e := json.NewEncoder(s.Out)
	e.SetEscapeHTML(false)
	return e.Encode(line)
}

type tailLine struct {
	Kind   string          `json:"kind"`
	Cursor string          `json:"cursor"`
	Data   json.RawMessage `json:"data"`
}

func tailed(m *client.Message) string {
	if e := m.Event; e != nil {
		return fmt.Sprintf("%s  event    %-22s %s  %s", e.AcceptedAt.Local().Format("15:04:05.000"), e.Event, e.ID, matchedText(e.Matched, e.Customer))
	}
	a := m.Attempt
	line := fmt.Sprintf("%s  attempt  %-22s %s  webhook %s, attempt %d: %s in %.1f ms", a.CreatedAt.Local().Format("15:04:05.000"), a.Event, a.EventID, a.WebhookID, a.Attempt, cli.Outcome(a), a.DurationMS)
	if a.Batch != nil && a.Batch.Size > 1 {
		line += fmt.Sprintf(", in a batch of %d", a.Batch.Size)
	}
	if a.Error != "" {
		line += ", " + cli.StripControl(a.Error)
	}
	return line
}

// lost prints why the stream is reconnecting.
func lost(s *cli.Session, err error) {
	fmt.Fprintf(s.Err, "connection lost, reconnecting: %s\n", cli.StripControl(cli.Explain(err).Error()))
}
