package commandtest_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestListFindsAWebhookByTheStatusThatItPrints(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		works := servertest.Respond(t, 200, "")
		ids := map[string]string{
			"active":  n.Subscribe(t, works, "").ID,
			"paused":  n.Subscribe(t, works, `,"paused":true`).ID,
			"off":     n.Subscribe(t, works, `,"is_active":false`).ID,
			"failing": n.Subscribe(t, works, `,"filter":"data.coupon == 'x'"`).ID,
		}
		n.PublishOrder(t)

		for status, id := range ids {
			var list string
			servertest.Eventually(t, "the webhook that is "+status, func() bool {
				list = clitest.Run(t, n.URL, "webhooks", "list", "--status", status).Want(t, 0).Out
				return regexp.MustCompile(id + `.*  ` + status).MatchString(list)
			})
			if status != "active" && strings.Count(list, "\n") != 2 {
				t.Errorf("--status %s lists others too:\n%s", status, list)
			}
		}

		clitest.Run(t, n.URL, "webhooks", "list", "--state", "filter_failing").Want(t, 0, ids["failing"])
	})
}

func TestTimesHaveAUnitOrAreSeconds(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		url := servertest.Respond(t, 200, "")
		create := func(flags string) clitest.Result {
			return clitest.Run(t, n.URL, strings.Fields("webhooks create -o json --events * --url "+url+" "+flags)...)
		}

		for _, flags := range []string{
			"--timeout 1m --initial-delay 1.5s --max-delay 1h --batch-wait 250ms",
			"--timeout 60 --initial-delay 1500ms --max-delay 60m --batch-wait 0.25s",
		} {
			create(flags).Want(t, 0,
				`"timeout_seconds":60,`, `"initial_delay_ms":1500,`, `"max_delay_ms":3600000,`, `"max_wait_ms":250}`)
		}

		create("--timeout 1500ms").Want(t, 2, "--timeout: must be a multiple of 1s")
		create("--timeout 0s").Want(t, 2, "--timeout: must be at least 1s")
		create("--delay 120").Want(t, 2, `--delay: "120" is not a duration`)
		create("--max-delay soon").Want(t, 2, `--max-delay: "soon" is not a duration`)
	})
}
