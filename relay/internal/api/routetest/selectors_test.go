package routetest_test

import (
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestHeaderOrParameterSelectsTheTenant(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--admin-key-file", servertest.AdminKeyFile(t))
		admin := servertest.Key{Key: servertest.AdminKey}.Header()
		const webhook = `{"name":"n","url":"https://a.example/","events":["*"]}`

		var key servertest.Key
		n.Must(t, 201, "POST", "/api/tenants", `{"name":"blue"}`, admin)
		n.Must(t, 201, "POST", "/api/keys", `{"name":"k","role":"read","tenant":"blue"}`, admin).Into(t, &key)
		n.Must(t, 201, "POST", "/api/webhooks", webhook, admin, "Edgerelay-Tenant: blue")
		n.Must(t, 201, "POST", "/api/webhooks", webhook, admin, "Edgerelay-Store: blue")
		n.Must(t, 201, "POST", "/api/webhooks?tenant=blue", webhook, admin)
		n.Must(t, 400, "POST", "/api/webhooks?store=blue", webhook, admin)
		if ids := n.Must(t, 200, "GET", "/api/webhooks", "", key.Header()).IDs(t); len(ids) != 3 {
			t.Errorf("the tenant has the webhooks %v", ids)
		}

		n.Must(t, 403, "GET", "/api/webhooks?tenant=default", "", key.Header())
		n.Must(t, 403, "GET", "/api/webhooks", "", key.Header(), "Edgerelay-Tenant: default")
		n.Must(t, 403, "GET", "/api/webhooks", "", key.Header(), "Edgerelay-Store: default")
		n.Must(t, 403, "GET", "/api/stats?all_tenants=true", "", key.Header())
		n.Must(t, 200, "GET", "/api/stats?all_tenants=true", "", admin)
	})
}

func TestRequestThatNamesTwoTenantsIsRefused(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t, "--admin-key-file", servertest.AdminKeyFile(t))
		admin := servertest.Key{Key: servertest.AdminKey}.Header()
		n.Must(t, 201, "POST", "/api/tenants", `{"name":"blue"}`, admin)

		n.Must(t, 200, "GET", "/api/webhooks?tenant=blue", "", admin, "Edgerelay-Tenant: blue")
		n.Must(t, 400, "GET", "/api/webhooks?tenant=blue", "", admin, "Edgerelay-Tenant: default")
		n.Must(t, 400, "GET", "/api/webhooks?tenant=blue", "", admin, "Edgerelay-Store: default")
		n.Must(t, 400, "GET", "/api/webhooks", "", admin, "Edgerelay-Tenant: blue", "Edgerelay-Store: default")
		n.Must(t, 400, "POST", "/api/keys", `{"name":"k","role":"read","tenant":"blue","store":"default"}`, admin)
	})
}

func TestFailedAndDeadSelectTheSame(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Must(t, 202, "POST", "/api/events", servertest.Order) // no webhook gets this one
		replay := "/api/webhooks/" + n.Subscribe(t, servertest.Respond(t, 422, "no"), `,"max_retries":1`).ID + "/replay"
		n.Must(t, 202, "POST", "/api/events", servertest.Order)
		servertest.Eventually(t, "a failure", func() bool { return len(n.Must(t, 200, "GET", replay, "").IDs(t)) == 1 })

		for _, list := range []string{"/api/events", "/api/failures", "/api/failures/causes", replay, replay + "/causes"} {
			for _, status := range []string{"failed", "dead"} {
				var rows []any
				n.Must(t, 200, "GET", list+"?status="+status, "").Into(t, &rows)
				if len(rows) != 1 {
					t.Errorf("%s has %d rows with the status %s", list, len(rows), status)
				}
			}
		}
	})
}

func TestSwitchedOffAndDisabledSelectTheSame(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Subscribe(t, "https://on.example/", "")
		off := n.Subscribe(t, "https://off.example/", `,"is_active":false`)

		for _, filter := range []string{"status=disabled", "status=switched_off", "state=switched_off"} {
			if ids := n.Must(t, 200, "GET", "/api/webhooks?"+filter, "").IDs(t); len(ids) != 1 || ids[0] != off.ID {
				t.Errorf("%s selects %v", filter, ids)
			}
		}
	})
}
