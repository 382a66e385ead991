package commandtest_test

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// A key is shown only once. As soon as it exists, requests need a key.
func TestVerbsOnKeys(t *testing.T) {
	servertest.RunAlone(t, func(t *testing.T) {
		n := servertest.Start(t)
		var admin, ci struct{ ID, Key string }
		s := clitest.Run(t, n.URL, "keys", "create", "--name", "ops", "--role", "admin", "-o", "json").Want(t, 0, "every request now needs an API key")
		s.JSON(t, &admin)
		clitest.Run(t, n.URL, "webhooks", "list").Want(t, 1, "Give a key with --api-key")
		t.Setenv("EDGERELAY_API_KEY", admin.Key)
		clitest.Run(t, n.URL, "keys", "create", "--name", "ci", "--role", "publish", "--expires-in", "30d", "-o", "json").Want(t, 0).JSON(t, &ci)
		list := clitest.Run(t, n.URL, "keys", "list").Want(t, 0, "ops", "send", "never", ci.ID)
		if strings.Contains(list.Out, admin.Key) || strings.Contains(list.Out, ci.Key) {
			t.Error("a key is listed")
		}
		clitest.Run(t, n.URL, "webhooks", "list", "--api-key", ci.Key).Want(t, 1, "forbidden")
		clitest.Run(t, n.URL, "publish", "order.created", "--data", "{}", "--api-key", ci.Key).Want(t, 0)
		clitest.Run(t, n.URL, "keys", "revoke", ci.ID).Want(t, 0, "revoked "+ci.ID)
		clitest.Run(t, n.URL, "publish", "order.created", "--data", "{}", "--api-key", ci.Key).Want(t, 1, "unauthorized")
		clitest.Run(t, n.URL, "keys", "create", "--name", "x", "--role", "king").Want(t, 2, "must be one of")
	})
}
