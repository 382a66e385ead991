//go:build slow

package main

import (
	"fmt"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/bench"
	"github.com/omnisales/edgerelay/relay/server/servertest"
	"github.com/omnisales/edgerelay/sdk/client"
)

// The events are published at a rate that the receiver can follow. Storing them takes memory with or without a webhook,
// so a node without one is the measure.
func TestLoad_MillionDelayedEventsNeedNoMemoryAndStartOnTime(t *testing.T) {
	const events, perStep, step = 1_000_000, 500, 100 * time.Millisecond
	const delay = events/perStep*step + 30*time.Second

	var sampled sync.Map // the arrival of some events, by id
	rc := servertest.NewServer(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if id := r.Header.Get("webhook-id"); id[len(id)-3:] == "499" {
			sampled.Store(id, time.Now())
		}
	}))

	without := startNode(t, t.TempDir(), "--log-level", "info")
	with := startNode(t, t.TempDir(), "--log-level", "info")
	apiOf(with).Subscribe(t, rc.URL, fmt.Sprintf(`,"ordered":true,"delay_ms":%d`, delay.Milliseconds()))

	seeders := []*bench.Seeder{bench.NewSeeder(without), bench.NewSeeder(with)}
	tick := time.Tick(step)
	for first := 0; first < events; first += perStep {
		<-tick
		event := func(i int) string {
			return fmt.Sprintf(`{"id":"e%07d","ordering_key":"%[1]d","event":"order.created","data":{}}`, first+i)
		}
		for _, seeder := range seeders {
			if err := seeder.Publish(perStep, event); err != nil {
				t.Fatal(err)
			}
		}
	}

	base := weigh(t, without).PeakRSS
	used := weigh(t, with).PeakRSS
	without.Stop()
	<-time.After(delay + 2*time.Second)

	var latest time.Duration
	for i := 499; i < events; i += 1000 {
		var e client.Event
		apiOf(with).Must(t, 200, "GET", fmt.Sprintf("/api/events/e%07d", i), "").Into(t, &e)
		at, ok := sampled.Load(e.ID)
		if !ok || at.(time.Time).Before(e.AcceptedAt.Add(delay)) {
			t.Fatalf("%s was accepted at %v, and has arrived at %v", e.ID, e.AcceptedAt, at)
		}
		latest = max(latest, at.(time.Time).Sub(e.AcceptedAt.Add(delay)))
	}

	t.Logf("%d MB with delayed events, %d MB without a webhook; at most %v late", used>>20, base>>20, latest)
	if used > base+base/5 || latest > time.Second {
		t.Error("want the same memory, and at most a second")
	}
}
