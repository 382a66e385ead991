//go:build e2e

package arrivaltest

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// smallServer works on each request to its end, also if the sender has given up.
type smallServer struct {
	workers    chan struct{} // further requests wait in a queue, as with PHP-FPM
	cores      int           // are divided among the requests that have a worker, as with Apache
	perRequest time.Duration
	perEvent   atomic.Int64 // a time.Duration

	stallsUntil atomic.Int64 // unix ns

	answered atomic.Int64 // events whose sender has waited for the answer
}

func (s *smallServer) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	events := bytes.Count(body, []byte(`"data"`))

	s.workers <- struct{}{}
	time.Sleep(time.Until(time.Unix(0, s.stallsUntil.Load())))

	work := s.perRequest + time.Duration(events)*time.Duration(s.perEvent.Load())
	const steps = 8
	for range steps {
		time.Sleep(work / steps * time.Duration(max(len(s.workers), s.cores)) / time.Duration(s.cores))
	}
	<-s.workers

	if r.Context().Err() == nil {
		s.answered.Add(int64(events))
	}
}

// importCase is an import to a webhook with default settings.
type importCase struct {
	name                 string
	workers, cores       int
	perRequest, perEvent time.Duration
	settings             object
	// before is the traffic that the receiver has answered quickly, until just before the import.
	before func(*importTest)
	stall  time.Duration // at the start of the import

	least int // events in importTime; 0: 80 % of what the cores can do
}

const (
	importTime = 5 * time.Minute
	many       = 1000
)

func importCases() []importCase {
	orders := func(i *importTest) {
		for range 100 {
			i.publish(1)
			time.Sleep(time.Second)
		}
	}
	burstAndOrders := func(i *importTest) {
		i.publish(200)
		orders(i)
	}

	batches := object{"batch": object{}}
	cases := []importCase{
		{name: "shared cores, 1 s", workers: many, cores: 2, perEvent: time.Second},
		{name: "shared cores, 4 s", workers: many, cores: 2, perEvent: 4 * time.Second},
		{name: "shared cores after orders", workers: many, cores: 2, perEvent: 4 * time.Second, before: orders},
		{name: "shared cores after a burst", workers: many, cores: 2, perEvent: 4 * time.Second, before: burstAndOrders},
		{name: "shared cores after a stall", workers: many, cores: 2, perEvent: 4 * time.Second, before: orders,
			stall: 35 * time.Second, least: 100},
		{name: "one core, 7 s", workers: many, cores: 1, perEvent: 7 * time.Second, least: 20},
		{name: "shared cores, batches", workers: many, cores: 2, perEvent: time.Second, settings: batches},
		{name: "four workers, batches, 0.5 s", workers: 4, cores: 4, perEvent: time.Second / 2, settings: batches},

		// Four slots would allow 120 and 60 requests, and batches of four events 240 events.
		{name: "10 s at any load", workers: many, cores: many, perRequest: 10 * time.Second, least: 1500},
		{name: "20 s at any load", workers: many, cores: many, perRequest: 20 * time.Second, least: 150},
		{name: "10 s for any batch", workers: many, cores: many, perRequest: 10 * time.Second, least: 3000,
			settings: object{"batch": object{}, "max_in_flight": 2}},
		{name: "14 s for any batch", workers: many, cores: many, perRequest: 14 * time.Second, least: 1000,
			settings: object{"batch": object{}, "max_in_flight": 2}},
	}
	for _, seconds := range []time.Duration{1, 3, 8} {
		c := importCase{name: fmt.Sprintf("four workers, %d s", seconds), workers: 4, cores: 4}
		c.perEvent = seconds * time.Second
		cases = append(cases, c)

		c.name += ", batches"
		c.settings = batches
		cases = append(cases, c)
	}
	return cases
}

func onOneAndThreeNodes(t *testing.T, test func(t *testing.T, nodes []servertest.API)) {
	for _, size := range []int{1, 3} {
		t.Run(fmt.Sprint(size, " nodes"), func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				nodes := startNodes(t, size)
				nodes[0].Settled(t, size)
				test(t, nodes)
			})
		})
	}
}

// importTest has one webhook, and publishes events for it.
type importTest struct {
	t             *testing.T
	nodes         []servertest.API
	channel, path string
	published     int
}

func newImportTest(t *testing.T, nodes []servertest.API, channel, url string, settings object) *importTest {
	w := object{"name": channel, "url": url, "events": []string{"order.*"}, "channels": []string{channel}}
	maps.Copy(w, settings)

	var created servertest.Created
	nodes[0].Must(t, 201, "POST", "/api/webhooks", encode(w)).Into(t, &created)
	return &importTest{t: t, nodes: nodes, channel: channel, path: "/api/webhooks/" + created.ID}
}

func (i *importTest) publish(events int) { i.publishType("order.created", events) }

func (i *importTest) publishType(eventType string, events int) {
	var batch []object
	for n := range events {
		i.published++
		batch = append(batch, object{
			"event":        eventType,
			"channels":     []string{i.channel},
			"ordering_key": fmt.Sprint(i.published),
			"data":         object{"at": time.Now()},
		})

		if len(batch) == 200 || n == events-1 {
			i.nodes[i.published%len(i.nodes)].Must(i.t, 202, "POST", "/api/events/batch", encode(batch))
			batch = nil
		}
	}
}

func (i *importTest) failures() int {
	var w struct {
		Failed int `json:"failed_deliveries"`
	}
	i.nodes[0].Must(i.t, 200, "GET", i.path, "").Into(i.t, &w)
	return w.Failed
}

func TestE2E_ImportUsesASmallServerWithoutDrowningIt(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, nodes []servertest.API) {
		var imports sync.WaitGroup
		for n, c := range importCases() {
			imports.Go(func() { c.run(t, nodes, fmt.Sprint("import-", n)) })
		}
		imports.Wait()
	})
}

func (c importCase) run(t *testing.T, nodes []servertest.API, channel string) {
	server := &smallServer{workers: make(chan struct{}, c.workers), cores: c.cores, perRequest: c.perRequest}
	i := newImportTest(t, nodes, channel, servertest.NewServer(t, server).URL, c.settings)

	if c.before != nil {
		server.perEvent.Store(int64(10 * time.Millisecond))
		c.before(i)
		server.answered.Store(0)
	}

	server.perEvent.Store(int64(c.perEvent))
	server.stallsUntil.Store(time.Now().Add(c.stall).UnixNano())
	least := c.least
	if least == 0 {
		least = c.cores * int(importTime/c.perEvent) * 8 / 10
	}
	i.publish(max(least*3/2, 200))
	time.Sleep(importTime)

	answered, failed := int(server.answered.Load()), i.failures()
	report := t.Logf
	if answered < least || failed > 0 {
		report = t.Errorf
	}
	report("%s: %d events were delivered (at least %d), and %d failed", c.name, answered, least, failed)

	nodes[0].Must(t, 200, "PATCH", i.path, `{"paused":true}`)
	for len(server.workers) > 0 {
		time.Sleep(slack)
	}
}

func TestE2E_FastReceiverGetsAllSlotsWithinAFewRounds(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, nodes []servertest.API) {
		server := &smallServer{workers: make(chan struct{}, many), cores: many, perRequest: time.Second}
		i := newImportTest(t, nodes, "fast", servertest.NewServer(t, server).URL, nil)

		i.publish(600)
		time.Sleep(5*time.Second + time.Second/2)
		if inFlight := len(server.workers); inFlight < 56 { // a node of a cluster leaves an eighth to the others
			t.Errorf("the sixth round has %d requests", inFlight)
		}
		time.Sleep(time.Minute)
	})
}

func TestE2E_ReceiverThatStopsAnsweringGetsFewRequests(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, nodes []servertest.API) {
		var requests atomic.Int32
		const answered = 300
		receiver := servertest.NewServer(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			_, _ = io.Copy(io.Discard, r.Body)
			if requests.Add(1) > answered {
				<-r.Context().Done()
			}
			time.Sleep(100 * time.Millisecond)
		}))
		i := newImportTest(t, nodes, "stops", receiver.URL, nil)

		i.publish(1000)
		time.Sleep(29 * time.Second)
		first := requests.Load()
		time.Sleep(time.Minute)
		if further := requests.Load() - first; further > 12 {
			t.Errorf("%d requests timed out, and %d followed in the next two rounds", first-answered, further)
		}

		nodes[0].Must(t, 200, "PATCH", i.path, `{"paused":true}`)
		time.Sleep(time.Minute)
	})
}

// hangsForUpdates returns a receiver that answers only order.created, and how long each of these events has waited.
func hangsForUpdates(t *testing.T) (url string, waits chan time.Duration) {
	waits = make(chan time.Duration, many)
	receiver := servertest.NewServer(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var e struct {
			Event string
			Data  struct{ At time.Time }
		}
		body, _ := io.ReadAll(r.Body)
		_ = json.Unmarshal(body, &e)

		if e.Event == "order.created" {
			waits <- time.Since(e.Data.At)
			return
		}
		<-r.Context().Done()
	}))
	return receiver.URL, waits
}

func TestE2E_OrdersPassABurstOfEventsThatHang(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, nodes []servertest.API) {
		var bursts sync.WaitGroup
		for n, c := range []struct {
			hanging, orders int
			every, within   time.Duration
		}{
			{12, 10, 10 * time.Second, time.Minute + slack},
			{40, 10, 10 * time.Second, time.Minute + slack},
			{40, 260, 0, time.Minute + slack},
		} {
			bursts.Go(func() {
				url, waits := hangsForUpdates(t)
				i := newImportTest(t, nodes, fmt.Sprint("burst-", n), url, nil)

				i.publishType("order.updated", c.hanging)
				for range c.orders {
					time.Sleep(c.every)
					i.publish(1)
				}
				time.Sleep(c.within)
				nodes[0].Must(t, 200, "PATCH", i.path, `{"paused":true}`)

				arrived := len(waits)
				var longest time.Duration
				for range arrived {
					longest = max(longest, <-waits)
				}

				report := t.Logf
				if arrived < c.orders || longest > c.within {
					report = t.Errorf
				}
				report("%+v: %d orders arrived, after up to %v", c, arrived, longest)
			})
		}
		bursts.Wait()
		time.Sleep(time.Minute)
	})
}

func TestE2E_OrdersPassATypeThatHangs(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, nodes []servertest.API) {
		url, waits := hangsForUpdates(t)
		i := newImportTest(t, nodes, "hangs", url, nil)

		const orders = 10
		for range orders {
			i.publish(1)
			for range 10 {
				time.Sleep(4 * time.Second)
				i.publishType("order.updated", 1)
			}
		}
		nodes[0].Must(t, 200, "PATCH", i.path, `{"paused":true}`)
		time.Sleep(time.Minute)

		if len(waits) != orders {
			t.Fatalf("%d of %d orders arrived", len(waits), orders)
		}
		for n := range orders {
			// Until the first requests have timed out, the type that hangs looks like an overload.
			if wait := <-waits; wait > slack && (n > 1 || wait > 30*time.Second) {
				t.Errorf("order %d waited %v", n, wait)
			}
		}
	})
}

func TestE2E_OrdersOfOtherWebhooksSurviveAnImportAtASharedLimit(t *testing.T) {
	onOneAndThreeNodes(t, func(t *testing.T, nodes []servertest.API) {
		var mu sync.Mutex
		began, limit := time.Now(), leakyBucket(10, 10, 0)
		arrived := map[string]int{}
		receiver := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			mu.Lock()
			defer mu.Unlock()

			if hasRoom, _ := limit(time.Since(began)); !hasRoom {
				w.WriteHeader(http.StatusTooManyRequests)
				return
			}
			arrived[cmp.Or(r.URL.RawQuery, "import")]++
		}))

		const shops = 30
		newImportTest(t, nodes, "import", receiver.URL, nil).publish(600)
		for n := range shops {
			time.Sleep(1070 * time.Millisecond)
			settings := object{"max_retries": 1, "auto_replay": false}
			newImportTest(t, nodes, fmt.Sprint("shop-", n), receiver.URL+"?order", settings).publish(1)
		}
		time.Sleep(2 * time.Minute)

		mu.Lock()
		defer mu.Unlock()
		if arrived["order"] != shops || arrived["import"] != 600 {
			t.Errorf("arrived: %v", arrived)
		}
	})
}
