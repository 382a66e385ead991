package intake

import (
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

func paddedOrder(size int) []byte {
	return []byte(`{"event":"order.created","data":{"note":"` + strings.Repeat("x", size) + `"}}`)
}

func TestSizeErrorNamesTheLimitAndTheFlag(t *testing.T) {
	for limit, want := range map[int]string{
		2000:                "limit of 2000; shorten data, or raise --max-event-bytes",
		relay.MaxEventBytes: "limit of 1048576, the most that --max-event-bytes allows",
	} {
		in := newIntake(new(acceptor), func(o *Options) { o.MaxEventBytes = limit })
		if _, err := in.Publish(t.Context(), 1, paddedOrder(limit), ""); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
