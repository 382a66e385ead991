//go:build e2e

package arrivaltest

import (
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// heldWebhook is on hold, because its receiver answers 500 to all events but those of the type order.created.
type heldWebhook struct {
	id               string
	orders, requests atomic.Int32
}

const badEvent = `{"event":"order.updated","ordering_key":"k","data":{}}`

func putOnHold(t *testing.T, node servertest.API, settings string) *heldWebhook {
	w := &heldWebhook{}
	rc := servertest.Receive(t, func(r *http.Request) int {
		w.requests.Add(1)
		switch {
		case r.Header.Get("X-Webhook-Test") != "":
		case r.Header.Get("X-Webhook-Event") == "order.created":
			w.orders.Add(1)
		default:
			return 500
		}
		return 200
	})
	w.id = node.Subscribe(t, rc.URL, settings+`,"auto_replay":false`).ID // so that each bad event frees the key

	for range 15 {
		node.Must(t, 202, "POST", "/api/events", badEvent)
		time.Sleep(3 * time.Second)
	}
	if status := node.Must(t, 200, "GET", w.path()+"/stats", "").Object(t)["status"]; status != "breaker_open" {
		t.Fatalf("the webhook is %v", status)
	}
	return w
}

func (w *heldWebhook) path() string { return "/api/webhooks/" + w.id }

func TestE2E_SuccessfulTestEventEndsAHoldOnAnyNode(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3)
		for i := range 3 {
			node := c.Node(2 * i % 3) // the quota of each new webhook belongs to the next partition
			w := putOnHold(t, node.API, `,"ordered":true`)
			node.Must(t, 202, "POST", "/api/events", `{"event":"order.created","ordering_key":"k","data":{}}`)

			node.Try(t, w.id)
			time.Sleep(25 * time.Second)
			if w.orders.Load() != 1 {
				t.Errorf("round %d: the order behind the bad events has not arrived", i)
			}
			node.Must(t, 200, "DELETE", w.path(), "")
		}
	})
}

func TestE2E_NewEventPassesManyBadOnesAfterARestart(t *testing.T) {
	for _, ordered := range []bool{false, true} {
		t.Run(fmt.Sprint("ordered=", ordered), func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				n := servertest.Start(t)
				w := putOnHold(t, n.API, fmt.Sprintf(`,"ordered":%v,"rate_limit":{"per_second":2}`, ordered))

				n.Must(t, 200, "PATCH", w.path(), `{"paused":true}`)
				for i := range 6 {
					var events []object
					for k := range 200 {
						events = append(events, object{"event": "order.updated", "ordering_key": fmt.Sprint(i, k), "data": object{}})
					}
					n.Must(t, 202, "POST", "/api/events/batch", encode(events))
				}
				n = n.Restart()
				n.Must(t, 200, "PATCH", w.path(), `{"paused":false}`)

				time.Sleep(slack)
				n.Must(t, 202, "POST", "/api/events", `{"event":"order.created","ordering_key":"good","data":{}}`)
				time.Sleep(slack)
				if w.orders.Load() != 1 {
					t.Errorf("the order is not among %d requests", w.requests.Load())
				}
			})
		})
	}
}
