package routetest_test

import (
	"bufio"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cluster/testcheck"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestCustomersDoNotReachTheAddressesThatTheTenantMay(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--admin-key-file", servertest.AdminKeyFile(t), "--allow-destinations", "127.0.0.0/8")
		rc := servertest.Receive(t, servertest.OK)
		admin := servertest.Key{Key: servertest.AdminKey}.Header()

		test := func(key, more string) string {
			body := fmt.Sprintf(`{"name":"n","url":%q,"events":["order.created"]%s}`, rc.URL, more)
			id := n.Must(t, 201, "POST", "/api/webhooks", body, key).Object(t)["id"]
			return n.Must(t, 200, "POST", fmt.Sprint("/api/webhooks/", id, "/test"), "", key).Raw
		}

		// These leave an idle connection, which the customer's request must not use either.
		wantNone(t, test(admin, "")+test(admin, `,"customer":"green"`), "destination_refused")
		if got := test(portalKey(t, n, servertest.Key{Key: servertest.AdminKey}, "green"), ""); !strings.Contains(got, "destination_refused") {
			t.Errorf("the customer has reached a private address: %s", got)
		}
	})
}

func TestLocalWebhooksKeepDeliveringAfterTheFirstKey(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, rc := servertest.Start(t), servertest.Receive(t, servertest.OK)
		path := "/api/webhooks/" + n.Subscribe(t, rc.URL, "").ID
		n.Subscribe(t, rc.URL, `,"customer":"green"`)

		var key servertest.Key
		n.Must(t, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).Into(t, &key)
		n.Must(t, 200, "PATCH", path, `{"url":"`+rc.URL+`/v2"}`, key.Header())
		n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","customer":"green","data":{}}`, key.Header())
		rc.Wait(t, 2)

		other := servertest.Receive(t, servertest.OK)
		moved := n.Must(t, 200, "PATCH", path, `{"url":"`+other.URL+`"}`, key.Header()).Raw
		tested := n.Must(t, 200, "POST", path+"/test", "", key.Header()).Raw
		if !strings.Contains(moved, "--allow-destinations") || !strings.Contains(tested, "destination_refused") {
			t.Errorf("another port of the machine is reached: %s %s", moved, tested)
		}
	})
}

func TestKeyWithTheRolePublishOnlyPublishes(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--admin-key-file", servertest.AdminKeyFile(t))
		admin := servertest.Key{Key: servertest.AdminKey}.Header()

		var key servertest.Key
		n.Must(t, 201, "POST", "/api/keys", `{"name":"checkout","role":"publish"}`, admin).Into(t, &key)
		n.Must(t, 202, "POST", "/api/events", `{"id":"a","event":"order.created","data":{}}`, key.Header())
		n.Must(t, 403, "GET", "/api/events/a", "", key.Header())
	})
}

// This is what nginx sends with nothing but proxy_pass.
func TestOpenAPIRefusesHTTP10(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		address := strings.TrimPrefix(servertest.Start(t).URL, "http://")
		conn, err := servertest.Dial(t.Context(), "tcp", address)
		testcheck.NoError(t, err)
		defer conn.Close()

		_, err = io.WriteString(conn, "GET /api/events HTTP/1.0\r\nHost: "+address+"\r\nConnection: close\r\n\r\n")
		testcheck.NoError(t, err)
		response, err := http.ReadResponse(bufio.NewReader(conn), nil)
		testcheck.NoError(t, err)
		defer response.Body.Close()

		if response.StatusCode != http.StatusForbidden {
			t.Errorf("got %s", response.Status)
		}
	})
}
