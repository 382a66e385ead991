package deliver

import (
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/sender"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

// beyondTheShareOfDetails returns a worker, and a delivery whose owner has used up its share.
func beyondTheShareOfDetails() (*worker, *delivery) {
	now := time.Unix(1_800_000_000, 0)
	e := &Engine{opt: Options{Registry: registry.New(), Now: func() time.Time { return now }}}
	dl := &delivery{slot: slot{owner: relay.Owner{Tenant: 1}}}
	for size := 1 << 20; size > 0; size /= 2 {
		for e.takeDetails(dl, size, false) {
		}
	}
	return &worker{engine: e}, dl
}

func TestErrorWithAQuoteHasDetailsForAnErasureToFind(t *testing.T) {
	w, dl := beyondTheShareOfDetails()
	for text, want := range map[string]bool{"plugin: check@1: anna": true, "smtp_550: anna": true, "timeout": false} {
		o := relay.Outcome{State: relay.Dead, Error: text, Batch: &relay.SentBatch{Size: 2}}
		w.keepDetails(&o, dl, &sender.Webhook{Webhook: &relay.Webhook{}}, &attemptResult{})

		if (o.Details != nil) != want {
			t.Errorf("the error %q has the details %q", text, o.Details)
		}
	}
}
