package partitionstate

import (
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

func TestEventCanBeReadWithTheTargetOfOneWebhook(t *testing.T) {
	all := []relay.Target{{Webhook: 1, Revision: 127}, {Webhook: 128, Revision: 128}, {Webhook: 256, Revision: 1}, {Webhook: 257, Revision: 2}}
	row := appendHeader(nil, &relay.Event{Targets: all, Customer: "acme"})
	for webhook, want := range map[uint32][]relay.Target{0: all, 1: all[:1], 2: nil, 128: all[1:2], 257: all[3:]} {
		if e, err := decodeEventFor(1, row, webhook); err != nil || !slices.Equal(e.Targets, want) || e.Customer != "acme" {
			t.Errorf("webhook %d: %+v, %v", webhook, e, err)
		}
	}
}
