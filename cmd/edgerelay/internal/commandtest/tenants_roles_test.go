package commandtest_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

const asAdmin = "--api-key=" + servertest.AdminKey

var adminHeader = servertest.Key{Key: servertest.AdminKey}.Header()

func createKey(t *testing.T, n *servertest.Node, name, role string) (k servertest.Key) {
	t.Helper()
	clitest.Run(t, n.URL, "keys", "create", "--name", name, "--role", role, "-o", "json", asAdmin).Want(t, 0).JSON(t, &k)
	return k
}

func TestSendKeyPublishesAndIsToldWhatItCannotRead(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--admin-key-file", servertest.AdminKeyFile(t))
		k := createKey(t, n, "checkout", "send")
		asSender := "--api-key=" + k.Key
		file := filepath.Join(t.TempDir(), "events.json")
		if err := os.WriteFile(file, []byte(servertest.Order), 0o600); err != nil {
			t.Fatal(err)
		}

		clitest.Run(t, n.URL, "publish", "order.created", "--id", "o-1", "--data", "{}", asSender).Want(t, 0)
		clitest.Run(t, n.URL, "publish", "--file", file, asSender).Want(t, 0)
		n.Must(t, 200, "GET", "/readyz", "", k.Header())

		clitest.Run(t, n.URL, "publish", "order.created", "--sample", asSender).Want(t, 1, "Use --data")
		clitest.Run(t, n.URL, "events", "get", "o-1", asSender).Want(t, 1, "yours has the role send")
		n.Must(t, 403, "GET", "/api/events/batch", "", k.Header())
		n.Must(t, 403, "POST", "/webhooks/session", `{"key":"`+k.Key+`"}`)
	})
}

func TestRepeatedIDShowsASendKeyNothingOfTheStoredEvent(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--admin-key-file", servertest.AdminKeyFile(t))
		sender := createKey(t, n, "checkout", "send").Header()
		const (
			fields      = `"id":"o-1","event":"order.created","data":{"email":"ann@example.com"}`
			duplicate   = `{` + fields + `}`
			conflicting = `{"id":"o-1","event":"order.created","data":{}}`
		)
		n.Must(t, 202, "POST", "/api/events", `{"created_at":"1999-12-24T10:00:00Z",`+fields+`}`, adminHeader)

		seen := n.Must(t, 202, "POST", "/api/events", duplicate, sender).Raw +
			n.Must(t, 409, "POST", "/api/events", conflicting, sender).Raw +
			n.Must(t, 202, "POST", "/api/events/batch", "["+duplicate+","+conflicting+"]", sender).Raw
		if strings.Contains(seen, "ann@") || strings.Contains(seen, "1999-12-24") {
			t.Errorf("the role send sees %s", seen)
		}

		publisher := createKey(t, n, "shop", "manage").Header()
		if seen := n.Must(t, 202, "POST", "/api/events", duplicate, publisher).Raw; !strings.Contains(seen, "1999-12-24") {
			t.Errorf("the role manage sees %s", seen)
		}
	})
}
