package webhookcmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/cluster/sleep"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/sdk/client"
)

// followFlags let a command show the progress of a job.
type followFlags struct {
	Watch bool `help:"Show progress until the job has processed its selection. Ctrl-C leaves the job running."`
	Wait  bool `help:"Show progress until none of the job's deliveries is waiting."`
}

func (f *followFlags) follows() bool { return f.Watch || f.Wait }

// printRest says how far a new job has got, and how to follow and cancel it. j may be nil.
func printRest(w io.Writer, s *cli.Session, j *client.Job) {
	switch {
	case j == nil:
		return
	case j.Running():
		fmt.Fprintln(w, "the rest continues in the background")
	case j.Results != nil && j.Replayed+madeDue(j) > 0:
		fmt.Fprintln(w, resultsLine(j))
	}

	if isOpen(j) {
		fmt.Fprintln(w, "to see the result, run", s.Command("jobs", "get", j.ID, "--wait"))
		fmt.Fprintln(w, "to cancel, run", s.Command("jobs", "cancel", j.ID))
	}
}

// isOpen reports whether a job has work left, and so can be cancelled.
func isOpen(j *client.Job) bool { return j.Running() || j.Results != nil && j.Results.Waiting > 0 }

// jobStatus returns the status to show. The API calls a job finished once it has queued its deliveries.
func jobStatus(j *client.Job) string {
	if j.Status == "finished" && isOpen(j) {
		return "sending"
	}
	return j.Status
}

// resultsLine says what became of a job's deliveries. It returns "" if that is not known.
func resultsLine(j *client.Job) string {
	if j.Kind == "skip" {
		return fmt.Sprintf("%d skipped", j.Skipped)
	}

	r := j.Results
	if r == nil {
		return ""
	}
	line := fmt.Sprintf("%d delivered, %d failed, %d waiting", r.Succeeded, r.Failed, r.Waiting)
	if r.Dropped > 0 {
		line += fmt.Sprintf(", %d %sskipped", r.Dropped, cli.Unless(j.Status != "cancelled", "taken back or "))
	}

	if n := madeDue(j); n > 0 {
		due := fmt.Sprintf("%d waiting %s brought forward", n, cli.Plural(n, "event was", "events were"))
		return cli.Unless(j.Replayed == 0, line+"; besides, ") + due
	}
	return line
}

// resent returns how many deliveries a job has queued, without those that its cancellation took back.
func resent(j *client.Job) int {
	if j.Status == "cancelled" && j.Results != nil {
		return j.Replayed - j.Results.Dropped
	}
	return j.Replayed
}

// madeDue returns how many waiting deliveries a job has brought forward. They are not among its results.
func madeDue(j *client.Job) int {
	if j == nil || !j.Waiting {
		return 0
	}
	return j.Done - j.Replayed
}

var leftOutReasons = map[string]string{"switched_off": "off", "job_running": "busy with another job"}

func printLeftOut(w io.Writer, all []client.LeftOut) {
	for _, out := range all {
		var names []string
		for _, webhook := range out.Webhooks {
			names = append(names, cli.StripControl(webhook.Name))
		}
		if more := out.WebhookCount - len(names); more > 0 {
			names = append(names, fmt.Sprintf("%d more", more))
		}
		fmt.Fprintf(w, "left out %d %s to %s %s: %s\n", out.Deliveries, cli.Plural(out.Deliveries, "delivery", "deliveries"),
			cli.Plural(out.WebhookCount, "a webhook that is", "webhooks that are"),
			cmp.Or(leftOutReasons[out.Reason], out.Reason), strings.Join(names, ", "))
	}
}

const (
	watchEvery = 500 * time.Millisecond
	// explainAfter is longer than the default retry schedule.
	explainAfter = 10 * time.Second
)

// follow shows the progress of a job for as long as the flags say, and then the job.
func (f *followFlags) follow(ctx context.Context, s *cli.Session, id string) error {
	bar := cli.NewProgress(s.Err, 0)
	defer bar.End()

	explain := time.After(explainAfter)
	for {
		j, err := s.GetJob(ctx, id)
		if err != nil || !j.Running() && (!f.Wait || !stillWaits(ctx, s, j)) {
			bar.End()
			return showJob(s, j, err)
		}

		select {
		case <-explain:
			bar.End()
			explainWait(ctx, s, j)
		default:
		}

		if j.Count != nil {
			bar.Size = int64(*j.Count)
		}
		bar.Update(int64(j.Done), func() string {
			if !j.Running() {
				return resultsLine(j)
			}
			return fmt.Sprintf("%d of %s processed", j.Done, counted(j))
		})
		if !sleep.For(ctx, watchEvery) {
			return ctx.Err()
		}
	}
}

// explainWait warns if the webhook of a job is not working. Its deliveries may then wait for days.
func explainWait(ctx context.Context, s *cli.Session, j *client.Job) {
	if j.WebhookID == "" || j.Kind == "skip" {
		return
	}

	w, err := s.GetWebhook(ctx, j.WebhookID)
	if err != nil {
		return // if the error matters, the next request for the job has it too
	}
	if summary, reason := cli.StateOf(w); summary != "active" {
		s.Warn("the webhook is " + summary + ". " + reason + " You can press Ctrl-C: the deliveries keep waiting")
	}
}

// stillWaits reports whether a delivery of an ended job is known to wait.
func stillWaits(ctx context.Context, s *cli.Session, j *client.Job) bool {
	if isOpen(j) {
		return true
	}
	if madeDue(j) == 0 || j.Status == "cancelled" {
		return false
	}

	// Only a dry run knows what has become of the events that were waiting already.
	r, err := s.Resend(ctx, j.WebhookID, client.ResendRequest{
		Since: j.Since, Until: cmp.Or(j.Until, j.CreatedAt), Event: j.Event, Missing: true, Waiting: true, DryRun: true,
	})
	return err == nil && r.ByStatus != nil && r.ByStatus.Waiting > 0
}

func counted(j *client.Job) string {
	if j.Count == nil {
		return "?"
	}
	return strconv.Itoa(*j.Count)
}

const restoresOrder = "repeats newer events after a cancelled resend, so that no ordering key ends in an old state"

// showJob prints a job. If the request for it failed, it returns the error.
func showJob(s *cli.Session, j *client.Job, err error) error {
	if err != nil {
		return err
	}
	return s.Print(j.Answer, func(w io.Writer) {
		cli.PrintPairs(w,
			"id", j.ID, "webhook", cmp.Or(j.WebhookID, "all webhooks"), "kind", kindOf(j), "status", jobStatus(j),
			"purpose", cli.Unless(!j.RestoresOrder, restoresOrder),
			"started by", cli.StripControl(j.StartedBy),
			"resent", cli.Unless(j.Kind == "skip", fmt.Sprintf("%d of %s", resent(j)+madeDue(j), counted(j))),
			"results", resultsLine(j), "processed", strconv.Itoa(j.Done),
			"since", cli.LocalTime(j.Since), "until", cli.LocalTime(j.Until), "event", cli.OrDash(j.Event),
			"response code", cli.OrDash(j.ResponseCode), "error", cli.OrDash(j.Error),
			"per second", cli.OrDash(j.PerSecond),
			"created", cli.LocalTime(j.CreatedAt), "ended", cli.Unless(isOpen(j), cli.LocalTime(j.EndedAt)),
			"to cancel", cli.Unless(!isOpen(j), s.Command("jobs", "cancel", j.ID)))
		printLeftOut(w, j.LeftOut)
	})
}

func kindOf(j *client.Job) string {
	switch {
	case j.RestoresOrder:
		return "restore order"
	case j.Automatic:
		return "automatic " + j.Kind
	}
	return j.Kind
}

// Jobs has the commands on resends and skips that run in the background.
type Jobs struct {
	Remote cli.Connection `embed:""`

	List   jobListCmd   `cmd:"" help:"List the jobs of a webhook, or those for all webhooks, newest first."`
	Get    jobGetCmd    `cmd:"" help:"Show the progress of a job."`
	Cancel jobCancelCmd `cmd:"" help:"Cancel a job, and take back its deliveries that still wait."`
}

type jobListCmd struct {
	ID    string `arg:"" optional:"" name:"webhook" help:"Name or id of the webhook. Without it: the jobs for all webhooks."`
	Limit int    `default:"50" placeholder:"N" help:"Maximum number of rows (50); 0 for all."`
}

// Run lists the jobs.
func (c *jobListCmd) Run(ctx context.Context, s *cli.Session) error {
	id, err := s.OptionalWebhookID(ctx, c.ID)
	if err != nil {
		return err
	}
	jobs := s.ListJobs(ctx, id)
	if id == "" {
		jobs = s.ListJobsForAllWebhooks(ctx)
	}
	return cli.PrintList(s, jobs, c.Limit, func(j *client.Job) client.Answer { return j.Answer },
		[]string{"ID", "KIND", "STATUS", "COUNT", "DONE", "RESENT", "CREATED", "ENDED", "RESULTS"}, func(j *client.Job) []string {
			return []string{
				j.ID, kindOf(j), jobStatus(j), counted(j), strconv.Itoa(j.Done), strconv.Itoa(resent(j)),
				cli.LocalTime(j.CreatedAt), cli.LocalTime(j.EndedAt), cli.OrDash(resultsLine(j)),
			}
		})
}

type jobGetCmd struct {
	ID string `arg:"" help:"Id of the job (job_…)."`
	followFlags
}

// Run shows the job.
func (c *jobGetCmd) Run(ctx context.Context, s *cli.Session) error {
	if c.follows() {
		return c.follow(ctx, s, c.ID)
	}
	job, err := s.GetJob(ctx, c.ID)
	return showJob(s, job, err)
}

type jobCancelCmd struct {
	ID string `arg:"" help:"Id of the job (job_…)."`
}

// Run cancels the job.
func (c *jobCancelCmd) Run(ctx context.Context, s *cli.Session) error {
	job, err := s.CancelJob(ctx, c.ID)
	return showJob(s, job, err)
}
