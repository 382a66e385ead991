package nodetest_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

var responseNotices = flag.Int("responses.notices", 600, "how many notices get a response while nodes are killed")

// fetchedOrders receives the responses to notices of the form {"key": …, "n": …}.
type fetchedOrders struct {
	fetching string      // the path of the webhook that makes them
	refuses  atomic.Bool // the responses to the notices with n 0

	mu    sync.Mutex
	ids   map[string]bool
	byKey map[int][]int // n of each response with a new id
}

func newFetchedOrders(t *testing.T, api servertest.API) *fetchedOrders {
	f := &fetchedOrders{ids: map[string]bool{}, byKey: map[int][]int{}}
	shop := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		<-time.After(50 * time.Millisecond)
		_, _ = io.Copy(w, r.Body)
	}))

	api.Must(t, 200, "PUT", "/api/event-types/fetched", `{}`)
	api.Must(t, 201, "POST", "/api/webhooks",
		`{"name":"ERP","url":"`+servertest.NewServer(t, f).URL+`","events":["fetched"],"max_retries":10}`)
	const settings = `,"response_event":"fetched","rate_limit":{"per_second":20,"burst":1}`
	f.fetching = "/api/webhooks/" + api.Subscribe(t, shop.URL, settings).ID
	return f
}

func (f *fetchedOrders) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var e struct {
		ID   string
		Data struct {
			Body struct{ Data struct{ Key, N int } }
		}
	}
	if json.NewDecoder(r.Body).Decode(&e) != nil || f.refuses.Load() && e.Data.Body.Data.N == 0 {
		w.WriteHeader(422)
		return
	}

	f.mu.Lock()
	defer f.mu.Unlock()
	if notice := e.Data.Body.Data; !f.ids[e.ID] {
		f.byKey[notice.Key] = append(f.byKey[notice.Key], notice.N)
	}
	f.ids[e.ID] = true
}

// publishNotices publishes the nth notice of some keys.
func publishNotices(t *testing.T, api servertest.API, keys, n int) {
	for key := range keys {
		api.Must(t, 202, "POST", "/api/events", fmt.Sprintf(`{"id":"n%d-%d","event":"order.updated",
			"ordering_key":"k%[1]d","data":{"order_id":"o%[1]d","key":%[1]d,"n":%[2]d}}`, key, n))
	}
}

// want waits until each key has got n responses, and checks their order.
func (f *fetchedOrders) want(t *testing.T, keys, n int) {
	t.Helper()
	count := func() int {
		f.mu.Lock()
		defer f.mu.Unlock()
		return len(f.ids)
	}
	for range 100 + keys*n {
		if count() < keys*n {
			<-time.After(time.Second)
		}
	}
	<-time.After(10 * time.Second) // for surplus ones

	f.mu.Lock()
	defer f.mu.Unlock()
	for key := range keys {
		got := f.byKey[key]
		if len(got) != n || !slices.IsSorted(got) || len(slices.Compact(slices.Clone(got))) != n {
			t.Errorf("the key %d has got %v, want %d in their order", key, got, n)
		}
	}
}

func TestEachNoticeGetsOneResponseInOrderThroughKills(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		const keys = 20
		rounds := *responseNotices / keys
		c := servertest.StartCluster(t, 3)
		f := newFetchedOrders(t, c.Node(0).API)
		for n := range rounds {
			publishNotices(t, c.Node(n%3).API, keys, n)
		}

		for kill := range rounds / 10 {
			<-time.After(2 * time.Second)
			c.Node(kill % 3).Kill()
			<-time.After(5 * time.Second)
			c.Restart(kill % 3)
		}
		f.want(t, keys, rounds)

		var found struct{ Events int }
		c.Node(0).Must(t, 200, "POST", "/api/events/erase", `{"ref":"o7","dry_run":true}`).Into(t, &found)
		if found.Events != 2*rounds {
			t.Errorf("an erasure finds %d events, want %d notices and their responses", found.Events, rounds)
		}
	})
}

func TestResponsesKeepTheirOrderWhenThePartitionsChange(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		const keys = 10
		api := servertest.Start(t).API
		f := newFetchedOrders(t, api)

		api.Must(t, 200, "PATCH", f.fetching, `{"paused":true}`)
		publishNotices(t, api, keys, 0)
		addPartitions(t, api)
		publishNotices(t, api, keys, 1)

		// With these events, the new partitions learn that the old one has nothing for the ERP.
		for key := range keys {
			api.Must(t, 202, "POST", "/api/events", fmt.Sprintf(
				`{"event":"fetched","ordering_key":"k%d","data":{"body":{"data":{"key":%[1]d,"n":-1}}}}`, key))
		}
		<-time.After(5 * time.Second)

		f.refuses.Store(true)
		api.Must(t, 200, "PATCH", f.fetching, `{"paused":false}`)
		<-time.After(5 * time.Second)
		f.refuses.Store(false)
		f.want(t, keys, 3)
	})
}
