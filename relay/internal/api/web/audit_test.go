package web_test

import (
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/webtest"
)

func TestAuditRecordsOfThePortalAreMarked(t *testing.T) {
	for _, c := range []struct {
		customer, action string
		want             bool
	}{
		{"green", "webhook.test", true},
		{"", "portal_link.create", true},
		{"", "portal_link.delete", false},
		{"", "webhook.test", false},
	} {
		r := webtest.NewRequest(t)
		r.Route.Action = c.action
		r.Principal.Customer = c.customer
		if got := relay.AuditFromContext(r.Audited("id")).Portal; got != c.want {
			t.Errorf("%s by %q: %v", c.action, c.customer, got)
		}
	}
}
