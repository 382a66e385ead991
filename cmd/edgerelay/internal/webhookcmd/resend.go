package webhookcmd

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/userinput"
	"github.com/omnisales/edgerelay/sdk/client"
)

type webhookResendCmd struct {
	ID      string   `arg:"" name:"webhook" help:"Name or id of the webhook."`
	EventID string   `arg:"" optional:"" name:"event-id" help:"Id of one event, instead of a time range."`
	Key     string   `name:"ordering-key" placeholder:"KEY" help:"Ordering key of the event, if several events have this id."`
	Missing bool     `help:"Only events that have not arrived: failed, waiting and skipped ones. Without it, delivered events are sent again too."`
	Since   cli.Time `placeholder:"TIME" help:"Start: 2025-01-16T10:30:00Z, a date, Unix seconds, or an age such as 90m or 7d."`
	Until   cli.End  `placeholder:"TIME" help:"End, in the same forms. Default: now."`

	WhileSwitchedOff bool `help:"Only the events that were skipped while the webhook was off. Needs no --since."`
	AsAccepted       bool `help:"Use the plugins that the webhook had when the event was accepted."`
	bulkFlags        `embed:""`
}

// Help says what a resend selects.
func (webhookResendCmd) Help() string {
	return "The time range is when the events were published. The command first shows how many it will send. " +
		"The webhook's current filter and plugins apply. Waiting events are attempted now. " +
		"Dismissed ones are left out. Events from before the webhook was created count as skipped, with a warning."
}

// Run resends events.
func (c *webhookResendCmd) Run(ctx context.Context, s *cli.Session) error {
	c.Missing = c.Missing || c.WhileSwitchedOff
	many := c.Missing || !c.Since.IsZero() || !c.Until.IsZero()
	switch {
	case count(c.EventID != "", many) != 1:
		return userinput.Mistake("choose what to resend: the id of an event, or a time range such as --missing --since 1h")
	case c.Missing && c.Since.IsZero() && !c.WhileSwitchedOff:
		return userinput.Mistake("--missing needs --since, such as --since 7d")
	case many && c.Since.IsZero() && !c.Missing:
		return userinput.Mistake("--until needs --since, such as --since 7d")
	case many && c.Key != "":
		return userinput.Mistake("--ordering-key needs the id of an event")
	case c.Missing && c.Until.IsZero() && !c.WhileSwitchedOff && c.Since.Before(time.Now()):
		c.Until.Time = time.Now()
	}
	id, err := s.WebhookID(ctx, c.ID)
	if err != nil {
		return err
	}

	request := client.ResendRequest{
		EventID: c.EventID, OrderingKey: c.Key, Missing: c.Missing, WhileSwitchedOff: c.WhileSwitchedOff,
		Since: c.Since.Time, Until: c.Until.Time, Event: c.Event,
		AsAccepted: c.AsAccepted, PerSecond: c.PerSecond, DryRun: c.DryRun, Waiting: many && !c.WhileSwitchedOff,
	}

	if many && !c.DryRun {
		if err := c.announce(ctx, s, id, request); err != nil {
			return err
		}
	}

	r, err := cli.Confirmed(ctx, s, &c.Consent, func(ctx context.Context) (*client.Replayed, error) {
		return resend(ctx, s, id, request)
	})
	if err != nil {
		return err
	}

	if many && c.DryRun {
		s.Warn(duplicateWarnings(ctx, s, id, request, r)...)
	}
	return c.printResult(ctx, s, "resent", r)
}

// resend makes the request. A node before 0.6.0 can't include waiting events.
func resend(ctx context.Context, s *cli.Session, id string, r client.ResendRequest) (*client.Replayed, error) {
	result, err := s.Resend(ctx, id, r)
	if refusal, ok := errors.AsType[*client.Error](err); !ok || !cli.IsNewerField(refusal, "waiting") {
		return result, err
	}

	s.Warn("this node leaves out waiting events; to send those, run " + s.Command("webhooks", "try-now", id))
	r.Waiting = false
	return s.Resend(ctx, id, r)
}

// describeStatuses returns a text such as " (2 failed, 29 waiting)", or "" if the dry run has no such counts.
func describeStatuses(r *client.Replayed) string {
	n := r.ByStatus
	if n == nil {
		return ""
	}

	var parts []string
	add := func(count int, status string) {
		if count > 0 {
			parts = append(parts, fmt.Sprint(count, " ", status))
		}
	}
	add(n.Failed, "failed")
	add(n.Waiting, "waiting")
	add(n.Skipped, "skipped")
	add(n.Delivered, "delivered")
	return cli.Unless(parts == nil, " ("+strings.Join(parts, ", ")+")")
}

// announce says what the resend of a time range will send. It needs consent if events arrive a second time.
func (c *webhookResendCmd) announce(ctx context.Context, s *cli.Session, id string, r client.ResendRequest) error {
	r.DryRun = true
	selected, err := resend(ctx, s, id, r)
	if err != nil {
		return err
	}

	fmt.Fprintf(s.Err, "to resend: %s%d %s%s\n", cli.Unless(!selected.AtLeast, "at least "), selected.Count,
		cli.Plural(selected.Count, "event", "events"), describeStatuses(selected))

	warnings := duplicateWarnings(ctx, s, id, r, selected)
	if len(warnings) == 0 {
		return nil
	}
	return c.ConfirmLosses(ctx, s, append(warnings, s.WarningTexts(selected.Warnings...)...)) // one question for all
}

// duplicateWarnings returns a warning if the dry run r has selected events that were delivered.
func duplicateWarnings(
	ctx context.Context, s *cli.Session, id string, r client.ResendRequest, selected *client.Replayed,
) []string {
	if r.Missing {
		return nil
	}

	r.Missing = true
	missing, err := resend(ctx, s, id, r)

	events := "any events that were"
	if err == nil && !missing.AtLeast && !selected.AtLeast {
		delivered := selected.Count - missing.Count
		if delivered <= 0 {
			return nil
		}
		events = fmt.Sprint(delivered, " ", cli.Plural(delivered, "event that was", "events that were"))
	}
	return []string{"this includes " + events + " already delivered; add --missing to leave delivered events out"}
}
