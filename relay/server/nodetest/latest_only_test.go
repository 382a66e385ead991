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
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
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
	path string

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

func TestSkippedEventsNameTheirSuccessorAndUseNoAttempt(t *testing.T) {
	whileWaiting(t, "", func(t *testing.T, api servertest.API, m *marketplace) {
		publishUpdates(t, api, history(stockChanged, priceChanged, stockChanged, priceChanged, stockChanged)...)
		stats := m.drain(t, api)

		m.want(t, 4, 5)
		if want := (updateStats{Deliveries: 6, Succeeded: 3, Superseded: 3, Attempts: 3}); stats != want {
			t.Errorf("the statistics are %+v, want %+v", stats, want)
		}
		for id, by := range map[string]string{"a-1": "a-5", "a-2": "a-4", "a-3": "a-5"} {
			if d := deliveryOfUpdate(t, api, id); d != (skippedDelivery{Status: "superseded", SupersededBy: by}) {
				t.Errorf("%s is %+v, want it replaced by %s", id, d, by)
			}
		}
	})
}

func TestUnlistedTypeIsNeverSkippedOrPassed(t *testing.T) {
	whileWaiting(t, "", func(t *testing.T, api servertest.API, m *marketplace) {
		publishUpdates(t, api, history(stockChanged, stockChanged, refunded, refunded, stockChanged, stockChanged)...)
		m.drain(t, api)
		m.want(t, 2, 3, 4, 6)
	})
}

func TestEventsOfDifferentCustomersAreNotCombined(t *testing.T) {
	whileWaiting(t, "", func(t *testing.T, api servertest.API, m *marketplace) {
		updates := history(stockChanged, stockChanged, stockChanged, stockChanged)
		updates[0].more = `,"customer":"red"`
		updates[1].more = `,"customer":"blue"`
		updates[2].more = `,"customer":"red"`
		publishUpdates(t, api, updates...)
		m.drain(t, api)
		m.want(t, 2, 3, 4)
	})
}

func TestEventsWithoutAKeyAreNotCombined(t *testing.T) {
	whileWaiting(t, "", func(t *testing.T, api servertest.API, m *marketplace) {
		for range 3 {
			api.Must(t, 202, "POST", "/api/events", `{"event":"`+stockChanged+`","data":{"key":"a","n":1}}`)
		}
		m.drain(t, api)
		m.want(t, 1, 1, 1)
	})
}

func TestTimeOfTheSourceDecidesWithByCreatedAt(t *testing.T) {
	whileWaiting(t, `,"by":"created_at"`, func(t *testing.T, api servertest.API, m *marketplace) {
		updates := history(slices.Repeat([]string{stockChanged}, 5)...)
		for i, at := range []string{"10:00:00", "10:00:01.9", "10:00:01.9", "10:00:01.1", "09:00:00"} {
			updates[i].more = `,"created_at":"1999-05-01T` + at + `Z"`
		}
		publishUpdates(t, api, updates...)
		m.drain(t, api)
		m.want(t, 3)
	})
}

func TestErasedEventReplacesNoOther(t *testing.T) {
	whileWaiting(t, "", func(t *testing.T, api servertest.API, m *marketplace) {
		publishUpdates(t, api, history(stockChanged, stockChanged, stockChanged)...)
		<-time.After(time.Second) // a paused webhook has written its rows
		api.Must(t, 200, "DELETE", "/api/events/a-3/data", "")
		m.drain(t, api)
		m.want(t, 2)
	})
}

func TestEventOnWhichTheFilterFailsReplacesNoOther(t *testing.T) {
	whileWaiting(t, "", func(t *testing.T, api servertest.API, m *marketplace) {
		api.Must(t, 200, "PATCH", m.path, `{"filter":"data.n < 3 || data.missing"}`)
		publishUpdates(t, api, history(stockChanged, stockChanged, stockChanged)...)
		m.drain(t, api)
		m.want(t, 2)
	})
}

func TestWaitingEventsAreAllSentAfterTheSettingIsRemoved(t *testing.T) {
	whileWaiting(t, `,"wait_ms":5000`, func(t *testing.T, api servertest.API, m *marketplace) {
		publishUpdates(t, api, history(stockChanged, stockChanged, stockChanged)...)
		api.Must(t, 200, "PATCH", m.path, `{"latest_only":null}`)
		m.drain(t, api)
		m.want(t, 1, 2, 3)
	})
}

func TestLongHistoryOfOneKeyNeedsOneRequest(t *testing.T) {
	whileWaiting(t, "", func(t *testing.T, api servertest.API, m *marketplace) {
		publishUpdates(t, api, history(slices.Repeat([]string{stockChanged}, 2500)...)...)
		m.drain(t, api)
		m.want(t, 2500)
	})
}

func TestResendOfATimeRangeLeavesReplacedEventsOut(t *testing.T) {
	whileWaiting(t, "", func(t *testing.T, api servertest.API, m *marketplace) {
		publishUpdates(t, api, history(stockChanged, stockChanged, stockChanged)...)
		m.drain(t, api)

		api.Must(t, 200, "POST", m.path+"/resend", allMissing+"}")
		m.drain(t, api)
		m.want(t, 3)

		api.Must(t, 200, "POST", m.path+"/resend", `{"since":1}`)
		m.drain(t, api)
		m.want(t, 3, 3)

		api.Must(t, 200, "POST", m.path+"/resend", `{"event_id":"a-1"}`)
		if stats := m.drain(t, api); stats.Superseded != 1 {
			t.Errorf("after a resend by id, the statistics are %+v", stats)
		}
		m.want(t, 3, 3, 1)
	})
}

func TestNewestEventThatFailsIsAListedFailure(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		api := servertest.Start(t).API
		m := newMarketplace(t, api, latestOnly("")+`,"max_retries":2`)
		m.respond(422)
		publishUpdates(t, api, history(stockChanged, stockChanged, stockChanged)...)
		if stats := m.drain(t, api); stats.Failed != 1 || deliveryOfUpdate(t, api, "a-3").Status != "dead" {
			t.Fatalf("the statistics are %+v", stats)
		}

		m.respond(200)
		api.Must(t, 200, "POST", m.path+"/resend", allMissing+"}")
		m.drain(t, api)
		m.want(t, 3)
	})
}

func TestRepairAfterAnOutageBringsBackNoOldState(t *testing.T) {
	for name, c := range map[string]struct{ settings, route, request string }{
		"resend":            {"", "/resend", allMissing + "}"},
		"resend in batches": {`,"batch":{"max_events":8}`, "/resend", allMissing + "}"},
		"replay":            {"", "/replay", `{"all":true}`},
	} {
		t.Run(name, func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				const products = 30
				api := servertest.Start(t).API
				m := newMarketplace(t, api, latestOnly("")+`,"max_retries":1`+c.settings)
				updates := rounds(2, products)

				m.respond(422)
				publishUpdates(t, api, updates[:products]...)
				publishUpdates(t, api, history(stockChanged)...) // it gets no successor
				m.drain(t, api)

				m.respond(200)
				for n := range 2500 { // the successors are far from the failures
					updates = slices.Insert(updates, products, update{Type: refunded, Key: fmt.Sprint("order", n)})
				}
				publishUpdates(t, api, updates[products:]...)
				m.drain(t, api)

				api.Must(t, 200, "POST", m.path+c.route, c.request)
				if stats := m.drain(t, api); stats.Failed != 0 || stats.Superseded != products {
					t.Errorf("the statistics are %+v", stats)
				}
				m.want(t, 1)
				for i := range products {
					if got := m.numbers(fmt.Sprint("sku", i)); !slices.Equal(got, []int{2}) {
						t.Errorf("product %d has got %v", i, got)
					}
				}
				if d := deliveryOfUpdate(t, api, "sku0-1"); d.SupersededBy != "sku0-2" {
					t.Errorf("the old failure is %+v", d)
				}
			})
		})
	}
}

func TestEventThatArrivesDuringASlowResendReplacesTheMissedOne(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		const products = 20
		api := servertest.Start(t).API
		m := newMarketplace(t, api, latestOnly("")+`,"is_active":false,"rate_limit":{"per_second":1,"burst":1}`)
		updates := rounds(2, products)
		publishUpdates(t, api, updates[:products]...)
		api.Must(t, 200, "PATCH", m.path, `{"is_active":true}`)
		<-time.After(time.Second)

		api.Must(t, 200, "POST", m.path+"/resend", allMissing+"}")
		<-time.After(3 * time.Second)
		publishUpdates(t, api, updates[products:]...)
		m.drain(t, api)
		m.wantNewest(t, 2, products, products+6)
	})
}

func TestAttemptedEventIsNotSkipped(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		api := servertest.Start(t).API
		m := newMarketplace(t, api, latestOnly("")+`,"retry":{"initial_delay_ms":10000}`)
		updates := history(stockChanged, stockChanged, stockChanged)

		m.respond(500)
		publishUpdates(t, api, updates[0])
		<-time.After(2 * time.Second)
		m.respond(200)
		publishUpdates(t, api, updates[1:]...)
		m.drain(t, api)
		m.want(t, 1, 3)
	})
}

func TestWaitCountsFromTheOldestEvent(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		api := servertest.Start(t).API
		m := newMarketplace(t, api, latestOnly(`,"wait_ms":2500`))

		for _, u := range history(slices.Repeat([]string{stockChanged}, 9)...) {
			publishUpdates(t, api, u)
			<-time.After(time.Second)
		}
		m.want(t, 3, 6, 9)
	})
}

func TestChangedWaitAppliesToWaitingEvents(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		api := servertest.Start(t).API
		m := newMarketplace(t, api, latestOnly(`,"wait_ms":30000`))
		publishUpdates(t, api, history(stockChanged, stockChanged)...)

		api.Must(t, 200, "PATCH", m.path, `{"paused":false`+latestOnly(`,"wait_ms":4000`)+`}`)
		<-time.After(3 * time.Second)
		m.want(t)
		<-time.After(2 * time.Second)
		m.want(t, 2)
	})
}

func TestAlternatingTypesAreBothSentDuringASteadyStream(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		api := servertest.Start(t).API
		m := newMarketplace(t, api, latestOnly("")+`,"rate_limit":{"per_second":1,"burst":1}`)

		for _, u := range history(slices.Repeat([]string{stockChanged, priceChanged}, 100)...) {
			publishUpdates(t, api, u)
			<-time.After(100 * time.Millisecond)
		}

		_, byKey := m.received()
		byType := map[string]int{}
		for _, u := range byKey["a"] {
			byType[u.Type]++
		}
		if byType[stockChanged] < 8 || byType[priceChanged] < 8 {
			t.Errorf("in 20 seconds, the receiver has got %v", byKey["a"])
		}
	})
}

func TestKeyWithManyCustomersDelaysNoOtherKey(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		servertest.OnOneNode(t, servertest.OrderPerPartition) // between partitions, the oldest event goes first
		api := servertest.Start(t).API
		m := newMarketplace(t, api, latestOnly("")+`,"rate_limit":{"per_second":2,"burst":1}`)
		var updates []update
		for n := range 200 {
			updates = append(updates, update{stockChanged, "shared", n, fmt.Sprintf(`,"customer":"c%d"`, n)})
		}

		publishUpdates(t, api, updates...)
		<-time.After(time.Second)
		publishUpdates(t, api, history(refunded)...)
		<-time.After(10 * time.Second)
		m.want(t, 1)
	})
}

func TestSlowCommitsDontLimitTheRateOfWinners(t *testing.T) {
	longtest.Skip(t)
	servertest.Run(t, func(t *testing.T) {
		c := servertest.StartCluster(t, 3)
		api := c.Node(0).API
		m := newMarketplace(t, api, latestOnly("")+`,"max_in_flight":100,"paused":true`)
		publishUpdates(t, api, rounds(2, 2000)...)
		c.SetDelay(80 * time.Millisecond)

		began := time.Now()
		m.drain(t, api)
		if took := time.Since(began); took > 30*time.Second { // in virtual time
			t.Errorf("2,000 products have taken %v", took)
		}
	})
}

func TestBurstOfUpdatesNeedsFewRequests(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		api := servertest.Start(t).API
		m := newMarketplace(t, api, latestOnly("")+`,"rate_limit":{"per_second":20}`)
		for round := range slices.Chunk(rounds(25, 20), 20) {
			publishUpdates(t, api, round...)
		}
		m.drain(t, api)
		m.wantNewest(t, 25, 20, 40)
	})
}

// Most keys get their turn long after their last update.
func TestKeysAreCombinedOnlyWhenTheirTurnComes(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		api := servertest.Start(t).API
		m := newMarketplace(t, api, latestOnly("")+`,"rate_limit":{"per_second":1,"burst":1}`)
		for round := range slices.Chunk(rounds(10, 50), 100) {
			publishUpdates(t, api, round...)
			<-time.After(time.Second)
		}
		m.drain(t, api)
		m.wantNewest(t, 10, 50, 60)
	})
}

func TestWinnersFillBatches(t *testing.T) {
	whileWaiting(t, "", func(t *testing.T, api servertest.API, m *marketplace) {
		servertest.OnOneNode(t, servertest.BatchPerPartition)
		api.Must(t, 200, "PATCH", m.path, `{"batch":{"max_events":50}}`)
		publishUpdates(t, api, rounds(5, 200)...)
		if stats := m.drain(t, api); stats.Superseded != 800 {
			t.Errorf("the statistics are %+v", stats)
		}
		if requests, _ := m.received(); requests > 6 {
			t.Errorf("%d requests for 200 products", requests)
		}
	})
}

func TestBusyKeyIsSentInEveryRound(t *testing.T) {
	longtest.Skip(t)
	servertest.Run(t, func(t *testing.T) {
		const products = 40
		api := servertest.Start(t).API
		m := newMarketplace(t, api, latestOnly("")+`,"rate_limit":{"per_second":20,"burst":1}`)

		for n, u := range rounds(30, products) {
			publishUpdates(t, api, u, update{Type: stockChanged, Key: "a", N: n + 1})
			<-time.After(10 * time.Millisecond)
		}

		// Between partitions the oldest waiting event goes first, so the busy key may get further turns.
		busy := len(m.numbers("a"))
		for i := range products {
			if other := len(m.numbers(fmt.Sprint("sku", i))); other < 3 || busy < other-1 || busy > 3*other {
				t.Fatalf("the busy key was sent %d times, and another one %d times", busy, other)
			}
		}
	})
}
