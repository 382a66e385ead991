package commandtest_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

var jobID = regexp.MustCompile(`job_\w+`)

func TestSkipCountsFirstAndCanBeUndone(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Subscribe(t, servertest.Respond(t, 200, ""), `,"paused":true`)
		run := commandRunner(t, n)
		run("publish order.created --sample --id first").Want(t, 0)
		run("publish order.updated --sample --id wrong").Want(t, 0)

		const skip = "webhooks skip test --since 1h --event order.updated"
		run(skip+" --dry-run").Want(t, 0, "1 delivery would be skipped")
		run(skip).Want(t, 0, "this skips 1 delivery", "skipped 1")
		run("events get wrong").Want(t, 0, "skipped by ")
		run("events get first").Want(t, 0, "waiting")

		run("webhooks skip test first --wait").Want(t, 0, "1 skipped")
		run("webhooks skip test first").Want(t, 0, "the delivery is not waiting")
		run("webhooks logs test --event-id first").Want(t, 0, "no attempt was made", "edgerelay events get first")
		run("webhooks failures test").Want(t, 0, "no failed deliveries")
		run("webhooks resend test first --dry-run").Want(t, 2, "--dry-run and --per-second need")
		run("webhooks resend test --since 1h --as-accepted").Want(t, 2, "--as-accepted needs")
		run("webhooks resend test --since 1h --per-second 0").Want(t, 2, "--per-second: must be")

		run("publish order.created --sample").Want(t, 0)
		run("webhooks skip test --since 1h").Want(t, 0, "1 delivery of all event types")
		run("webhooks update test --no-paused").Want(t, 0)
		run("webhooks resend test --missing --since 10m --wait").Want(t, 0, "(3 skipped before)", "3 delivered")
	})
}

func TestNewWebhookStartsInThePast(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.PublishOrder(t)
		run := commandRunner(t, n)

		created := run("webhooks create --events order.* --since 1h --url "+servertest.Respond(t, 200, "")).Want(t, 0)
		run("jobs get --wait "+jobID.FindString(created.Err)).Want(t, 0, "1 delivered")
	})
}

func TestJobCanBeCancelledWhileItsDeliveriesWait(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		event := n.PublishOrder(t)
		n.Subscribe(t, servertest.Respond(t, 200, ""), `,"paused":true`)
		run := commandRunner(t, n)

		job := jobID.FindString(run("webhooks resend test --missing --since 1h").Want(t, 0, "jobs cancel").Out)
		run("jobs list test").Want(t, 0, "sending")
		run("jobs cancel "+job).Want(t, 0, "cancelled")
		run("jobs get "+job).Want(t, 0, "0 of 1", "0 waiting, 1 taken back or skipped")
		run("events get "+event).Want(t, 0, "skipped")
	})
}

func TestResendSaysWhatItRepeatsToKeepTheOrder(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Subscribe(t, servertest.Respond(t, 200, ""), `,"is_active":false`)
		run := commandRunner(t, n)
		run("publish order.created --sample --ordering-key 7").Want(t, 0)
		run("webhooks update test --active").Want(t, 0)
		run("publish order.updated --sample --ordering-key 7").Want(t, 0)

		r := run("webhooks resend test --missing --since 1h --wait").
			Want(t, 0, "to resend: 2 deliveries (1 skipped before, 1 repeated to keep the order)", "2 delivered")
		if strings.Contains(r.Err, "add --missing") {
			t.Errorf("the command advises a flag that it has: %s", r.Err)
		}
	})
}

func TestEventSaysThatItWaitsForAResend(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		run := commandRunner(t, n)
		for range 20 {
			run("publish order.created --sample --ordering-key k").Want(t, 0)
		}
		n.Subscribe(t, servertest.Respond(t, 200, ""), `,"ordered":true`)

		job := jobID.FindString(run("webhooks resend test --missing --since 1h --per-second 1").Want(t, 0).Out)
		run("publish order.created --sample --ordering-key k --id live").Want(t, 0)
		<-time.After(time.Second / 2) // between two steps of the job, no earlier event of the key waits
		run("events get live").Want(t, 0, "waits until the resend "+job+" has passed the ordering key k")
	})
}
