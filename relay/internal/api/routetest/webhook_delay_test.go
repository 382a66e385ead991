package routetest_test

import (
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestCustomerCannotSetOrEndADelay(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		rc := servertest.Receive(t, servertest.OK)
		path := "/api/webhooks/" + n.Subscribe(t, rc.URL, `,"customer":"acme","delay_ms":60000`).ID
		n.Must(t, 202, "POST", "/api/events", `{"id":"e1","event":"order.created","customer":"acme","data":{}}`)

		var root servertest.Key
		n.Must(t, 201, "POST", "/api/keys", `{"name":"root","role":"admin"}`).Into(t, &root)
		customer := portalKey(t, n, root, "acme")

		n.Must(t, 400, "PATCH", path, `{"delay_ms":120000}`, customer)
		n.Must(t, 409, "POST", path+"/resend", `{"event_id":"e1"}`, customer)
	})
}
