package commandtest_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

func rollBack(t *testing.T, n *servertest.Node, args ...string) clitest.Result {
	return clitest.Run(t, n.URL, append([]string{"plugins", "rollback"}, args...)...)
}

func wantNewestShape(t *testing.T, n *servertest.Node, version, code string) {
	t.Helper()
	clitest.Run(t, n.URL, "plugins", "get", "shape").Want(t, 0, "shape@"+version)
	clitest.Run(t, n.URL, "plugins", "pull", "shape", "--out", "-").Want(t, 0, code)
}

func TestRollbackOffersToResendOnlyWhatTheReplacedVersionFailed(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := startWithShape(t)
		publishFailure := func(failures int) {
			n.PublishOrder(t)
			servertest.Eventually(t, "the failure", func() bool {
				return strings.Count(clitest.Run(t, n.URL, "webhooks", "failures").Out, "fail_") == failures
			})
		}
		pushShape(t, n.URL, "e.good = 1").Want(t, 0, "shape@2")
		publishFailure(1) // the receiver is down
		time.Sleep(2 * time.Second)
		pushShape(t, n.URL, "throw 1").Want(t, 0, "shape@3")
		publishFailure(2)

		rollBack(t, n, "shape", "--dry-run").Want(t, 0, "7 newly delivered", "Nothing was uploaded")
		wantNewestShape(t, n, "3", "throw 1")

		rollBack(t, n, "shape").Want(t, 0, "from shape@3 to the code of shape@2", "7 newly delivered",
			"1 earlier event has not arrived", "--missing --since")
		wantNewestShape(t, n, "4", "e.good = 1")

		// A second rollback would undo the first.
		clitest.RunUnattended(t, n.URL, "plugins", "rollback", "shape").Want(t, 1, "add --yes")
		rollBack(t, n, "shape", "--strict").Want(t, 1, "nothing was uploaded")
		clitest.RunAnswering(t, n.URL, "n\n", "plugins", "rollback", "shape").Want(t, 1, "[y/N]")
		wantNewestShape(t, n, "4", "e.good = 1")

		// Going further back covers all versions since.
		time.Sleep(2 * time.Second)
		rollBack(t, n, "shape", "--yes").Want(t, 0, "shape@5")
		rollBack(t, n, "shape", "--to", "2").Want(t, 0, "1 earlier event has not arrived")
	})
}

func TestRollbackChoosesItsVersion(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := startWithShape(t)
		rollBack(t, n, "shape").Want(t, 1, "shape@1 has no earlier version")
		rollBack(t, n, "none").Want(t, 1, "no such plugin")
		for _, code := range []string{"e.n = 2", "e.n = 3", "e.n = 4"} {
			pushShape(t, n.URL, code).Want(t, 0)
		}

		rollBack(t, n, "shape@2").Want(t, 2, "shape --to 2")
		rollBack(t, n, "shape", "--to", "9").Want(t, 1, "no version 9", "plugins list shape")
		rollBack(t, n, "shape", "--to", "4").Want(t, 1, "has the same code")

		n.Must(t, 200, "DELETE", "/api/plugins/shape@3", "")
		rollBack(t, n, "shape").Want(t, 0)
		wantNewestShape(t, n, "5", "e.n = 2")

		var first, newest client.Plugin
		_ = json.Unmarshal([]byte(clitest.Run(t, n.URL, "plugins", "get", "shape@1", "-o", "json").Out), &first)
		compiled := rollBack(t, n, "shape", "--to", "1", "-o", "json").Want(t, 0)
		if err := json.Unmarshal([]byte(compiled.Out), &newest); err != nil || newest.SHA256 != first.SHA256 {
			t.Errorf("%v: %s", err, compiled.Out)
		}
	})
}

func TestRollbackNamesTheWebhooksThatKeepTheReplacedVersion(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := startWithShape(t)
		pushShape(t, n.URL, "e.bad = 1").Want(t, 0)
		n.Subscribe(t, "http://127.0.0.1:2/", `,"plugins":[{"name":"shape@2"}]`)

		rollBack(t, n, "shape").Want(t, 0, "shape@3", "these name shape@2")
	})
}
