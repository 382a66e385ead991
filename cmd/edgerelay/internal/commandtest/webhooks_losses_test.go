package commandtest_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestUpdateNamesWhatItRemoves(t *testing.T) {
	const oauth2 = `"auth":{"type":"oauth2","token_url":"http://127.0.0.1:1/t","client_id":"a","client_secret":"s3cret"`
	const oauth2Flags = "--oauth2-token-url http://127.0.0.1:1/t --oauth2-client-id b --oauth2-client-secret ***"

	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		for _, c := range []struct{ stored, flags, want string }{
			{`"headers":{"X-Key":"s3cret"}`, "--header X-Env:prod", "removes X-Key from headers"},
			{`"headers":{"X-Key":"s3cret"}`, "--clear headers", "removes X-Key from headers"},
			{`"headers":{"X-Key":"s3cret"}`, "--header x-key:new --max-attempts 5", ""},
			{`"rate_limit":{"per_second":50,"burst":20}`, "--rate-limit 60", "resets the burst from 20 to 1"},
			{`"rate_limit":{"per_second":550}`, "--rate-limit 60", ""},
			{`"events":["order.created","payment.*"]`, "--events order.*", "removes payment.* from events"},
			{`"channels":["eu","us"]`, "--channels eu", "removes us from channels"},
			{`"signing":["v1","v1a"]`, "--signing v1", "removes v1a from signing"},
			{`"signature":{"preset":"github","secret":"s3cret"}`, "--signature stripe", "removes secret from"},
			{oauth2 + `,"scopes":["read"]}`, oauth2Flags, "removes scopes read from auth"},
			{oauth2 + `}`, oauth2Flags, ""},
		} {
			id := n.Subscribe(t, "http://127.0.0.1:1/", "").ID
			n.Must(t, 200, "PATCH", "/api/webhooks/"+id, "{"+c.stored+"}")

			r := clitest.Run(t, n.URL, strings.Fields("webhooks update -o json "+id+" "+c.flags)...).Want(t, 0, c.want)
			r.JSON(t, new(any))
			if strings.Contains(r.Err, "warning: this change") != (c.want != "") || strings.Contains(r.Err, "s3cret") {
				t.Errorf("%s: %s", c.flags, r.Err)
			}
		}
	})
}

func TestConcurrentCommandsKeepEachOthersHeaders(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3) // requests to one node would wait at a mutex, which stops virtual time
		n := c.Node(0)
		id := n.Subscribe(t, "http://127.0.0.1:1/", `,"headers":{"Old":"a","Kept":"b"}`).ID

		var wg sync.WaitGroup
		for i, flag := range []string{"--add-header=A:1", "--add-header=B:2", "--remove-header=old"} {
			wg.Go(func() { clitest.Run(t, c.Node(i).URL, "webhooks", "update", id, flag) })
		}
		wg.Wait()

		headers := n.Must(t, 200, "GET", "/api/webhooks/"+id, "").Object(t)["headers"]
		if fmt.Sprint(headers) != "map[A:1 B:2 Kept:b]" {
			t.Errorf("the headers are %v", headers)
		}
	})
}

func TestDeletionsCountWaitingDeliveries(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "webhooks.yaml"), []byte("webhooks: []"), 0o600); err != nil {
			t.Fatal(err)
		}

		n := servertest.Start(t)
		for tenant, args := range map[string][]string{
			"a": {"tenants", "delete", "a"},
			"b": {"webhooks", "delete", "erp", "--tenant=b"},
			"c": {"apply", "--prune", "-f", dir, "--tenant=c"},
			"d": {"events", "erase", "first", "--tenant=d"},
		} {
			n.Must(t, 201, "POST", "/api/tenants", `{"name":"`+tenant+`"}`)
			n.Must(t, 201, "POST", "/api/webhooks?tenant="+tenant,
				`{"name":"erp","url":"http://127.0.0.1:1/","events":["*"],"paused":true}`)
			n.Must(t, 202, "POST", "/api/events?tenant="+tenant, `{"id":"first","event":"order.created","data":{}}`)

			clitest.Run(t, n.URL, args...).Want(t, 0, "warning: ", "cancels 1 waiting delivery")
		}
	})
}

func TestAnotherHostNeedsTheCredentialsAgain(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		const erp = `{"name":"erp","url":"http://127.0.0.1:%d/","events":["*"],"headers":{"Key":"abc"},` +
			`"plugins":[{"name":"echo","config":{"token":"def"}}],"auth":{"type":"basic","username":"a","password":%q}}`
		n := servertest.Start(t)
		n.Pushed(t, "echo", "echo")
		n.Must(t, 201, "POST", "/api/webhooks", fmt.Sprintf(erp, 1, "s3cret"))

		const refusal = "saved secrets are not sent to another host"
		update := []string{"webhooks", "update", "erp", "--url=http://127.0.0.1:2/", "--yes"}
		clitest.Run(t, n.URL, update...).Want(t, 1, refusal)
		clitest.Run(t, n.URL, append(update, "--add-header", "Other: 1")...).Want(t, 2, refusal, "--header")
		clitest.Run(t, n.URL, append(update, "--plugin", "echo")...).Want(t, 2, refusal, "echo=CONFIG")

		file := filepath.Join(t.TempDir(), "webhooks.yaml")
		clitest.WriteFile(t, file, fmt.Sprintf("webhooks: ["+erp+"]", 3, "***"))
		clitest.Run(t, n.URL, "apply", "-f", file, "--yes").Want(t, 1, refusal)
		clitest.WriteFile(t, file, fmt.Sprintf("webhooks: ["+erp+"]", 3, "s3cret"))
		clitest.RunUnattended(t, n.URL, "apply", "-f", file).Want(t, 0, "127.0.0.1:3")
	})
}

func TestUnsetVariableKeepsNoSecretForAnotherHost(t *testing.T) {
	servertest.RunAlone(t, func(t *testing.T) {
		const erp = `{"name":"erp","url":"http://127.0.0.1:%s","events":["*"],"headers":{"Key":%q}}`
		n := servertest.Start(t)
		n.Must(t, 201, "POST", "/api/webhooks", fmt.Sprintf(erp, "1/", "abc"))

		file := filepath.Join(t.TempDir(), "webhooks.yaml")
		apply := func(address string) clitest.Result {
			clitest.WriteFile(t, file, fmt.Sprintf("webhooks: ["+erp+"]", address, "${WEBHOOK_ERP_HEADERS_KEY}"))
			return clitest.Run(t, n.URL, "apply", "-f", file, "--yes")
		}
		apply("1/v2").Want(t, 0)
		apply("2/v2").Want(t, 1, "another host", "WEBHOOK_ERP_HEADERS_KEY")

		t.Setenv("WEBHOOK_ERP_HEADERS_KEY", "abc")
		apply("2/v2").Want(t, 0)
	})
}
