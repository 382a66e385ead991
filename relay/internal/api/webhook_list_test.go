package api

import (
	"fmt"
	"slices"
	"testing"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/relay"
)

// askedCounts notes whose deliveries are counted.
type askedCounts struct {
	noFailures
	asked relay.WebhookSet
}

func (a *askedCounts) DeliveryCounts(webhooks relay.WebhookSet) map[uint32]relay.DeliveryCounts {
	a.asked = webhooks
	return nil
}

func TestARequestCountsOnlyTheDeliveriesOfItsWebhooks(t *testing.T) {
	r, counts := testRequest(t), &askedCounts{}
	r.RequestCtx, r.tenant, r.opt.Partitions = &fasthttp.RequestCtx{}, 1, counts
	for i := range uint32(6) {
		w := defaultWebhook()
		w.Ordinal, w.ID, w.Store, w.Customer = i+1, fmt.Sprint(i), 1+i%2, fmt.Sprint("cus_", i/4)
		r.opt.Registry.Put(w)
	}
	check := func(what string, err error, want ...uint32) {
		if err != nil || counts.asked.All || !slices.Equal(counts.asked.Ordinals, want) {
			t.Errorf("%s: counted %+v, want %v: %v", what, counts.asked, want, err)
		}
	}
	findProblems(&r.opt, 2)
	check("problems", nil, 2, 4, 6)
	check("one webhook", webhookHandler{r}.get(r.opt.Registry.Webhook(3)), 3)
	r.Request.SetRequestURI("/api/webhooks?customer=cus_0")
	check("a page", webhookHandler{r}.list(), 1, 3)
}
