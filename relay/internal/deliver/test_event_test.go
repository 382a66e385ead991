package deliver

import (
	"context"
	"net/http"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

func TestTestEventIsSentOnce(t *testing.T) {
	s := newTestNode(t)
	got := make(chan *http.Request, 1)
	rc := newReceiver(t, func(w http.ResponseWriter, r *http.Request, _ []byte, _ int) { got <- r; w.WriteHeader(418) })
	webhook := s.subscribe(rc.URL, func(webhook *relay.Webhook) { webhook.Active = false })
	o, details, err := s.engine.Test(context.Background(), webhook, "order.created", "evt_test_1", []byte(`{}`))
	if err != nil || o.StatusCode != 418 || o.State != relay.Dead || !o.Test || details.Remote == "" {
		t.Errorf("%+v %+v %v", o, details, err)
	}
	if r := <-got; r.Header.Get("X-Webhook-Test") != "true" {
		t.Error("not marked as a test")
	}
	if err := s.Service.Events.LogTest(context.Background(), o); err != nil {
		t.Fatal(err)
	}
}
