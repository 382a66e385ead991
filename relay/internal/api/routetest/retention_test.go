package routetest_test

import (
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func TestRetentionShowsATenantOnlyItsOwnEvents(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n, mine, theirs := servertest.StartWithTenants(t)
		publish := func(id, key string) (acceptedAt any) {
			publishWithEmail(t, n, id, "order.created", shopper, key)
			return n.Must(t, 200, "GET", "/api/events/"+id, "", key).Object(t)["accepted_at"]
		}
		expect := func(key string, since any) {
			t.Helper()
			r := n.Must(t, 200, "GET", "/api/retention", "", key).Object(t)
			if r["data_since"] != since || r["ids_since"] != since || r["shortened"] != false {
				t.Errorf("got %v, want events since %v", r, since)
			}
		}

		oldest := publish("a", theirs)
		expect(mine, nil)

		own := publish("b", mine)
		publish("c", mine)
		expect(mine, own)
		expect(servertest.Key{Key: servertest.AdminKey}.Header(), oldest)
	})
}
