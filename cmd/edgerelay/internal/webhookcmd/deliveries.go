package webhookcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/sdk/client"
)

type webhookTestCmd struct {
	ID    string `arg:"" name:"webhook" help:"Name or id of the webhook."`
	Event string `placeholder:"TYPE" help:"Event type whose sample is sent. Default: the first type of the webhook that has a sample."`
}

// Run sends a test event.
func (c *webhookTestCmd) Run(ctx context.Context, s *cli.Session) error {
	id, err := s.WebhookID(ctx, c.ID)
	if err != nil {
		return err
	}
	a, err := s.TestWebhook(ctx, id, c.Event)
	if err != nil {
		return err
	}
	err = s.Print(a.Answer, func(w io.Writer) {
		fmt.Fprintf(w, "%s %s  %s in %.1f ms\n", a.Event, a.EventID, cli.Outcome(a), a.DurationMS)
		if a.Error == "" && a.Rule != "" {
			fmt.Fprintf(w, "the rule %s is true\n", a.Rule)
		}
		for i := range a.Plugins {
			cli.PrintRun(w, &a.Plugins[i])
		}
		if a.Response != nil && a.Response.Body != "" {
			fmt.Fprintf(w, "%.500s\n", cli.StripControl(a.Response.Body))
		}
	})
	if err == nil && a.Status == "failed" {
		err = errors.New("the test delivery failed: " + cli.FailureReason(a.ResponseCode, a.Error))
	}
	return err
}

type webhookLogsCmd struct {
	ID           string   `arg:"" name:"webhook" help:"Name or id of the webhook."`
	Status       string   `enum:"delivered,failed,skipped," default:"" placeholder:"STATUS" help:"Only attempts with this result: delivered, failed or skipped."`
	Event        string   `placeholder:"TYPE" help:"Only events of this type."`
	EventID      string   `placeholder:"ID" help:"Only this event."`
	ResponseCode int      `placeholder:"CODE" help:"Only attempts with this HTTP status."`
	Text         string   `placeholder:"TEXT" help:"Only events whose data contains this text, in any case."`
	Since        cli.Time `placeholder:"TIME" help:"Start: 2025-01-16T10:30:00Z, a date, Unix seconds, or an age such as 90m or 7d."`
	Until        cli.End  `placeholder:"TIME" help:"End, in the same forms."`
	Limit        int      `default:"50" placeholder:"N" help:"Maximum number of rows (50); 0 for all."`
	PluginBodies bool     `help:"With -o json: the input and output of each plugin."`
	Requests     bool     `help:"Also show the method, URL, Content-Type and body of each request, and the response."`
}

// attemptStatuses has the API's values for those of --status.
var attemptStatuses = map[string]string{"delivered": "succeeded", "skipped": "filtered"}

// Run lists the attempts.
func (c *webhookLogsCmd) Run(ctx context.Context, s *cli.Session) error {
	f := client.AttemptFilter{
		Status: cmp.Or(attemptStatuses[c.Status], c.Status), Event: c.Event, EventID: c.EventID,
		ResponseCode: c.ResponseCode, Text: c.Text, Since: c.Since.Time, Until: c.Until.Time,
		Limit: c.Limit, PluginBodies: c.PluginBodies,
	}
	id, err := s.WebhookOrDeletedID(ctx, c.ID)
	if err != nil {
		return err
	}

	onlyByEvent := client.AttemptFilter{EventID: c.EventID, Limit: c.Limit, PluginBodies: c.PluginBodies}
	if c.EventID != "" && f == onlyByEvent {
		s.IfListIsEmpty = "no attempt was made for this event, or the event is not stored; to see why, run " +
			s.Command("events", "get", c.EventID)
	}

	columns := []string{
		"TIME", "STATUS", "CODE", "ATTEMPT", "MS", "NODE", "EVENT", "EVENT ID", "REFERENCES", "PLUGINS",
		"REASON AND LOG",
	}
	return cli.PrintList(s, s.ListAttempts(ctx, id, f), c.Limit, func(a *client.Attempt) client.Answer { return a.Answer },
		columns, func(a *client.Attempt) []string {
			notes := attemptNotes(a)
			if c.Requests && a.Request != nil {
				notes = append(notes, requestLines(a.Request)...)
				notes = append(notes, responseLines(a.Response)...)
			}
			return append([]string{
				cli.LocalTime(a.CreatedAt), cli.AttemptStatus(a),
				cli.OrDash(a.ResponseCode), strconv.Itoa(a.Attempt),
				strconv.FormatFloat(a.DurationMS, 'f', 1, 64), cli.OrDash(a.Node), a.Event, a.EventID,
				cli.OrDash(cli.References(a.References)), cli.OrDash(cli.ChainDecisions(a.Plugins)),
			}, notes...)
		})
}

// requestLines returns a request's method, URL and Content-Type, and then the lines of its body.
func requestLines(r *client.Exchange) []string {
	body := r.Body
	if r.BodyBase64 != "" {
		body = "Base64: " + r.BodyBase64
	}
	lines := []string{cli.StripControl(strings.TrimSpace(r.Method + " " + r.URL + "  " + r.Headers["Content-Type"]))}
	if r.URLIncomplete {
		lines = append(lines, "Plugins may have added a path or a query to this URL")
	}
	if r.URLMissing != "" {
		lines = append(lines, "URL not available: "+cli.StripControl(r.URLMissing))
	}
	if r.BodyMissing != "" {
		lines = append(lines, "Body not available: "+cli.StripControl(r.BodyMissing))
	}
	for line := range strings.Lines(body) {
		lines = append(lines, cli.StripControl(strings.TrimRight(line, "\r\n")))
	}
	return lines
}

// responseLines returns the lines of a response's body. r may be nil.
func responseLines(r *client.Exchange) (lines []string) {
	if r == nil || r.Body == "" {
		return nil
	}

	text := "Response: " + r.Body
	if r.BodyEncoding != "" {
		text = "Response in Base64: " + r.Body
	}
	if r.Truncated {
		text += "…"
	}
	for line := range strings.Lines(text) {
		lines = append(lines, cli.StripControl(strings.TrimRight(line, "\r\n")))
	}
	return lines
}

// attemptNotes returns why an attempt failed or a plugin dropped or failed and which batch it was in, or "-", and
// then the plugins' log lines.
func attemptNotes(a *client.Attempt) []string {
	reason := a.Error
	var logs []string
	for _, r := range a.Plugins {
		reason = cmp.Or(reason, r.Reason)
		for _, l := range r.Logs {
			logs = append(logs, fmt.Sprintf("%s  %s: %s", r.Name, l.Level, cli.StripControl(l.Message)))
		}
	}
	if reason == "" && a.Rule != "" {
		reason = "the rule " + a.Rule + " is true"
	}
	if a.Batch != nil && a.Batch.Size > 1 {
		batch := fmt.Sprintf("in a batch of %d (%s)", a.Batch.Size, a.Batch.ID)
		reason = strings.TrimPrefix(reason+", "+batch, ", ")
	}
	return append([]string{cli.OrDash(reason)}, logs...)
}

type webhookStatsCmd struct {
	ID     string   `arg:"" name:"webhook" help:"Name or id of the webhook."`
	Window string   `enum:"1h,24h,7d," default:"" placeholder:"WINDOW" help:"Time window: 1h, 24h or 7d (24h)."`
	Since  cli.Time `placeholder:"TIME" help:"Start, instead of a window: 2025-01-16T10:30:00Z, a date, Unix seconds, or an age such as 90m or 7d."`
	Until  cli.Time `placeholder:"TIME" help:"End, in the same forms. Default: now."`
}

// Run prints the statistics.
func (c *webhookStatsCmd) Run(ctx context.Context, s *cli.Session) error {
	span := !c.Since.IsZero() || !c.Until.IsZero()
	if span && c.Window != "" {
		return userinput.Mistake("use either --window, or --since and --until")
	}
	id, err := s.WebhookID(ctx, c.ID)
	if err != nil {
		return err
	}
	var n *client.Stats
	if span {
		n, err = s.GetStatsBetween(ctx, id, c.Since.Time, c.Until.Time)
	} else {
		n, err = s.GetStats(ctx, id, c.Window)
	}
	if err != nil {
		return err
	}
	return s.Print(n.Answer, func(w io.Writer) {
		webhook, err := s.GetWebhook(ctx, id)
		if err != nil { // the statistics are still useful
			webhook = &client.Webhook{Status: n.Status}
		}

		state, reason := cli.StateOf(webhook)
		cli.PrintPairs(w,
			"status", state, "reason", reason, "advice", webhook.State.Advice,
			"next attempt", cli.Unless(n.NextAttemptAt.Before(time.Now()), cli.LocalTime(n.NextAttemptAt)),
			"window", n.Window, "since", cli.LocalTime(n.Since), "until", cli.LocalTime(n.Until),
			"deliveries", fmt.Sprint(n.Deliveries), "delivered", fmt.Sprint(n.Succeeded),
			"waiting", fmt.Sprint(n.Pending), "failed", fmt.Sprint(n.Failed),
			"skipped", fmt.Sprint(n.Filtered+n.Cancelled+n.Superseded),
			"of those, replaced", cli.Unless(n.Superseded == 0, fmt.Sprint(n.Superseded)),
			"filter errors", fmt.Sprint(n.FilterErrors),
			"attempts", fmt.Sprint(n.Attempts), "failed attempts", fmt.Sprint(n.FailedAttempts),
			"success rate", number(n.SuccessRate, 100, " %"),
			"response time", number(n.AverageResponseTimeMS, 1, " ms on average"),
			"p50", number(n.P50, 1, " ms"), "p95", number(n.P95, 1, " ms"), "p99", number(n.P99, 1, " ms"))

		for _, code := range slices.Sorted(maps.Keys(n.ByStatusCode)) {
			fmt.Fprintf(w, "HTTP %s: %d\n", code, n.ByStatusCode[code])
		}
		for _, event := range slices.Sorted(maps.Keys(n.ByEvent)) {
			e := n.ByEvent[event]
			replaced := cli.Unless(e.Superseded == 0, fmt.Sprint(", replaced ", e.Superseded))
			fmt.Fprintf(w, "%s: deliveries %d, delivered %d, failed %d%s\n",
				event, e.Deliveries, e.Succeeded, e.Failed, replaced)
		}
		printBacklogs(w, n.Groups)
	})
}

// printBacklogs prints the groups with the most waiting deliveries, unless all of them are short.
func printBacklogs(w io.Writer, groups []client.GroupBacklog) {
	const worthNaming = 10 // a busy webhook always has a few waiting deliveries
	if len(groups) == 0 || groups[0].Waiting < worthNaming {
		return
	}

	fmt.Fprintln(w, "\nLongest backlogs:")
	table := cli.NewTable(w, "WAITING", "GROUP")
	for _, group := range groups {
		table.Row(fmt.Sprint(group.Waiting), cmp.Or(group.Name, "(no group)"))
	}
	table.Flush() // w is a buffer
}

func number(v *float64, times float64, unit string) string {
	if v == nil {
		return ""
	}
	return fmt.Sprintf("%.1f%s", *v*times, unit)
}

type webhookGiveUpCmd struct {
	ID      string `arg:"" name:"webhook" help:"Name or id of the webhook."`
	EventID string `arg:"" name:"event-id" help:"Id of the event."`
	Key     string `name:"ordering-key" placeholder:"KEY" help:"Ordering key of the event, if several events have this id."`
}

// Run gives up a delivery.
func (c *webhookGiveUpCmd) Run(ctx context.Context, s *cli.Session) error {
	id, err := s.WebhookID(ctx, c.ID)
	if err != nil {
		return err
	}
	d, err := s.GiveUp(ctx, id, c.EventID, c.Key)
	if err != nil {
		return err
	}
	return s.Print(d.Answer, func(w io.Writer) {
		fmt.Fprintf(w, "gave up %s. It is a failed delivery now, which you can resend\n", cli.StripControl(c.EventID))
	})
}

func count(conditions ...bool) (n int) {
	for _, c := range conditions {
		if c {
			n++
		}
	}
	return n
}

type webhookRotateCmd struct {
	ID     string              `arg:"" name:"webhook" help:"Name or id of the webhook."`
	Grace  *userinput.Duration `placeholder:"24h" help:"How long the old secret stays valid (24h); 0s ends it now."`
	Finish bool                `help:"End the grace period of the last rotation now."`
}

// Run rotates the secret.
func (c *webhookRotateCmd) Run(ctx context.Context, s *cli.Session) error {
	if c.Finish && c.Grace != nil {
		return userinput.Mistake("use either --finish or --grace")
	}
	id, err := s.WebhookID(ctx, c.ID)
	if err != nil {
		return err
	}
	if c.Finish {
		return s.ShowWebhook(s.FinishRotation(ctx, id))
	}
	return s.ShowWebhook(s.RotateSecret(ctx, id, time.Duration(*cmp.Or(c.Grace, new(userinput.Duration(-1))))))
}
