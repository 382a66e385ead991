package publishing

import (
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
)

// Clients must not notice which way a response was written.
func TestReceiptEqualsEncodedJSON(t *testing.T) {
	for _, c := range []relay.PublishResult{
		{ID: "evt_0123", Event: "order.created", CreatedAt: 1_737_023_400, Matched: 12},
		{ID: "a-b_C", Event: "ping", Duplicate: true},
	} {
		want, err := web.AppendJSON(nil, web.Envelope{Success: true, Data: newReceiptJSON(&c)})
		if got := appendReceipt(nil, &c); err != nil || string(got) != string(want) {
			t.Errorf("got %s, want %s, %v", got, want, err)
		}
	}
}
