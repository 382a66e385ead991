package deliver

import (
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

func TestDeliverySignsForBothSchemes(t *testing.T) {
	s := newTestNode(t)
	secret, err := webhook.ParseSecret(secretA)
	if err != nil {
		t.Fatal(err)
	}
	wrong := make(chan string, 10)
	rc := newReceiver(t, func(_ http.ResponseWriter, r *http.Request, body []byte, _ int) {
		v := webhook.Verifier{Secrets: []*webhook.Secret{secret}}
		if err := v.Verify(r.Header, body); err != nil {
			wrong <- err.Error()
		}
		if got := r.Header.Get("X-Webhook-Signature"); got != string(secret.AppendHex(nil, body)) {
			wrong <- "X-Webhook-Signature " + got
		}
		if string(body) != `{"id":"`+r.Header.Get(
			"webhook-id",
		)+`","event":"order.created","created_at":"2025-01-16T10:30:00Z","data":{"total":99.99}}` {
			wrong <- "body " + string(body)
		}
		for name, want := range map[string]string{
			"Content-Type":        "application/json",
			"User-Agent":          "OmniSales-Webhook/1.0",
			"X-Webhook-Event":     "order.created",
			"X-Webhook-Attempt":   "1",
			"X-Webhook-Timestamp": r.Header.Get("webhook-timestamp"),
			"X-Shop":              "north",
		} {
			if got := r.Header.Get(name); got != want {
				wrong <- name + " is " + got
			}
		}
	})
	h := s.subscribe(rc.URL, func(h *relay.Webhook) { h.Headers = map[string]relay.Sealed{"X-Shop": sealed("north")} })
	s.awaitState(s.publish(1, h)[0], relay.Succeeded)
	select {
	case w := <-wrong:
		t.Error(w)
	default:
	}
}

func TestRotationSignsWithBothSecrets(t *testing.T) {
	s := newTestNode(t)
	var header atomic.Pointer[http.Header]
	rc := newReceiver(t, func(_ http.ResponseWriter, r *http.Request, body []byte, _ int) { header.Store(&r.Header) })
	next := sealed(secretB)
	a, _ := webhook.ParseSecret(secretA)
	b, _ := webhook.ParseSecret(secretB)
	w := s.subscribe(rc.URL, func(w *relay.Webhook) { w.NextSecret, w.RotationEnds = &next, time.Now().Unix()+1000 })
	id := s.publish(1, w)[0]
	s.awaitState(id, relay.Succeeded)
	body := []byte(
		`{"id":"` + id + `","event":"order.created","created_at":"2025-01-16T10:30:00Z","data":{"total":99.99}}`,
	)
	got := *header.Load()
	if got.Get("X-Webhook-Signature") != string(a.AppendHex(nil, body)) ||
		got.Get("X-Webhook-Signature-Next") != string(b.AppendHex(nil, body)) {
		t.Errorf("during the rotation: %v", got)
	}
	over := *w
	over.RotationEnds = 1
	s.put(&over)
	id = s.publish(1, w)[0]
	s.awaitState(id, relay.Succeeded)
	body = []byte(
		`{"id":"` + id + `","event":"order.created","created_at":"2025-01-16T10:30:00Z","data":{"total":99.99}}`,
	)
	got = *header.Load()
	if got.Get("X-Webhook-Signature") != string(b.AppendHex(nil, body)) || got.Get("X-Webhook-Signature-Next") != "" {
		t.Errorf("after the rotation: %v", got)
	}
}
