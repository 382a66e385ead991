package commandtest_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

// defaultedSettings returns ordered, auto_replay and latest_only.by of a node's only webhook.
func defaultedSettings(t *testing.T, n *servertest.Node) string {
	var all []client.Webhook
	n.Must(t, 200, "GET", "/api/webhooks", "").Into(t, &all)
	return fmt.Sprint(all[0].Ordered, all[0].AutoReplay, " ", all[0].LatestOnly.By)
}

func TestOrderAndAutomaticResendsAreOnUntilSwitchedOff(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		run := func(n *servertest.Node, want string, args ...string) {
			t.Helper()
			clitest.Run(t, n.URL, args...).Want(t, 0)
			if got := defaultedSettings(t, n); got != want {
				t.Errorf("after %v: %s, want %s", args, got, want)
			}
		}

		run(n, "true true created_at",
			"webhooks", "create", "--name", "a", "--url", "https://a.example/", "--events", "*", "--latest-only", "order.*")
		run(n, "true false arrival", "webhooks", "update", "a", "--no-auto-replay", "--latest-by", "arrival")
		run(n, "true false arrival", "webhooks", "update", "a", "--latest-wait", "1s")

		path := "/api/webhooks/" + n.Must(t, 200, "GET", "/api/webhooks", "").IDs(t)[0]
		n.Must(t, 200, "PUT", path, `{"latest_only":{"events":["product.*"]}}`)

		dir := t.TempDir()
		clitest.Run(t, n.URL, "export", "--dir", dir).Want(t, 0)
		run(servertest.Start(t), "true false arrival", "apply", "-f", dir)
	})
}

func TestFileThatNamesWebhookDisabledLoadsWithAdvice(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		file := filepath.Join(t.TempDir(), "edgerelay.yaml")
		const text = "webhooks: [{name: alerts, url: 'https://a.example/', events: [webhook.disabled]}]"
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}

		const advice = "subscribe to webhook.failing"
		for range 2 { // the second time, nothing changes
			clitest.Run(t, n.URL, "apply", "-f", file).Want(t, 0, advice)
		}
		if out := clitest.Run(t, n.URL, "doctor").Out; !strings.Contains(out, advice) {
			t.Errorf("doctor says:\n%s", out)
		}
	})
}
