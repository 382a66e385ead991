package portal

import (
	"fmt"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/share"
)

func TestLinksAreDividedByTenantThenByCustomer(t *testing.T) {
	keys := access.NewKeyStore()
	var links []*relay.Key
	for i := range linkLimit.Total / 4 {
		links = append(links, &relay.Key{ID: fmt.Sprint(i), Role: relay.RoleCustomer, Tenant: 1, Customer: "a", CreatedAt: int64(i), ExpiresAt: int64(1e6 + i)})
	}
	keys.Reset(nil, links, true)
	refusals := share.NewRefusals(time.Now)
	h := Handler{Request: &web.Request{Node: &web.Node{KeyStore: keys, Refusals: refusals}, Tenant: 1}}
	if h.checkLinkShare("a", 1) == nil || h.checkLinkShare("b", 1) != nil {
		t.Error("only the customer with a quarter of all links must be refused")
	}
	if got := refusals.Recent(); len(got) != 1 || got[0].Customer != "a" || got[0].Resource != relay.ResourceLinks {
		t.Errorf("refusals: %+v", got)
	}
	if err := h.checkLinkShare("a", 1e6+10); err != nil {
		t.Errorf("after some links have expired: %v", err)
	}
}
