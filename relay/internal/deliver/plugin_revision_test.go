package deliver

import (
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

func dropsAll(*relay.ChainInput, []byte) relay.ChainResult {
	return relay.ChainResult{Verdict: relay.ChainDrop}
}

func TestMinRevisionAppliesToUnreadDeliveries(t *testing.T) {
	t.Parallel()
	withLaneBehind(t, func(_ *testing.T, s *testNode, w *relay.Webhook, last string) {
		revision := s.attach(w, "drop")
		moved := *s.Registry.Webhook(w.Ordinal)
		moved.Version++
		moved.MinRevision = revision
		s.Registry.Put(&moved)

		time.Sleep(5 * time.Second)
		s.wantState(last, relay.Filtered)
	})
}

func TestSelectedChainAppliesToAnUnreadDelivery(t *testing.T) {
	t.Parallel()
	withLaneBehind(t, func(t *testing.T, s *testNode, w *relay.Webhook, last string) {
		s.attach(w, "drop")
		if _, err := s.Service.Events.SelectChain(t.Context(), w.Ordinal, 0, eventsBehind); err != nil {
			t.Fatal(err)
		}
		time.Sleep(5 * time.Second)
		s.wantState(last, relay.Backlog)

		time.Sleep(eventsBehind * time.Second)
		s.wantState(last, relay.Filtered)
	})
}
