package commandtest_test

import (
	"io/fs"
	"os"
	"path/filepath"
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

		clitest.Run(t, n.URL, "webhooks", "list", "--status", "filter failing").Want(t, 0, ids["failing"])
		clitest.Run(t, n.URL, "webhooks", "list", "--status", "disabled").Want(t, 0, ids["off"])
		clitest.Run(t, n.URL, "webhooks", "list", "--status", "on_hold", "--state", "active").Want(t, 2, "use either")
	})
}

// stateLabels returns the labels of all states from the source of the API, because no route lists them.
func stateLabels(t *testing.T) (labels []string) {
	label := regexp.MustCompile(`(?i)wait: +relay\.Wait[^{}]*?label: +"([^"]+)"`)
	err := filepath.WalkDir("../../../../relay/internal/attention", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".go" {
			return err
		}

		text, err := os.ReadFile(path)
		for _, match := range label.FindAllSubmatch(text, -1) {
			labels = append(labels, string(match[1]))
		}
		return err
	})
	if err != nil || len(labels) == 0 {
		t.Fatalf("the labels of the states were not found: %v", err)
	}
	return labels
}

func TestListAcceptsTheLabelOfEveryState(t *testing.T) {
	labels := stateLabels(t)
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		for _, label := range labels {
			clitest.Run(t, n.URL, "webhooks", "list", "--status", label).Want(t, 0)
		}
	})
}

func TestTimesHaveAUnitOrAreNumbers(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		url := servertest.Respond(t, 200, "")
		create := func(flags string) clitest.Result {
			return clitest.Run(t, n.URL, strings.Fields("webhooks create -o json --events * --url "+url+" "+flags)...)
		}

		for _, flags := range []string{
			"--timeout 1m --initial-delay 1.5s --max-delay 1h --batch-wait 250ms",
			"--timeout 60 --initial-delay 1500 --max-delay 3600000 --batch-wait 250",
		} {
			create(flags).Want(t, 0,
				`"timeout_seconds":60,`, `"initial_delay_ms":1500,`, `"max_delay_ms":3600000,`, `"max_wait_ms":250}`)
		}

		create("--timeout 1500ms").Want(t, 2, "--timeout: must be a multiple of 1s")
		create("--timeout 0s").Want(t, 2, "--timeout: must be at least 1s")
		create("--max-delay soon").Want(t, 2, `--max-delay: "soon" is not a duration`)
	})
}
