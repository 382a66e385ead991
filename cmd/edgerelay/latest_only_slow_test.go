//go:build slow

package main

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/bench"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

const (
	productUpdates = 200_000
	sendsLatest    = `,"latest_only":{"events":["order.updated"]}`
)

// updateLoad is a node with an ordered webhook, and its receiver.
type updateLoad struct {
	t       *testing.T
	node    *child.Process
	webhook string
	started time.Time

	mu       sync.Mutex
	requests int
	last     map[string]int // the number of each key's last update
	busy     []int          // the numbers of the requests for the key "busy"
}

func newUpdateLoad(t *testing.T, settings string) *updateLoad {
	l := &updateLoad{t: t, node: startNode(t, t.TempDir()), last: map[string]int{}}
	url := servertest.NewServer(t, l).URL
	l.webhook = "/api/webhooks/" + apiOf(l.node).Subscribe(t, url, `,"ordered":true`+settings).ID
	l.started = time.Now()
	return l
}

func (l *updateLoad) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	var e struct {
		Data struct {
			Key string
			N   int
		}
	}
	if err := json.NewDecoder(r.Body).Decode(&e); err != nil {
		return // the node has stopped
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	l.requests++
	l.last[e.Data.Key] = e.Data.N
	if e.Data.Key == "busy" {
		l.busy = append(l.busy, l.requests)
	}
}

func updateOf(key string, n int) string {
	const event = `{"event":"order.updated","ordering_key":%q,"data":{"key":%[1]q,"n":%d,"text":"%s"}}`
	return fmt.Sprintf(event, key, n, strings.Repeat(fmt.Sprint(key, n), 30))
}

// publish publishes productUpdates events, the same number for each of some products.
func (l *updateLoad) publish(products int) {
	seeder := bench.NewSeeder(l.node)
	for n := 1; n <= productUpdates/products; n++ {
		if err := seeder.Publish(products, func(i int) string { return updateOf(fmt.Sprint("sku", i), n) }); err != nil {
			l.t.Fatal(err)
		}
	}
}

// finish waits until all products have their last update, and returns the node's usage and the number of requests.
func (l *updateLoad) finish(what string, products int) (child.Usage, int) {
	api := apiOf(l.node)
	api.Must(l.t, 200, "PATCH", l.webhook, `{"paused":false}`)
	for range 3000 {
		if api.Must(l.t, 200, "GET", l.webhook+"/stats", "").Object(l.t)["pending"] == 0.0 {
			break
		}
		<-time.After(100 * time.Millisecond)
	}

	usage := weigh(l.t, l.node)
	l.node.Stop()

	l.mu.Lock()
	defer l.mu.Unlock()
	l.t.Logf("%s: %d requests in %v, %v of CPU, at most %d MB",
		what, l.requests, time.Since(l.started).Round(time.Millisecond), usage.CPU, usage.PeakRSS>>20)
	for i := range products {
		if n := l.last[fmt.Sprint("sku", i)]; n != productUpdates/products {
			l.t.Fatalf("%s: product %d has ended with update %d", what, i, n)
		}
	}
	return usage, l.requests
}

func TestLoad_BacklogOfUpdatesNeedsFewRequests(t *testing.T) {
	const products = 1000
	run := func(what, settings string) (child.Usage, int) {
		l := newUpdateLoad(t, settings)
		l.publish(products)
		return l.finish(what, products)
	}

	without, _ := run("paused, without the setting", `,"paused":true`)
	for what, hold := range map[string]string{
		"paused":       `,"paused":true`,
		"rate limited": `,"rate_limit":{"per_second":20}`,
	} {
		with, requests := run(what, sendsLatest+hold)
		if requests > 2*products {
			t.Errorf("%s: %d requests for %d products", what, requests, products)
		}
		if what == "paused" && with.PeakRSS > without.PeakRSS*5/4 {
			t.Errorf("%s: %d MB, and %d MB without the setting", what, with.PeakRSS>>20, without.PeakRSS>>20)
		}
	}
}

// An import has nothing to combine, so the setting only costs.
func TestLoad_BusyKeyIsSentDuringAnImport(t *testing.T) {
	plain := newUpdateLoad(t, "")
	plain.publish(productUpdates)
	without, _ := plain.finish("without the setting", productUpdates)

	l := newUpdateLoad(t, sendsLatest)
	seeder := bench.NewSeeder(l.node)
	stop := make(chan struct{})
	published := make(chan int)
	go func() {
		for n := 1; ; n++ {
			if _, err := seeder.Post("/api/events", []byte(updateOf("busy", n))); err != nil {
				t.Error(err)
			}
			select {
			case <-stop:
				published <- n
				return
			case <-time.After(10 * time.Millisecond):
			}
		}
	}()

	l.publish(productUpdates)
	close(stop)
	newest := <-published
	with, _ := l.finish("with the setting", productUpdates)

	t.Logf("%d updates of the busy key were sent as the requests %v", newest, l.busy)
	if len(l.busy) < 2 || l.last["busy"] != newest {
		t.Errorf("the busy key was sent %d times, and has ended with update %d", len(l.busy), l.last["busy"])
	}
	if with.CPU > 3*without.CPU {
		t.Errorf("the import takes %v of CPU, and %v without the setting", with.CPU, without.CPU)
	}
}
