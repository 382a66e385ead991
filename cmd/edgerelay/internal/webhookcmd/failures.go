package webhookcmd

import (
	"context"
	"fmt"
	"io"
	"strconv"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/userinput"
	"github.com/omnisales/edgerelay/sdk/client"
)

type webhookFailuresCmd struct {
	ID           string   `arg:"" name:"webhook" help:"Name or id of the webhook."`
	Causes       bool     `help:"Count the deliveries that can be replayed, by HTTP status and error."`
	Status       string   `enum:"dead,replaying,replayed," default:"" placeholder:"STATUS" help:"Only dead, replaying or replayed deliveries."`
	Event        string   `placeholder:"TYPE" help:"Only events of this type, or order.*."`
	ResponseCode int      `placeholder:"CODE" help:"Only deliveries whose last attempt got this HTTP status."`
	Error        string   `placeholder:"ERROR" help:"Only deliveries that failed with this error, such as timeout."`
	Since        cli.Time `placeholder:"TIME" help:"Deliveries that failed since then: 2025-01-16T10:30:00Z, a date, Unix seconds, or an age such as 90m or 7d."`
	Until        cli.Time `placeholder:"TIME" help:"Deliveries that failed until then, in the same forms."`
	Limit        int      `default:"50" placeholder:"N" help:"Maximum number of rows (50); 0 for all."`
}

// Run lists the failed deliveries, or their causes.
func (c *webhookFailuresCmd) Run(ctx context.Context, s *cli.Session) error {
	id, err := s.WebhookID(ctx, c.ID)
	if err != nil {
		return err
	}
	f := client.FailureFilter{Status: c.Status, Event: c.Event, ResponseCode: c.ResponseCode, Error: c.Error, Since: c.Since.Time, Until: c.Until.Time, Limit: c.Limit}
	if c.Causes {
		return showCauses(ctx, s, id, f)
	}
	return cli.PrintList(s, s.FindFailures(ctx, id, f), c.Limit, func(f *client.Failure) client.Answer { return f.Answer },
		[]string{"ID", "STATUS", "FAILED", "ATTEMPTS", "CODE", "EVENT", "EVENT ID", "ERROR"}, func(f *client.Failure) []string {
			return []string{f.ID, f.Status, cli.LocalTime(f.FailedAt), strconv.Itoa(f.Attempts), cli.OrDash(f.LastResponseCode), f.Event, f.EventID, cli.OrDash(f.LastError)}
		})
}

func showCauses(ctx context.Context, s *cli.Session, webhookID string, f client.FailureFilter) error {
	causes, err := s.GetFailureCauses(ctx, webhookID, f)
	if err != nil {
		return err
	}
	if causes.AtLeast {
		s.PrintWarnings([]client.Warning{{Message: "there are more failed deliveries; only the newest ones are counted"}})
	}
	return s.Print(causes.Answer, func(w io.Writer) {
		t := cli.NewTable(w, "COUNT", "CODE", "FIRST", "LAST", "ERROR", "RESPONSE")
		for _, c := range causes.Causes {
			t.Row(strconv.Itoa(c.Count), cli.OrDash(c.ResponseCode), cli.LocalTime(c.FirstFailedAt), cli.LocalTime(c.LastFailedAt), cli.OrDash(c.Error), cli.OrDash(fmt.Sprintf("%.80s", c.ResponseExcerpt)))
		}
		t.Flush() // w is a buffer
	})
}

type webhookReplayCmd struct {
	ID           string   `arg:"" name:"webhook" help:"Name or id of the webhook."`
	Failures     []string `arg:"" optional:"" name:"failure" help:"Ids of failed deliveries (fail_…), as webhooks failures lists them."`
	All          bool     `help:"Replay all failed deliveries."`
	Since        cli.Time `placeholder:"TIME" help:"Deliveries that failed since then: 2025-01-16T10:30:00Z, a date, Unix seconds, or an age such as 90m or 7d."`
	Until        cli.Time `placeholder:"TIME" help:"Deliveries that failed until then, in the same forms."`
	ResponseCode int      `placeholder:"CODE" help:"Only deliveries whose last attempt got this HTTP status."`
	Error        string   `placeholder:"ERROR" help:"Only deliveries that failed with this error, such as timeout. webhooks failures --causes lists the errors."`
	AsAccepted   bool     `help:"Use the settings and plugins that the webhook had when the event was accepted."`
	bulkFlags    `embed:""`
}

// Run replays failed deliveries.
func (c *webhookReplayCmd) Run(ctx context.Context, s *cli.Session) error {
	span := !c.Since.IsZero() || !c.Until.IsZero()
	if n := count(len(c.Failures) > 0, span, c.All); n != 1 {
		return userinput.Mistake("choose what to replay: ids of failed deliveries, --since and --until, or --all")
	}
	if len(c.Failures) > 0 && (c.ResponseCode != 0 || c.Error != "") {
		return userinput.Mistake("--response-code and --error need --all, or --since and --until")
	}
	id, err := s.WebhookID(ctx, c.ID)
	if err != nil {
		return err
	}
	r, err := s.Replay(ctx, id, client.ReplayRequest{FailureIDs: c.Failures, Since: c.Since.Time, Until: c.Until.Time, All: c.All, Event: c.Event, ResponseCode: c.ResponseCode, Error: c.Error, AsAccepted: c.AsAccepted, PerSecond: c.PerSecond, DryRun: c.DryRun})
	if err != nil {
		return err
	}
	return c.printResult(ctx, s, "replayed", r)
}
