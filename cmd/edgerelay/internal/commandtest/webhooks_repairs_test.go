package commandtest_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestDismissResendAndTryNow(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.ReceiveOnceRepaired(t)
		n.Subscribe(t, rc.URL, `,"max_retries":1`)
		event := n.PublishOrder(t)
		run := func(line, want string) {
			t.Helper()
			time.Sleep(2 * time.Second)
			clitest.Run(t, n.URL, strings.Fields(line)...).Want(t, 0, want)
		}

		run("webhooks failures --causes", "test")
		run("webhooks dismiss --all-webhooks --all --dry-run", "1 delivery would be dismissed")
		run("webhooks dismiss test --all", "dismissed 1")
		run("webhooks failures --status dismissed", event)
		run("events get "+event, "failed, dismissed")

		rc.Repaired.Store(true)
		run("webhooks resend test --failed --dismissed", "queued 1")
		run("webhooks resend test --since 30d --dry-run", "past their retention")
		run("webhooks resend test --since 1h", "queued 1")
		run("webhooks resend test --waiting", "no deliveries are waiting")
	})
}

func TestSuggestedCommandsWorkWhenPasted(t *testing.T) {
	suggestion := regexp.MustCompile("edgerelay ([^`\n]*?)( says why|`|\n)")

	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Must(t, 201, "POST", "/api/tenants", `{"name":"shop"}`)
		body := `{"name":"erp","url":"` + servertest.Respond(t, 503, "") + `","events":["order.*"],"is_active":false}`
		n.Must(t, 201, "POST", "/api/webhooks?tenant=shop", body)
		const nobody = "http://127.0.0.1:1"

		for _, c := range [][2]string{
			{"publish order.created --sample --tenant shop", "skipped"},
			{"webhooks get other --tenant=shop", "erp"},
			{"webhooks update erp --active --tenant shop", "queued 1"},
			{"webhooks resend erp --waiting --tenant shop", "503"},
			{"cluster pause", "resumed"},
		} {
			time.Sleep(time.Second)
			r := clitest.Run(t, nobody, append(strings.Fields(c[0]), "--server", servertest.Checked(t, n.URL))...)
			found := suggestion.FindStringSubmatch(r.Err + r.Out)
			if found == nil {
				t.Fatalf("%s suggests nothing: %+v", c[0], r)
			}
			clitest.Run(t, nobody, strings.Fields(found[1])...).Want(t, 0, c[1])
		}
	})
}
