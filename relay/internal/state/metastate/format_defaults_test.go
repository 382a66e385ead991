package metastate

import (
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/statetest"
)

func TestFormat12ChangesTheDefaultsOfStoredWebhooksOnce(t *testing.T) {
	b := &metaBench{t, statetest.NewMemory(nil), 0}
	put := func(w *relay.Webhook) *Result { return b.apply((&PutWebhook{Webhook: w}).Encode()) }
	stored := func(id string) *relay.Webhook {
		w, err := FindWebhook(b.rows, 1, id)
		if err != nil {
			t.Fatal(err)
		}
		return w
	}

	put(&relay.Webhook{Tenant: 1, ID: "guide", MaxRetries: 3, Retry: relay.DefaultRetry})
	put(&relay.Webhook{Tenant: 1, ID: "once", MaxRetries: 1, Retry: relay.DefaultRetry})
	put(&relay.Webhook{Tenant: 1, ID: "latest", MaxRetries: 3, Ordered: true, LatestOnly: &relay.LatestOnly{}})
	outdated := stored("guide")

	if r := b.apply((&RaiseFormat{Format: state.Format11}).Encode()); len(r.Refreshed) != 0 {
		t.Errorf("format 11 has changed %d webhooks", len(r.Refreshed))
	}
	if r := b.apply((&RaiseFormat{Format: state.Format12}).Encode()); len(r.Refreshed) != 2 {
		t.Errorf("format 12 has changed %d webhooks, want 2", len(r.Refreshed))
	}

	guide := stored("guide")
	if !guide.AutoReplay || guide.Ordered || stored("once").AutoReplay {
		t.Errorf("with the schedule guide: %+v\nwith another one: %+v", guide, stored("once"))
	}
	if w := stored("latest"); w.LatestOnly.By != relay.LatestByCreatedAt || w.AutoReplay {
		t.Errorf("with latest_only: %+v", w)
	}
	if put(outdated).Err == nil {
		t.Error("a change of the earlier version was stored")
	}

	guide.AutoReplay = false
	put(guide)
	b.apply((&RaiseFormat{Format: state.Format12}).Encode())
	b.apply((&RaiseFormat{Format: state.Format12 + 1}).Encode())
	if stored("guide").AutoReplay {
		t.Error("a user's choice was overruled")
	}
}
