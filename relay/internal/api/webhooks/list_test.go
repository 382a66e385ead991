package webhooks

import (
	"fmt"
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/webtest"
)

// askedCounts notes whose deliveries are counted.
type askedCounts struct {
	webtest.Healthy
	asked relay.WebhookSet
}

func (a *askedCounts) DeliveryCounts(webhooks relay.WebhookSet) map[uint32]relay.DeliveryCounts {
	a.asked = webhooks
	return nil
}

func TestARequestCountsOnlyTheDeliveriesOfItsWebhooks(t *testing.T) {
	r, counts := newHandler(t), &askedCounts{}
	r.Tenant = 1
	r.Judge.Partitions = counts
	for i := range uint32(6) {
		w := webtest.NewWebhook()
		w.Ordinal = i + 1
		w.ID = fmt.Sprint(i)
		w.Tenant = 1 + i%2
		w.Customer = fmt.Sprint("cus_", i/4)
		r.Node.Registry.Put(w)
	}
	check := func(what string, err error, want ...uint32) {
		if err != nil || counts.asked.All || !slices.Equal(counts.asked.Ordinals, want) {
			t.Errorf("%s: counted %+v, want %v: %v", what, counts.asked, want, err)
		}
	}
	r.Judge.Find(2)
	check("problems", nil, 2, 4, 6)
	check("one webhook", r.Get(r.Node.Registry.Webhook(3)), 3)
	r.RequestCtx.Request.SetRequestURI("/api/webhooks?customer=cus_0")
	check("a page", r.List(), 1, 3)
}
