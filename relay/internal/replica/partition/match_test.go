package partition

import (
	"fmt"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/peer"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// orders returns n events of tenant 1 with the same type and data.
func orders(n int, data string) []partitionstate.NewEvent {
	events := make([]partitionstate.NewEvent, n)
	for i := range events {
		events[i].Event = &relay.Event{Tenant: 1, Type: "order.created", Data: []byte(data)}
	}
	return events
}

// The events of a batch with the same type share one search and one slice of targets. Events with channels are matched
// one by one.
func TestBatchSharesTargetsOfAType(t *testing.T) {
	webhooks := registry.New()
	webhooks.Put(&relay.Webhook{Ordinal: 1, ID: "all", Tenant: 1, Active: true, Events: []string{"*"}})
	webhooks.Put(&relay.Webhook{
		Ordinal: 2, ID: "eu", Tenant: 1, Active: true, Events: []string{"order.*"}, Channels: []string{"eu"},
	})
	events := orders(51, `{}`)
	inEU := events[50].Event
	inEU.Channels = []string{"eu"}
	if err := matchWebhooks(nil, webhooks, events); err != nil || len(inEU.Targets) != 2 {
		t.Fatalf("the event with a channel has the targets %v, %v", inEU.Targets, err)
	}
	for i, n := range events[:50] {
		if len(n.Event.Targets) != 1 || &n.Event.Targets[0] != &events[0].Event.Targets[0] {
			t.Errorf("event %d has its own targets: %v", i, n.Event.Targets)
		}
	}
}

// A batch with filters that would block the node is rejected as a whole, so that it can be sent in parts.
func TestBatchWithExpensiveFiltersIsRejected(t *testing.T) {
	webhooks, expensive := registry.New(), strings.Repeat(`data.s.contains("ab") || `, 12)+"true"
	for i := range uint32(60) {
		webhooks.Put(&relay.Webhook{
			Ordinal: i + 1, ID: fmt.Sprint(i), Tenant: 1, Active: true, Events: []string{"*"}, Filter: expensive,
		})
	}
	data := `{"s":"` + strings.Repeat("a", 30_000) + `"}`
	one := orders(1, data)
	err := matchWebhooks(nil, webhooks, one)
	if matched := len(one[0].Event.Targets); err != nil || matched == 0 || matched == 60 {
		t.Errorf("one event went to %d of 60, %v", matched, err)
	}
	if err := matchWebhooks(nil, webhooks, orders(10, data)); peer.CodeOf(err) != relay.CodeTooLarge {
		t.Errorf("a batch: %v", err)
	}
}
