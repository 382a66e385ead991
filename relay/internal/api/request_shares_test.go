package api

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/share"
)

// slowChains is a Deliveries whose chains report 100 ms.
type slowChains struct{}

func (slowChains) ReplayChain(context.Context, *relay.Webhook, *relay.Event, uint32, int64, bool) (*relay.ChainResult, error) {
	return &relay.ChainResult{Steps: []relay.PluginStep{{DurationUS: 100_000}}}, nil
}

// A customer's reads run plugins for a second, and then for a twentieth of the time. The tenant's reads have no limit.
func TestCustomersHaveAShareOfPluginTime(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	s := &Server{opt: Options{Deliveries: slowChains{}, Now: func() time.Time { return now }}}
	runs := func(customer string) (n int) {
		b := &bodies{request: &request{Server: s, tenant: 1, principal: access.Principal{Customer: customer}}}
		for range 100 {
			if _, err := b.replayChain(t.Context(), nil, 0, 0); err == nil {
				n++
			}
		}
		return n
	}
	if a, b, own := runs("a"), runs("b"), runs(""); a != 11 || b != 11 || own != 100 {
		t.Errorf("runs of two customers and of the tenant: %d, %d and %d", a, b, own)
	}
	if now = now.Add(10 * time.Second); runs("a") != 5 {
		t.Error("10 s did not earn 500 ms")
	}
}

func TestLinksAreDividedByTenantThenByCustomer(t *testing.T) {
	keys := access.NewKeyStore()
	var links []*relay.Key
	for i := range linkLimit.Total / 4 {
		links = append(links, &relay.Key{ID: fmt.Sprint(i), Role: relay.RoleCustomer, Store: 1, Customer: "a", CreatedAt: int64(i), ExpiresAt: int64(1e6 + i)})
	}
	keys.Reset(nil, links, true)
	refusals := share.NewRefusals(time.Now)
	h := portalHandler{&request{Server: &Server{opt: Options{KeyStore: keys, Refusals: refusals}}, tenant: 1}}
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

// A customer whose requests don't end is refused, and other customers are not.
func TestRequestsInProgressAreDividedByOwner(t *testing.T) {
	s := &Server{}
	of := func(customer string) *request {
		return &request{Server: s, route: &route{role: read}, tenant: 1, principal: access.Principal{Customer: customer}}
	}
	var leave func()
	for range requestLimit.Total / 4 {
		var err error
		if leave, err = of("a").enter(); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := of("a").enter(); err != errTooManyRequests {
		t.Errorf("beyond the share: %v", err)
	}
	leave()
	for _, customer := range []string{"a", "b", ""} {
		if _, err := of(customer).enter(); err != nil {
			t.Errorf("customer %q: %v", customer, err)
		}
	}
}
