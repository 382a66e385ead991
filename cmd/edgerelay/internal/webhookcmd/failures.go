package webhookcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strconv"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/sdk/client"
)

type webhookFailuresCmd struct {
	ID           string   `arg:"" optional:"" name:"webhook" help:"Name or id of the webhook. Without it: all webhooks."`
	Causes       bool     `help:"Count the failed deliveries by HTTP status and error."`
	Status       string   `enum:"failed,waiting,delivered,dismissed," default:"" placeholder:"STATUS" help:"Only those that are still failed, were dismissed, or are waiting or delivered (or skipped) after a resend."`
	Event        string   `placeholder:"TYPE" help:"Only events of this type, or order.*."`
	ResponseCode int      `placeholder:"CODE" help:"Only deliveries whose last attempt got this HTTP status."`
	Error        string   `placeholder:"ERROR" help:"Only deliveries that failed with this error, such as timeout."`
	Since        cli.Time `placeholder:"TIME" help:"Deliveries that failed since then: 2025-01-16T10:30:00Z, a date, Unix seconds, or an age such as 90m or 7d."`
	Until        cli.End  `placeholder:"TIME" help:"Deliveries that failed until then, in the same forms."`
	Limit        int      `default:"50" placeholder:"N" help:"Maximum number of rows (50); 0 for all."`
}

// failureStatuses has the API's values for those of --status.
var failureStatuses = map[string]string{"waiting": "replaying", "delivered": "replayed"}

// skipReasons has what follows the status of a failure whose resend was skipped.
var skipReasons = map[string]string{"filtered": " by the filter or a plugin", "superseded": " for a newer event"}

// Run lists the failed deliveries, or their causes.
func (c *webhookFailuresCmd) Run(ctx context.Context, s *cli.Session) error {
	f := client.FailureFilter{
		Status: cmp.Or(failureStatuses[c.Status], c.Status), Event: c.Event, ResponseCode: c.ResponseCode,
		Error: c.Error, Since: c.Since.Time, Until: c.Until.Time, Limit: c.Limit,
	}
	id, err := s.OptionalWebhookID(ctx, c.ID)
	if err != nil {
		return err
	}
	if c.Causes {
		return showCauses(ctx, s, id, f)
	}

	isFiltered := f != client.FailureFilter{Limit: c.Limit}
	s.IfListIsEmpty = "no failed deliveries" + cli.Unless(!isFiltered, " match")

	failures := s.FindFailures(ctx, id, f)
	columns := []string{"ID", "STATUS", "FAILED", "ATTEMPTS", "CODE", "EVENT", "EVENT ID", "ERROR", "DATA"}
	if id == "" {
		failures, columns = s.FindAllFailures(ctx, f), slices.Insert(columns, 1, "WEBHOOK")
	}
	return cli.PrintList(s, failures, c.Limit, func(f *client.Failure) client.Answer { return f.Answer }, columns, func(f *client.Failure) []string {
		status := cli.DeliveryStatus(cmp.Or(f.DeliveryStatus, f.Status)) + skipReasons[f.DeliveryStatus] +
			cli.WillResend(f.WillResend)
		cells := []string{f.ID, status, cli.LocalTime(f.FailedAt), strconv.Itoa(f.Attempts), cli.OrDash(f.LastResponseCode), f.Event, f.EventID, cli.OrDash(f.LastError), dataLine(f)}
		if id == "" {
			return slices.Insert(cells, 1, f.WebhookName)
		}
		return cells
	})
}

// dataLine returns the references of a failure's event, or else the start of its data.
func dataLine(f *client.Failure) string {
	if len(f.References) > 0 {
		return cli.References(f.References)
	}

	var p struct{ Data json.RawMessage }
	_ = json.Unmarshal(f.Payload, &p) // an erased event has no payload
	return cmp.Or(fmt.Sprintf("%.60s", p.Data), "-")
}

// showCauses prints the causes of a webhook's failures, or of all webhooks if webhookID is "".
func showCauses(ctx context.Context, s *cli.Session, webhookID string, f client.FailureFilter) (err error) {
	var causes *client.FailureCauses
	if webhookID == "" {
		causes, err = s.GetAllFailureCauses(ctx, f)
	} else {
		causes, err = s.GetFailureCauses(ctx, webhookID, f)
	}
	if err != nil {
		return err
	}
	if causes.AtLeast {
		s.PrintWarnings([]client.Warning{{Message: "there are more failed deliveries; only the newest ones are counted"}})
	}
	return s.Print(causes.Answer, func(w io.Writer) {
		t := cli.NewTable(w, "COUNT", "WILL BE RESENT", "WEBHOOKS", "CODE", "FIRST", "LAST", "ERROR", "RESPONSE")
		for _, c := range causes.Causes {
			webhooks := cmp.Or(cli.StripControl(c.WebhookName), strconv.Itoa(c.WebhookCount))
			t.Row(strconv.Itoa(c.Count), strconv.Itoa(c.WillResend), webhooks, cli.OrDash(c.ResponseCode), cli.LocalTime(c.FirstFailedAt), cli.LocalTime(c.LastFailedAt), cli.OrDash(c.Error), cli.OrDash(fmt.Sprintf("%.80s", c.ResponseExcerpt)))
		}
		t.Flush() // w is a buffer
	})
}
