package commandtest_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// The commands cover everything that users do with a webhook.
func TestVerbsOnWebhooks(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, func(r *http.Request) int {
			if r.Header.Get("X-Webhook-Event") == "order.cancelled" {
				return 500
			}
			return 200
		})
		var w struct{ ID, Secret, Name, Description string }
		clitest.Run(t, n.URL, "webhooks", "create", "--url", rc.URL+"/h", "--events", "order.*,payment.received", "--max-attempts", "1", "--header", "X-Team: a,b", "--description", "d", "-o", "json").Want(t, 0).JSON(t, &w)
		if w.Name != strings.TrimPrefix(rc.URL, "http://") || !strings.HasPrefix(w.Secret, "whsec_") || w.Description != "d" {
			t.Errorf("created %+v", w)
		}
		clitest.Run(t, n.URL, "webhooks", "list").Want(t, 0, "EVENTS", w.ID, "order.*,payment.received")
		raw := clitest.Run(t, n.URL, "webhooks", "get", w.ID, "-o", "json").Want(t, 0)
		if got := n.Must(t, 200, "GET", "/api/webhooks/"+w.ID, "").Body.Data; string(got)+"\n" != raw.Out {
			t.Errorf("-o json is not the API's data:\n%s%s", got, raw.Out)
		}
		clitest.Run(t, n.URL, "webhooks", "update", w.ID, "--name", "shop", "--no-active", "--clear", "description").Want(t, 0, "shop", "X-Team")
		if u := n.Must(t, 200, "GET", "/api/webhooks/"+w.ID, "").Object(t); u["name"] != "shop" || u["is_active"] != false || u["description"] != "" || fmt.Sprint(u["headers"]) != "map[X-Team:a,b]" || u["max_retries"] != 1.0 {
			t.Errorf("updated to %v", u)
		}
		clitest.Run(t, n.URL, "webhooks", "update", w.ID, "--active").Want(t, 0, "status", "active")
		clitest.Run(t, n.URL, "webhooks", "test", w.ID).Want(t, 0, "order.created", "delivered 200")
		clitest.Run(t, n.URL, "webhooks", "test", w.ID, "--event", "order.cancelled").Want(t, 1, "the test delivery failed: HTTP 500")
		clitest.Run(t, n.URL, "publish", "order.cancelled", "--data", `{"order_id":"A-1","customer_id":7}`).Want(t, 0, "matched 1")
		servertest.Eventually(t, "the dead letter", func() bool {
			return strings.Contains(clitest.Run(t, n.URL, "webhooks", "failures", w.ID).Want(t, 0).Out, "fail_")
		})
		for _, list := range [][]string{{"events", "list"}, {"webhooks", "logs", w.ID}, {"webhooks", "failures"}} {
			clitest.Run(t, n.URL, list...).Want(t, 0, "A-1, 7")
		}
		var dead []struct{ ID, Status string }
		clitest.Run(t, n.URL, "webhooks", "failures", w.ID, "-o", "json").Want(t, 0).JSON(t, &dead)
		clitest.Run(t, n.URL, "webhooks", "failures", w.ID, "--response-code", "500", "--since", "1h").Want(t, 0, dead[0].ID)
		if out := clitest.Run(t, n.URL, "webhooks", "failures", w.ID, "--error", "timeout").Want(t, 0, "EVENT ID").Out; strings.Contains(out, dead[0].ID) {
			t.Errorf("a failure with another error is listed: %s", out)
		}
		clitest.Run(t, n.URL, "webhooks", "failures", w.ID, "--causes").Want(t, 0, "COUNT", "500", "status_500")
		clitest.Run(t, n.URL, "webhooks", "failures", w.ID, "--causes", "-o", "json").Want(t, 0, `"count":1`)
		clitest.Run(t, n.URL, "webhooks", "resend", w.ID, "--failed", "--error", "status_500", "--dry-run").Want(t, 0, "1 delivery would be resent")
		clitest.Run(t, n.URL, "webhooks", "resend", w.ID, "--failed", "--response-code", "503", "--dry-run").Want(t, 0, "0 deliveries would be resent")
		clitest.Run(t, n.URL, "webhooks", "resend", w.ID, "--failed", dead[0].ID, "--error", "timeout").Want(t, 2, "ids can't be combined")
		clitest.Run(t, n.URL, "webhooks", "resend", w.ID, "--failed", dead[0].ID).Want(t, 0, "queued 1")
		clitest.Run(t, n.URL, "webhooks", "resend", w.ID, "--failed", "fail_unknown").Want(t, 1, "not_found")
		clitest.Run(t, n.URL, "publish", "order.created", "--data", `{}`, "--id", "again", "--ordering-key", "k").Want(t, 0, "matched 1")
		rc.Wait(t, 5)
		servertest.Eventually(t, "it is sent again", func() bool { // possible once the attempt is recorded
			return strings.Contains(clitest.Run(t, n.URL, "webhooks", "resend", w.ID, "again", "--ordering-key", "k").Want(t, 0).Out, "queued 1")
		})
		clitest.Run(t, n.URL, "webhooks", "resend", w.ID, "--missing", "--since", "1h", "-o", "json").Want(t, 0, `{"replayed":`)
		clitest.Run(t, n.URL, "webhooks", "resend", w.ID, "again", "--ordering-key", "other").Want(t, 1, "not_found")
		clitest.Run(t, n.URL, "webhooks", "logs", w.ID, "--status", "failed", "--since", "1h").Want(t, 0, "order.cancelled", "status_500")
		clitest.Run(t, n.URL, "webhooks", "logs", w.ID, "--requests").
			Want(t, 0, "POST http://", "  application/json", `"event":"order.cancelled"`)
		clitest.Run(t, n.URL, "webhooks", "logs", w.ID, "--until", "1h").Want(t, 0, "EVENT")
		clitest.Run(t, n.URL, "webhooks", "stats", w.ID, "--window", "1h").Want(t, 0, "deliveries")
		clitest.Run(t, n.URL, "webhooks", "stats", w.ID, "--since", "3h").Want(t, 0, "failed attempts")
		clitest.Run(t, n.URL, "webhooks", "stats", w.ID, "--since", "3h", "--window", "1h").Want(t, 2, "use either --window")
		clitest.Run(t, n.URL, "webhooks", "rotate-secret", w.ID, "--grace", "1h").Want(t, 0, "whsec_", "the old secret is valid until")
		clitest.Run(t, n.URL, "webhooks", "rotate-secret", w.ID, "--finish").Want(t, 0)
		clitest.Run(t, n.URL, "webhooks", "delete", w.ID).Want(t, 0, "deleted "+w.ID)
		clitest.Run(t, n.URL, "webhooks", "get", w.ID).Want(t, 1, "not_found")
		if out := clitest.Run(t, n.URL, "webhooks", "list", "-o", "json").Want(t, 0).Out; strings.Join(strings.Fields(out), "") != "[]" {
			t.Errorf("an empty list is %q", out)
		}
	})
}

// Text from other users can't control the terminal.
func TestOutputIsClean(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		server := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			fmt.Fprint(w, `{"success":true,"data":[{"id":"w1","name":"\u001b[2Jgone\r\n","url":"http://x","events":["*"],"status":"active"}],"next_cursor":null,"warnings":[{"code":"partition_unavailable","message":"\u001bsome is away"}]}`)
		}))
		if s := clitest.Run(t, server.URL, "webhooks", "list").Want(t, 0, "w1", "warning: ", "some is away"); strings.ContainsAny(s.Out+s.Err, "\x1b\r") {
			t.Errorf("%q", s.Out+s.Err)
		}
	})
}

// Every command accepts the name of a webhook, unless several webhooks have the same name.
func TestWebhooksByName(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		create := func(name string) (w servertest.Created) {
			clitest.Run(t, n.URL, "webhooks", "create", "--name", name, "--url", "https://example.com/"+name, "--events", "*", "-o", "json").Want(t, 0).JSON(t, &w)
			return w
		}
		shop := create("shop")
		create("shop-2") // its name contains the name of the other webhook
		clitest.Run(t, n.URL, "webhooks", "get", "shop").Want(t, 0, shop.ID)
		clitest.Run(t, n.URL, "webhooks", "update", "shop", "--paused").Want(t, 0, shop.ID, "paused")
		clitest.Run(t, n.URL, "jobs", "list", "shop").Want(t, 0, "KIND")
		clitest.Run(t, n.URL, "events", "list", "--webhook", "shop").Want(t, 0, "ACCEPTED")
		clitest.Run(t, n.URL, "webhooks", "delete", "shop-2", "sho").Want(t, 1, `no webhook has the name or id "sho"`, "edgerelay webhooks list")
		twin := create("shop")
		clitest.Run(t, n.URL, "webhooks", "get", "shop").Want(t, 1, `2 webhooks have the name "shop"`, shop.ID+" (https://example.com/shop)", twin.ID)
		clitest.Run(t, n.URL, "webhooks", "delete", "shop-2", shop.ID).Want(t, 0, "deleted "+shop.ID)
		clitest.Run(t, n.URL, "webhooks", "get", "shop").Want(t, 0, twin.ID)
	})
}

// The value 0 is an error. It doesn't mean that the flag was not given.
func TestNumbersThatMustBePositive(t *testing.T) {
	for _, flag := range []string{"--max-attempts=0", "--timeout=0", "--max-in-flight=-1", "--burst=0", "--rate-limit=0"} {
		name, _, _ := strings.Cut(flag, "=")
		clitest.Run(t, clitest.NoNode, "webhooks", "update", "w", flag).Want(t, 2, name+": must be a")
	}
}
