package journeytest_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// tenant has a key, a webhook and an event.
type tenant struct {
	name, header   string
	receiver       *receiver
	webhook, event servertest.Created
}

func newTenant(t *testing.T, n *servertest.Node, name string) *tenant {
	admin := servertest.Key{Key: servertest.AdminKey}.Header()
	n.Must(t, 201, "POST", "/api/tenants", fmt.Sprintf(`{"name":%q}`, name), admin)
	var key servertest.Key
	request := fmt.Sprintf(`{"name":"k","role":"manage","tenant":%q}`, name)
	n.Must(t, 201, "POST", "/api/keys", request, admin).Into(t, &key)

	own := &tenant{name: name, header: key.Header(), receiver: newReceiver(t)}
	webhook := fmt.Sprintf(`{"name":%q,"url":%q,"events":["order.*"]}`, name, own.receiver.URL)
	n.Must(t, 201, "POST", "/api/webhooks", webhook, own.header).Into(t, &own.webhook)
	return own
}

func TestTenantsSeeAndReceiveOnlyTheirOwn(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		flags := append([]string{"--admin-key-file", servertest.AdminKeyFile(t)}, servertest.AllowLoopback...)
		c := servertest.StartCluster(t, nodes, flags...)
		red, blue := newTenant(t, c.Node(0), "red"), newTenant(t, c.Node(1), "blue")
		n := c.Node(2)

		for _, own := range []*tenant{red, blue} {
			n.Must(t, 202, "POST", "/api/events", servertest.Order, own.header).Into(t, &own.event)
			own.receiver.awaitEvents(t, own.event.ID)
		}
		time.Sleep(5 * time.Second) // for a wrong delivery, and for the attempts to be listed

		for own, other := range map[*tenant]*tenant{red: blue, blue: red} {
			if got := own.receiver.Wait(t, 1); len(got) != 1 {
				t.Errorf("%s has received %d events", own.name, len(got))
			}

			webhook := "/api/webhooks/" + other.webhook.ID
			event := "/api/events/" + other.event.ID
			for _, path := range []string{webhook, webhook + "/logs", webhook + "/replay", event} {
				n.Must(t, 404, "GET", path, "", own.header)
			}
			n.Must(t, 404, "DELETE", webhook, "", own.header)
			n.Must(t, 403, "GET", "/api/webhooks", "", own.header, "Edgerelay-Tenant: "+other.name)

			for path, want := range map[string]string{"/api/webhooks": own.webhook.ID, "/api/events": own.event.ID} {
				if got := strings.Join(n.Must(t, 200, "GET", path, "", own.header).IDs(t), " "); got != want {
					t.Errorf("%s lists %s in %s, want %s", own.name, got, path, want)
				}
			}
		}
	})
}
