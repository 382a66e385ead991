package commandtest_test

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

type madeLink struct{ ID, URL string }

func TestPortalLinkFromTheCommandLineSignsInTheCustomer(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		var root servertest.Key
		n.Must(t, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).Into(t, &root)
		var link madeLink
		clitest.Run(t, n.URL, "portal", "create", "cus_1", "--api-key", root.Key, "-o", "json").Want(t, 0).JSON(t, &link)
		_, key, _ := strings.Cut(link.URL, "#")
		_, session := n.Fetch(t, "GET", "/webhooks/session", "", "Authorization: Bearer "+key)
		if !strings.Contains(session, `"customer":"cus_1"`) {
			t.Errorf("the session of %s is %s", link.URL, session)
		}
	})
}

// The commands say which customer a webhook belongs to, and why an event reaches nobody.
func TestCustomersOnTheCommandLine(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		clitest.Run(t, n.URL, "webhooks", "create", "--url", "https://a.example/", "--events", "order.*", "--customer", "green").Want(t, 0, "green")
		clitest.Run(t, n.URL, "webhooks", "list").Want(t, 0, "CUSTOMER", "green")
		clitest.Run(t, n.URL, "publish", "order.created", "--data", "{}").Want(t, 0, "matched 0", "use --customer")
		clitest.Run(t, n.URL, "publish", "order.created", "--data", "{}", "--customer", "gren").Want(t, 0, "matched 0", "for customer gren")
		clitest.Run(t, n.URL, "customers", "list", "--text", "EE").Want(t, 0, "NEED ATTENTION", "green")
		var rows []struct{ Customer string }
		clitest.Run(t, n.URL, "events", "list", "--customer", "gren", "-o", "json").Want(t, 0).JSON(t, &rows)
		if len(rows) != 1 || rows[0].Customer != "gren" {
			t.Errorf("the events of gren: %v", rows)
		}
		if clitest.Run(t, n.URL, "customers", "list", "--problems", "-o", "json").Want(t, 0).JSON(t, &rows); len(rows) != 0 {
			t.Errorf("%d customers have problems", len(rows))
		}
		clitest.Run(t, n.URL, "portal", "revoke", "link_0").Want(t, 1, "edgerelay portal list")
	})
}
