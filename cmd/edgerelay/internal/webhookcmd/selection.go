package webhookcmd

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/sdk/client"
)

// rangeFlags select deliveries by time and event type. The help of each command says which time is meant.
type rangeFlags struct {
	Since  cli.Time `placeholder:"TIME" help:"Start: 2025-01-16T10:30:00Z, a date, Unix seconds, or an age such as 90m or 7d."`
	Until  cli.End  `placeholder:"TIME" help:"End, in the same forms. Default: now."`
	Event  string   `placeholder:"TYPE" help:"Only events of this type, or order.*."`
	DryRun bool     `help:"Change nothing, and only show how many are selected."`
}

func (f *rangeFlags) hasTime() bool { return !f.Since.IsZero() || !f.Until.IsZero() }

// jobFlags are the flags that resend and skip share.
type jobFlags struct {
	rangeFlags
	Key       string       `name:"ordering-key" placeholder:"KEY" help:"Ordering key of the event, if several events have this id."`
	PerSecond cli.Positive `placeholder:"N" help:"Maximum deliveries per second. Default: no limit."`
	followFlags
	cli.Consent
}

// failureFlags are the further flags that select failed deliveries.
type failureFlags struct {
	AllWebhooks  bool   `help:"The failed deliveries of all webhooks."`
	ResponseCode int    `placeholder:"CODE" help:"Only failed deliveries whose last attempt got this HTTP status."`
	Error        string `placeholder:"ERROR" help:"Only deliveries that failed with this error, such as timeout. webhooks failures --causes lists the errors."`
}

// selectFailures returns the id of the webhook, or "" for all, and the request that selects its failures. Without ids
// and times, that is all of them.
func (f *failureFlags) selectFailures(
	ctx context.Context, s *cli.Session, webhook string, ids []string, within *rangeFlags,
) (string, client.ReplayRequest, error) {
	r := client.ReplayRequest{
		FailureIDs: ids, Since: within.Since.Time, Until: within.Until.Time, All: len(ids) == 0 && !within.hasTime(),
		Event: within.Event, ResponseCode: f.ResponseCode, Error: f.Error, DryRun: within.DryRun,
	}

	if f.AllWebhooks == (webhook != "") {
		return "", r, userinput.Mistake("give either the name or id of a webhook, or --all-webhooks")
	}
	if len(ids) > 0 && (within.hasTime() || r.Event != "" || r.ResponseCode != 0 || r.Error != "") {
		return "", r, userinput.Mistake("ids can't be combined with " +
			"--since, --until, --event, --response-code or --error")
	}
	for _, id := range ids {
		if !strings.HasPrefix(id, "fail_") {
			return "", r, userinput.Mistake(fmt.Sprintf("%q is not an id that webhooks failures lists (fail_…)", id))
		}
	}

	if e := relay.ParseAttemptError(f.Error); e.Code == relay.AttemptRule && e.Quote != nil {
		s.Warn("--error ignores the item's result, and selects all deliveries that failed by this rule; " +
			"to select only some, give their ids")
	}

	id, err := s.OptionalWebhookID(ctx, webhook)
	return id, r, err
}

// warnOfIgnoredIDs warns if fewer deliveries were selected than named, because the API ignores the other ids.
func warnOfIgnoredIDs(s *cli.Session, ids []string, selected int) {
	named := len(slices.Compact(slices.Sorted(slices.Values(ids))))
	if selected < named {
		s.Warn(fmt.Sprintf("ignored %d of %d ids: unknown to this webhook, or already resent or dismissed",
			named-selected, named))
	}
}

// deliveries returns the count of a dry run as a text such as "at least 3 deliveries".
func deliveries(n int, atLeast bool) string {
	return fmt.Sprint(cli.Unless(!atLeast, "at least "), n, " ", cli.Plural(n, "delivery", "deliveries"))
}
