//go:build e2e

package arrivaltest

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// Events without a key stay in the partitions of the node that takes them, so the orders wait on other nodes than the
// import. Keys spread both over all nodes.
func TestE2E_OrdersPassAnImportOnACluster(t *testing.T) {
	for name, settings := range map[string]string{
		"rate":          `,"rate_limit":{"per_second":20}`,
		"one at a time": `,"max_in_flight":1`,
	} {
		for _, keys := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, keys %t", name, keys), func(t *testing.T) {
				servertest.Run(t, func(t *testing.T) { passImport(t, settings, keys) })
			})
		}
	}
}

func passImport(t *testing.T, settings string, keys bool) {
	var arrived sync.Map // by id
	receiver := servertest.NewServer(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		arrived.Store(r.Header.Get("webhook-id"), true)
		time.Sleep(50 * time.Millisecond)
	}))

	c := servertest.StartCluster(t, 3)
	c.Node(0).Settled(t, 3)
	c.Node(0).Subscribe(t, receiver.URL, `,"ordered":true`+settings)

	event := func(eventType string, n int) string {
		e := object{"event": eventType, "data": object{}}
		if keys {
			e["ordering_key"] = fmt.Sprint(eventType, n)
		}
		return encode(e)
	}
	for batch := range 4 {
		var imported []string
		for i := range 500 {
			imported = append(imported, event("order.updated", 500*batch+i))
		}
		c.Node(0).Must(t, 202, "POST", "/api/events/batch", "["+strings.Join(imported, ",")+"]")
	}

	for n := range 12 {
		if n == 6 {
			c.Node(0).Kill()
			c.Restart(0)
			c.Node(0).Settled(t, 3)
		}

		var order struct{ ID string }
		c.Node(n%3).Must(t, 202, "POST", "/api/events", event("order.created", n)).Into(t, &order)
		time.Sleep(2 * time.Second)
		if _, ok := arrived.Load(order.ID); !ok {
			t.Errorf("order %d has not arrived after two seconds", n)
		}
	}
}
