package routetest_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestSpentRefreshTokenSendsNoCurrentTokenToAnotherHostOfACustomer(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		p := servertest.StartProvider(t)
		auth := p.LogIn()
		n.Try(t, n.Subscribe(t, p.URL, `,"customer":"green","auth":`+auth).ID)

		var root servertest.Key
		n.Must(t, 201, "POST", "/api/keys", `{"name":"me","role":"admin"}`).Into(t, &root)
		customer := portalKey(t, n, root, "green")
		webhook := func(url string) string {
			return fmt.Sprintf(`{"name":"b","url":%q,"events":["*"],"auth":%s}`, url, auth)
		}

		second := n.Must(t, 201, "POST", "/api/webhooks", webhook(p.URL), customer).Object(t)["id"]
		n.Must(t, 400, "PUT", fmt.Sprint("/api/webhooks/", second), `{"url":"`+p.URL+`/invoices"}`, customer)
		n.Must(t, 400, "POST", "/api/webhooks", webhook(p.URL+"/invoices"), customer)

		e := n.Must(t, 400, "POST", "/api/webhooks", webhook("https://other.example/"), customer).Body.Error
		if !strings.Contains(e.Message, "log in again") {
			t.Errorf("got %+v", e)
		}
	})
}
