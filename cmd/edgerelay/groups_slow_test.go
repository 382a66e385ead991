//go:build slow

package main

import (
	"fmt"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/bench"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// slowERP is a node with a webhook that takes 20 requests a second.
type slowERP struct {
	t       *testing.T
	dir     string
	node    *child.Process
	arrived sync.Map // the time, by event id
	sent    int
}

// importInto publishes the old orders of one large shop.
func importInto(t *testing.T, fairBy string, imported int) *slowERP {
	e := &slowERP{t: t, dir: t.TempDir()}
	rc := servertest.NewServer(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		e.arrived.LoadOrStore(r.Header.Get("webhook-id"), time.Now())
	}))

	e.node = startNode(t, e.dir, "--log-level", "info")
	settings := `,"ordered":true,"rate_limit":{"per_second":20},"fair_by":%q`
	apiOf(e.node).Subscribe(t, rc.URL, fmt.Sprintf(settings, fairBy))

	err := bench.NewSeeder(e.node).Publish(imported, func(i int) string {
		return fmt.Sprintf(`{"ordering_key":"p%d","event":"order.updated","data":{"shop":"large"}}`, i)
	})
	if err != nil {
		t.Fatal(err)
	}
	return e
}

// waits publishes nine events a second for 500 shops, and returns how long each has waited, the shortest first.
func (e *slowERP) waits(eventType string, events int) (waits []time.Duration) {
	publishedAt := map[string]time.Time{}
	tick := time.Tick(time.Second / 9)
	for range events {
		e.sent++
		id := fmt.Sprint("e", e.sent)
		publishedAt[id] = time.Now()
		event := fmt.Sprintf(`{"id":%q,"ordering_key":%[1]q,"event":%q,"data":{"shop":%d}}`, id, eventType, e.sent%500)
		apiOf(e.node).Must(e.t, 202, "POST", "/api/events", event)
		<-tick
	}

	<-time.After(5 * time.Second)
	for id, published := range publishedAt {
		at, ok := e.arrived.Load(id)
		if !ok {
			e.t.Fatalf("%s has not arrived", id)
		}
		waits = append(waits, at.(time.Time).Sub(published))
	}
	slices.Sort(waits)
	return waits
}

func TestLoad_OrderPassesAnImportAlsoAfterAKill(t *testing.T) {
	e := importInto(t, "event", 200_000)
	before := slices.Max(e.waits("order.created", 100))

	e.node.Kill()
	e.node = startNode(t, e.dir, "--log-level", "info")
	after := slices.Max(e.waits("order.created", 100))

	t.Logf("an order waited at most %v, and %v after the kill", before, after)
	if max(before, after) > 2*time.Second {
		t.Error("want at most two seconds")
	}
}

func TestLoad_SmallShopsPassOneWithAMillionEvents(t *testing.T) {
	waits := importInto(t, "data.shop", 1_000_000).waits("order.updated", 500)

	p99 := waits[len(waits)*99/100]
	t.Logf("the p99 of the other shops is %v", p99)
	if p99 > 5*time.Second {
		t.Error("want at most five seconds")
	}
}
