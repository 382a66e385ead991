package nodetest_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

const (
	priceChanged = "product.updated"
	stockChanged = "product.inventory_low"
	refunded     = "order.refunded" // it is not listed
)

// latestOnly returns the settings of a webhook that gets the latest prices and stock. more has further fields of
// latest_only.
func latestOnly(more string) string {
	return fmt.Sprintf(`,"ordered":true,"latest_only":{"events":[%q,%q]%s}`, priceChanged, stockChanged, more)
}

// update is an event with a number that is unique for its key.
type update struct {
	Type, Key string
	N         int
	more      string // further fields
}

func (u update) id() string { return fmt.Sprintf("%s-%d", u.Key, u.N) }

func publishUpdates(t *testing.T, api servertest.API, updates ...update) {
	t.Helper()
	for batch := range slices.Chunk(updates, 500) {
		api.Must(t, 202, "POST", "/api/events/batch", batchOfUpdates(batch))
	}
}

func batchOfUpdates(updates []update) string {
	var events []string
	for _, u := range updates {
		const event = `{"id":%q,"event":%q,"ordering_key":%q,"data":{"type":%[2]q,"key":%[3]q,"n":%d}%s}`
		events = append(events, fmt.Sprintf(event, u.id(), u.Type, u.Key, u.N, u.more))
	}
	return "[" + strings.Join(events, ",") + "]"
}

// rounds returns n updates of the stock of each of some products, numbered from 1.
func rounds(n, products int) (updates []update) {
	for i := range n * products {
		updates = append(updates, update{Type: stockChanged, Key: fmt.Sprint("sku", i%products), N: 1 + i/products})
	}
	return updates
}

// history returns updates of the key "a" with these types, numbered from 1.
func history(types ...string) (updates []update) {
	for i, name := range types {
		updates = append(updates, update{Type: name, Key: "a", N: i + 1})
	}
	return updates
}

// marketplace is a receiver of updates, with its webhook.
type marketplace struct {
	path  string
	delay atomic.Int64 // of each response

	mu       sync.Mutex
	status   int
	requests int
	got      map[string][]update // by key, as they have arrived
}

func newMarketplace(t *testing.T, api servertest.API, settings string) *marketplace {
	t.Helper()
	m := &marketplace{status: 200, got: map[string][]update{}}
	webhook := `{"name":"Market","url":"` + servertest.NewServer(t, m).URL + `","events":["*"]` + settings + `}`

	var created servertest.Created
	api.Must(t, 201, "POST", "/api/webhooks", webhook).Into(t, &created)
	m.path = "/api/webhooks/" + created.ID
	<-time.After(time.Second) // all nodes know the webhook
	return m
}

func (m *marketplace) ServeHTTP(response http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	if !bytes.HasPrefix(body, []byte("[")) {
		body = fmt.Appendf(nil, "[%s]", body)
	}
	var events []struct{ Data update }
	if err := json.Unmarshal(body, &events); err != nil {
		response.WriteHeader(400)
		return
	}

	<-time.After(time.Duration(m.delay.Load()))
	m.mu.Lock()
	defer m.mu.Unlock()
	m.requests++
	response.WriteHeader(m.status)
	if m.status == 200 {
		for _, e := range events {
			m.got[e.Data.Key] = append(m.got[e.Data.Key], e.Data)
		}
	}
}

func (m *marketplace) respond(status int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.status = status
}

func (m *marketplace) received() (requests int, byKey map[string][]update) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.requests, maps.Clone(m.got)
}

func (m *marketplace) numbers(key string) (numbers []int) {
	_, byKey := m.received()
	for _, u := range byKey[key] {
		numbers = append(numbers, u.N)
	}
	return numbers
}

// want checks the numbers that the key "a" has got.
func (m *marketplace) want(t *testing.T, numbers ...int) {
	t.Helper()
	if got := m.numbers("a"); !slices.Equal(got, numbers) {
		t.Errorf("the receiver has got %v, want %v", got, numbers)
	}
}

type updateStats struct{ Deliveries, Succeeded, Superseded, Failed, Pending, Attempts int }

// drain resumes the webhook, and waits until none of its deliveries is pending.
func (m *marketplace) drain(t *testing.T, api servertest.API) (stats updateStats) {
	t.Helper()
	api.Must(t, 200, "PATCH", m.path, `{"paused":false}`)
	for range 600 {
		<-time.After(time.Second)
		api.Must(t, 200, "GET", m.path+"/stats", "").Into(t, &stats)
		if stats.Pending == 0 {
			return stats
		}
	}
	t.Fatalf("deliveries are still pending: %+v", stats)
	return stats
}

// wantNewest checks that each of some products has ended with its update number n, after at most some requests.
func (m *marketplace) wantNewest(t *testing.T, n, products, most int) {
	t.Helper()
	requests, byKey := m.received()
	t.Logf("%d requests", requests)
	if requests > most || len(byKey) != products {
		t.Errorf("%d requests for %d products, want at most %d for %d", requests, len(byKey), most, products)
	}
	for key, got := range byKey {
		if got[len(got)-1].N != n {
			t.Fatalf("%s has got %v", key, got)
		}
	}
}

type skippedDelivery struct {
	Status       string
	Attempts     int
	SupersededBy string `json:"superseded_by"`
	SkippedBy    string `json:"skipped_by"`
}

func deliveryOfUpdate(t *testing.T, api servertest.API, id string) skippedDelivery {
	t.Helper()
	var e struct{ Deliveries []skippedDelivery }
	api.Must(t, 200, "GET", "/api/events/"+id, "").Into(t, &e)
	return e.Deliveries[0]
}

// whileWaiting runs a test twice: deliveries wait in memory for a rate limit, and as rows of a paused webhook.
func whileWaiting(t *testing.T, more string, test func(t *testing.T, api servertest.API, m *marketplace)) {
	for name, hold := range map[string]string{
		"in memory": `,"rate_limit":{"per_second":0.1,"burst":1}`,
		"on disk":   `,"paused":true`,
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				api := servertest.Start(t).API
				m := newMarketplace(t, api, latestOnly(more)+hold)
				publishUpdates(t, api, update{Type: refunded, Key: "uses-the-permit"})
				<-time.After(time.Second)
				test(t, api, m)
			})
		})
	}
}
