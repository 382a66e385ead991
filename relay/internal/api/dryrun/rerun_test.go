package dryrun

import (
	"context"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
	"github.com/omnisales/edgerelay/relay/internal/api/attempts"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
)

// slowChains is a Deliveries whose chains report 100 ms.
type slowChains struct{}

func (slowChains) ReplayChain(context.Context, *relay.Webhook, *relay.Event, uint32, int64, bool) (*relay.ChainResult, error) {
	return &relay.ChainResult{Steps: []relay.PluginStep{{DurationUS: 100_000}}}, nil
}

// A customer's reads run plugins for a second, and then for a twentieth of the time. The tenant's reads have no limit.
func TestCustomersHaveAShareOfPluginTime(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	s := &Service{Deliveries: slowChains{}}
	node := &web.Node{Now: func() time.Time { return now }}
	runs := func(customer string) (n int) {
		r := &web.Request{Node: node, Tenant: 1, Principal: access.Principal{Customer: customer}}
		for range 100 {
			if _, err := s.Rerun(t.Context(), r, attempts.PastRun{}); err == nil {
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
