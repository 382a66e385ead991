package deliver

import (
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

func dropsAll(*relay.ChainInput, []byte) relay.ChainResult {
	return relay.ChainResult{Verdict: relay.ChainDrop}
}

func TestNewPluginsApplyToUnreadDeliveries(t *testing.T) {
	t.Parallel()
	withLaneBehind(t, func(_ *testing.T, s *testNode, w *relay.Webhook, last string) {
		s.attach(w, "drop")

		time.Sleep(5 * time.Second)
		s.wantState(last, relay.Filtered)
	})
}
