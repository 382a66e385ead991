package commandtest_test

import (
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestSwitchingOnOffersAResend(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, servertest.OK)
		w := n.Subscribe(t, rc.URL, `,"is_active":false`)
		time.Sleep(time.Second)
		n.PublishOrder(t)
		event := n.PublishOrder(t)
		offer := clitest.Run(t, n.URL, "webhooks", "update", w.ID, "--active").
			Want(t, 0, "2 events were skipped", "--while-switched-off")
		clitest.Run(t, n.URL, "events", "get", event).Want(t, 0, "skipped", "off when the event arrived")
		clitest.Run(t, n.URL, "webhooks", "resend", w.ID, "--while-switched-off", "--dry-run").Want(t, 0, "2 deliveries")
		runOffered(t, n.URL, offer).Want(t, 0, "resent")
		rc.Wait(t, 2)
	})
}

// runOffered runs the resend that a command has printed.
func runOffered(t *testing.T, server string, offer clitest.Result) clitest.Result {
	t.Helper()
	_, command, _ := strings.Cut(offer.Err, "run\n  edgerelay ")
	if !strings.HasPrefix(command, "webhooks resend") {
		t.Fatalf("no resend is offered: %+v", offer)
	}
	return clitest.Run(t, server, append(strings.Fields(command), "--wait")...)
}

func TestCorrectingAFilterOffersAResend(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, servertest.OK)
		file := t.TempDir() + "/webhooks.yaml"
		apply := func(filter string) clitest.Result {
			clitest.WriteFile(t, file,
				"webhooks: [{name: erp, url: '"+rc.URL+"', events: [order.created], filter: '"+filter+"'}]")
			return clitest.Run(t, n.URL, "apply", "-f", file).Want(t, 0)
		}
		update := func(filter string) clitest.Result {
			return clitest.Run(t, n.URL, "webhooks", "update", "erp", "--filter", filter).Want(t, 0)
		}

		for _, setFilter := range []func(string) clitest.Result{apply, update} {
			setFilter("1 > 2")
			n.PublishOrder(t)
			if stillWrong := setFilter("1 > 3"); strings.Contains(stillWrong.Err, "--missing") {
				t.Errorf("nothing would be sent: %s", stillWrong.Err)
			}

			runOffered(t, n.URL, setFilter("1 < 2")).Want(t, 0, "to resend: 1 delivery (1 skipped before)", "1 delivered")
		}
	})
}

func TestResendSaysThatDeliveredEventsAreIncluded(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.PublishOrder(t)
		w := n.Subscribe(t, servertest.Respond(t, 200, ""), "")
		event := n.PublishOrder(t)
		servertest.Eventually(t, "the delivery", func() bool {
			return strings.Contains(clitest.Run(t, n.URL, "webhooks", "logs", w.ID, "--status", "delivered").Out, event)
		})

		const warning = "includes 1 event that was already delivered; add --missing"
		clitest.Run(t, n.URL, "webhooks", "resend", w.ID, "--since", "1h", "--dry-run").Want(t, 0, warning, "would be")
		clitest.Run(t, n.URL, "webhooks", "resend", w.ID, "--since", "1h").Want(t, 0, warning, "to resend: 2 deliveries")
	})
}

func TestEventsSkippedWhileOffCanBeDismissed(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		id := n.Subscribe(t, servertest.Respond(t, 200, ""), `,"is_active":false`).ID
		run := commandRunner(t, n)

		run("publish order.created --sample").Want(t, 0)
		run("webhooks update test --active").Want(t, 0)
		run("doctor").Want(t, 0, "webhooks resend "+id)
		run("webhooks dismiss test --while-switched-off --dry-run").Want(t, 0, "1 delivery would be dismissed")
		run("webhooks dismiss test --while-switched-off").Want(t, 0, "dismissed 1")
		run("webhooks dismiss test --while-switched-off --dry-run").Want(t, 0, "0 deliveries")
	})
}

// commandRunner returns a function that lets the node settle, and then runs a command line.
func commandRunner(t *testing.T, n *servertest.Node) func(line string) clitest.Result {
	return func(line string) clitest.Result {
		time.Sleep(2 * time.Second)
		return clitest.Run(t, n.URL, strings.Fields(line)...)
	}
}

func TestFlagsThatWouldBeIgnoredAreRefused(t *testing.T) {
	for line, want := range map[string]string{
		"resend w --failed --missing":                "use only one of",
		"resend w --failed fail_1 --ordering-key k":  "needs the id of an event",
		"resend w --since 1h --error timeout":        "need --failed",
		"resend --all-webhooks --since 1h":           "need --failed",
		"resend w fail_1 fail_2":                     "need --failed",
		"resend --since 1h":                          "name or id of a webhook",
		"resend w --waiting --dry-run":               "--waiting takes no",
		"resend w --waiting --since 1h":              "--waiting takes no",
		"skip w":                                     "choose what to skip",
		"skip w evt_1 --since 1h":                    "choose what to skip",
		"dismiss w --while-switched-off --event a.b": "no further selection",
		"dismiss w --while-switched-off --since 1h":  "choose what to dismiss",
	} {
		clitest.Run(t, "http://127.0.0.1:1", strings.Fields("webhooks "+line)...).Want(t, 2, want)
	}
}
