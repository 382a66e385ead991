package webhookcmd

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/sdk/client"
)

type webhookResendCmd struct {
	ID  string   `arg:"" optional:"" name:"webhook" help:"Name or id of the webhook. Required without --all-webhooks."`
	IDs []string `arg:"" optional:"" name:"id" help:"Id of one event, instead of a time range. With --failed: ids of failed deliveries (fail_…)."`

	Missing          bool `help:"Only events that have not arrived: failed, waiting and skipped ones. Without it, delivered events are sent again too."`
	Failed           bool `help:"Only failed deliveries. Needs no --since."`
	Waiting          bool `help:"Attempt all waiting deliveries now, despite retry delays and Retry-After."`
	WhileSwitchedOff bool `help:"Only the events that were skipped while the webhook was off. Needs no --since."`
	jobFlags

	failureFlags
	Dismissed  bool `help:"The failed deliveries that were dismissed, instead of the others."`
	AsAccepted bool `help:"With --failed or an id: use the plugins that the webhook had when the event was accepted."`
}

// Help says what a resend selects.
func (webhookResendCmd) Help() string {
	return "The time range is when the events were published. The command first shows how many it will send. " +
		"The webhook's current filter and plugins apply. Waiting events are attempted now. " +
		"Dismissed ones are left out. Events from before the webhook was created count as skipped, with a warning.\n\n" +
		"With --failed, the time range is when the deliveries failed. They are sent even if their events are past " +
		"the retention or don't pass the current filter."
}

// sender makes the request of a resend, or its dry run.
type sender func(ctx context.Context, dryRun bool) (*client.Replayed, error)

// Run resends events.
func (c *webhookResendCmd) Run(ctx context.Context, s *cli.Session) error {
	if err := c.check(); err != nil {
		return err
	}
	if c.Waiting {
		return c.tryNow(ctx, s)
	}

	newSender := c.eventSender
	if c.Failed {
		newSender = c.failureSender
	}
	send, err := newSender(ctx, s)
	if err != nil {
		return err
	}

	if len(c.IDs) == 0 && !c.DryRun {
		if err := c.announce(ctx, s, send); err != nil {
			return err
		}
	}

	r, err := cli.Confirmed(ctx, s, &c.Consent, func(ctx context.Context) (*client.Replayed, error) {
		return send(ctx, c.DryRun)
	})
	if err != nil {
		return err
	}

	if c.Failed && r.JobID == "" {
		warnOfIgnoredIDs(s, c.IDs, max(r.Replayed, r.Count))
	}
	s.Warn(duplicateWarnings(r)...)
	return c.printResult(ctx, s, r)
}

// check refuses flags that don't go together, because ignoring one would send more than the command line says.
func (c *webhookResendCmd) check() error {
	hasID := len(c.IDs) > 0
	hasRange := c.Missing || c.WhileSwitchedOff || c.hasTime()
	hasOptions := c.Event != "" || c.DryRun || c.PerSecond != 0 || c.AsAccepted || c.Wait || c.Watch

	switch {
	case count(c.Missing || c.WhileSwitchedOff, c.Failed, c.Waiting) > 1:
		return userinput.Mistake("use only one of --missing, --failed, --waiting and --while-switched-off")
	case c.Key != "" && (!hasID || c.Failed):
		return userinput.Mistake("--ordering-key needs the id of an event")
	case c.Failed:
		return nil
	case c.failureFlags != failureFlags{} || c.Dismissed:
		return userinput.Mistake("--all-webhooks, --response-code, --error and --dismissed need --failed")
	case c.ID == "":
		return userinput.Mistake("give the name or id of a webhook")
	case c.Waiting && (hasID || hasRange || hasOptions):
		return userinput.Mistake("--waiting takes no selection or options; for some events, use --missing --since 1h")
	case len(c.IDs) > 1:
		return userinput.Mistake("give the id of only one event; ids of failed deliveries need --failed")
	case count(hasID, hasRange, c.Waiting) != 1:
		return userinput.Mistake("choose what to resend: the id of an event, --failed, " +
			"or a time range such as --missing --since 1h")
	case hasID && (c.DryRun || c.PerSecond != 0):
		return userinput.Mistake("--dry-run and --per-second need a time range or --failed, not the id of an event")
	case hasID && c.Event != "":
		return userinput.Mistake("--event needs a time range or --failed, not the id of an event")
	case hasRange && c.AsAccepted:
		return userinput.Mistake("--as-accepted needs --failed or the id of an event")
	case hasRange && c.Since.IsZero() && !c.WhileSwitchedOff:
		return userinput.Mistake("the time range needs --since, such as --since 7d")
	}
	return nil
}

func (c *webhookResendCmd) eventSender(ctx context.Context, s *cli.Session) (sender, error) {
	r := client.ResendRequest{
		OrderingKey: c.Key, Missing: c.Missing || c.WhileSwitchedOff, WhileSwitchedOff: c.WhileSwitchedOff,
		Since: c.Since.Time, Until: c.Until.Time, Event: c.Event, AsAccepted: c.AsAccepted, PerSecond: int(c.PerSecond),
	}
	if len(c.IDs) > 0 {
		r.EventID = c.IDs[0]
	} else {
		r.Waiting = !c.WhileSwitchedOff
	}

	id, err := s.WebhookID(ctx, c.ID)
	return func(ctx context.Context, dryRun bool) (*client.Replayed, error) {
		r.DryRun = dryRun
		result, err := s.Resend(ctx, id, r)
		if err != nil && strings.HasPrefix(r.EventID, "fail_") { // an event may have such an id too
			s.Warn("if this is the id of a failed delivery, add --failed")
		}
		return result, err
	}, err
}

func (c *webhookResendCmd) failureSender(ctx context.Context, s *cli.Session) (sender, error) {
	id, r, err := c.selectFailures(ctx, s, c.ID, c.IDs, &c.rangeFlags)
	r.Dismissed = c.Dismissed
	r.AsAccepted = c.AsAccepted
	r.PerSecond = int(c.PerSecond)

	return func(ctx context.Context, dryRun bool) (*client.Replayed, error) {
		r.DryRun = dryRun
		if c.AllWebhooks {
			return s.ReplayAllWebhooks(ctx, r)
		}
		return s.Replay(ctx, id, r)
	}, err
}

func (c *webhookResendCmd) tryNow(ctx context.Context, s *cli.Session) error {
	id, err := s.WebhookID(ctx, c.ID)
	if err != nil {
		return err
	}
	t, err := s.TryNow(ctx, id)
	if err != nil {
		return err
	}

	return s.Print(t.Answer, func(w io.Writer) {
		if t.Pending == 0 {
			fmt.Fprintln(w, "no deliveries are waiting")
			return
		}

		state := "due now"
		if len(t.Warnings) > 0 { // they say what the deliveries still wait for
			state = "waiting"
		}
		fmt.Fprintf(w, "%d %s %s. To see the attempts, run %s\n",
			t.Pending, cli.Plural(t.Pending, "delivery is", "deliveries are"), state, s.Command("webhooks", "logs", id))
	})
}

// announce says what a resend will send. It needs consent if events arrive a second time.
func (c *webhookResendCmd) announce(ctx context.Context, s *cli.Session, send sender) error {
	selected, err := send(ctx, true)
	if err != nil {
		return err
	}
	fmt.Fprintf(s.Err, "to resend: %s%s\n", deliveries(selected.Count, selected.AtLeast), describeParts(selected))

	warnings := duplicateWarnings(selected)
	if len(warnings) == 0 {
		return nil
	}
	return c.ConfirmLosses(ctx, s, append(warnings, s.WarningTexts(selected.Warnings...)...)) // one question for all
}

// printResult prints how many events were sent or would be sent, or follows the job.
func (c *webhookResendCmd) printResult(ctx context.Context, s *cli.Session, r *client.Replayed) error {
	if c.follows() && r.Job != nil {
		s.PrintWarnings(r.Warnings)
		return c.follow(ctx, s, r.Job.ID)
	}

	return s.Print(r.Answer, func(w io.Writer) {
		if c.DryRun {
			fmt.Fprintf(w, "%s would be resent%s\n", deliveries(r.Count, r.AtLeast), describeParts(r))
		} else {
			fmt.Fprintln(w, "queued", r.Replayed+madeDue(r.Job))
			printRest(w, s, r.Job)
		}
		printLeftOut(w, r.LeftOut)
	})
}

// describeParts divides the count of a dry run, in a text such as " (2 failed, 29 waiting)". It may return "".
func describeParts(r *client.Replayed) string {
	var parts []string
	add := func(count int, what string) {
		if count > 0 {
			parts = append(parts, fmt.Sprint(count, " ", what))
		}
	}

	if n := r.ByStatus; n != nil {
		add(n.Failed, "failed")
		add(n.Waiting, "waiting")
		add(n.Skipped, "skipped before")
		add(n.Delivered-r.Repeated, "delivered")
	}
	add(r.Repeated, "repeated to keep the order")

	text := cli.Unless(parts == nil, " ("+strings.Join(parts, ", ")+")")
	return text + cli.Unless(r.Replaced == 0, fmt.Sprintf("; newer events replace %d of them", r.Replaced))
}

// duplicateWarnings returns a warning if a dry run has selected events that were delivered. The node itself warns of
// those that it repeats to keep the order, and the newest state of a key does no harm.
func duplicateWarnings(r *client.Replayed) []string {
	if r.ByStatus == nil || r.ByStatus.Delivered <= r.Repeated+r.NewestStates {
		return nil
	}

	n := r.ByStatus.Delivered - r.Repeated - r.NewestStates
	return []string{fmt.Sprintf("this includes %s%d %s already delivered; add --missing to leave delivered events out",
		cli.Unless(!r.AtLeast, "at least "), n, cli.Plural(n, "event that was", "events that were"))}
}
