package routetest_test

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

const (
	firstOrder = `{"order":"o_1","items":[{"sku":"a","n":1},{"sku":"b","n":2}]}`
	reordered  = `{"items":[{"n":1,"sku":"a"},{"n":2,"sku":"b"}],"order":"o_1"}`
)

func eventWith(data string) string { return `{"event":"order.created","id":"e1","data":` + data + `}` }

// This holds on the leader, on nodes that forward to it, and when the event's partition is closed.
func TestEventWithKeysInAnotherOrderIsADuplicate(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c, rc := servertest.StartCluster(t, 3), servertest.Receive(t, servertest.OK)
		c.Node(0).Subscribe(t, rc.URL, "")
		var results []struct{ Duplicate bool }
		batch := "[" + eventWith(firstOrder) + "," + eventWith(reordered) + "]"
		if c.Node(0).Must(t, 202, "POST", "/api/events/batch", batch).Into(t, &results); !results[1].Duplicate {
			t.Errorf("within a batch: %+v", results)
		}
		if body := string(rc.Wait(t, 1)[0].Body); !strings.Contains(body, firstOrder) {
			t.Errorf("delivered %s", body)
		}
		repeat := func(n *servertest.Node) {
			got := n.Must(t, 202, "POST", "/api/events", eventWith(reordered)).Object(t)
			if got["duplicate"] != true || got["matched"] != 1.0 {
				t.Errorf("again: %v", got)
			}
			for _, other := range []string{
				eventWith(`{"order":"o_1","items":[{"sku":"b","n":2},{"sku":"a","n":1}]}`),
				eventWith(strings.Replace(reordered, "o_1", "o_2", 1)),
				strings.Replace(eventWith(reordered), "order.created", "order.updated", 1),
				strings.Replace(eventWith(reordered), "{", `{"customer":"c",`, 1),
			} {
				n.Must(t, 409, "POST", "/api/events", other)
			}
		}
		for i := range 3 {
			repeat(c.Node(i))
		}
		c.Node(0).Must(t, 200, "POST", "/api/cluster/partitions", `{"partitions":2}`)
		c.Node(0).Settled(t, 3)
		for i := range 3 {
			repeat(c.Node(i))
		}
	})
}

func TestConcurrentEventsWithKeysInAnyOrderAreAcceptedOnce(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3)
		var accepted atomic.Int32
		var wg sync.WaitGroup
		for i := range 30 {
			wg.Go(func() {
				event := eventWith([]string{firstOrder, reordered}[i%2])
				if c.Node(i%3).Must(t, 202, "POST", "/api/events", event).Object(t)["duplicate"] != true {
					accepted.Add(1)
				}
			})
		}
		if wg.Wait(); accepted.Load() != 1 {
			t.Errorf("accepted %d times", accepted.Load())
		}
	})
}

func TestErasedEventIsADuplicateOnlyInItsOwnOrder(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		n.Must(t, 202, "POST", "/api/events", eventWith(firstOrder))
		n.Must(t, 200, "DELETE", "/api/events/e1/data", "")
		if got := n.Must(t, 202, "POST", "/api/events", eventWith(firstOrder)).Object(t); got["duplicate"] != true {
			t.Errorf("again: %v", got)
		}
		n.Must(t, 409, "POST", "/api/events", eventWith(reordered))
	})
}

// keyForms has the headers of one key in each row.
var keyForms = [][]string{
	{`order-1`, `"order-1"`},
	{`"order:1/created"`, `order:1/created`},
	{`a "b" \c`, `"a \"b\" \\c"`},
	{`"\"order-1\""`},
	{`q83vEjRWeJA+/w==`}, {`größe`}, {`"unclosed`},
	{strings.Repeat("k", 255)}, {`"` + strings.Repeat(`\\`, 1024) + `"`},
}

func TestAnyIdempotencyKeyPublishesOnce(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		for _, forms := range keyForms {
			for i, header := range append(forms, forms[0]) {
				got := n.Must(t, 202, "POST", "/api/events", servertest.Order, "Idempotency-Key: "+header).Object(t)
				if got["duplicate"] != (i > 0) {
					t.Errorf("%s: %v", header, got)
				}
			}
		}
		n.Must(t, 400, "POST", "/api/events", servertest.Order, `Idempotency-Key: "`+strings.Repeat("k", 1025)+`"`)
	})
}

func TestAnyIdempotencyKeyCreatesOnce(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		bodies := []string{
			`{"name":"n","url":"https://a.example/","events":["*"],"headers":{"A":"1","B":"2"}}`,
			`{"headers": {"B": "2", "A": "1"}, "events": ["*"], "url": "https://a.example/", "name": "n"}`,
		}
		for _, forms := range keyForms {
			for i, header := range append(forms, forms[0]) {
				got := n.Must(t, 201, "POST", "/api/webhooks", bodies[i%2], "Idempotency-Key: "+header)
				if replayed := got.Header.Get("Idempotent-Replayed") != ""; replayed != (i > 0) {
					t.Errorf("%s: replayed is %v", header, replayed)
				}
			}
		}
		n.Must(t, 409, "POST", "/api/webhooks", strings.Replace(bodies[1], `"2"`, `"3"`, 1), `Idempotency-Key: "order-1"`)
	})
}

// A request that is repeated after an upgrade must get the same ids.
func TestIDsOfIdempotencyKeysDoNotChange(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		for key, want := range map[string]string{
			`order-1`:       "order-1 evt_3665f08391adeeed40391fec12fe5fac",
			`"order-1"`:     "order-1 evt_f50afb6e3c5cd3184d80b769d9bd9263",
			`"order-1";v=1`: "order-1 evt_21fcfb61bc81d3e95bd992c52630eb20",
			`order:1`:       "evt_043817f61a14d16fba6ad10a2bd114c8 evt_9f7c72d281547bf0921b8b56ddf28c58",
		} {
			single := n.Must(t, 202, "POST", "/api/events", servertest.Order, "Idempotency-Key: "+key).Object(t)
			batch := n.Must(t, 202, "POST", "/api/events/batch", "["+servertest.Order+"]", "Idempotency-Key: "+key).IDs(t)
			if got := fmt.Sprint(single["id"], " ", batch[0]); got != want {
				t.Errorf("%s: %s", key, got)
			}
		}
	})
}

// A publisher may add the id of an outcome_unknown error to its request, which still has the key.
func TestEventMayHaveTheIDOfItsIdempotencyKey(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		for _, header := range []string{`Idempotency-Key: "e1"`, `Idempotency-Key: try:2`} {
			id := n.Must(t, 202, "POST", "/api/events", servertest.Order, header).Object(t)["id"]
			withID := fmt.Sprintf(`{"id":%q,%s`, id, servertest.Order[1:])
			if got := n.Must(t, 202, "POST", "/api/events", withID, header).Object(t); got["duplicate"] != true {
				t.Errorf("%s: %v", header, got)
			}
		}
	})
}
