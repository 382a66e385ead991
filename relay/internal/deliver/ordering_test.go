package deliver

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/testseed"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/state"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// orderChecker is a receiver that fails at random and checks that the first requests of each ordering key arrive in
// order.
type orderChecker struct {
	*httptest.Server
	mu       sync.Mutex
	rng      *rand.Rand
	failing  float64
	first    map[string]bool // by key/n
	last     map[string]int
	inverted []string
}

func newOrderChecker(t *testing.T, rng *rand.Rand) *orderChecker {
	s := &orderChecker{rng: rng, first: map[string]bool{}, last: map[string]int{}}
	s.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var e struct {
			Data struct {
				Key string
				N   int
			}
		}
		body, _ := io.ReadAll(r.Body)
		if err := json.Unmarshal(body, &e); err != nil {
			t.Errorf("%s: %v", body, err)
		}
		s.mu.Lock()
		id := fmt.Sprintf("%s/%d", e.Data.Key, e.Data.N)
		if !s.first[id] {
			if s.first[id] = true; e.Data.N < s.last[e.Data.Key] && e.Data.Key != "" {
				s.inverted = append(s.inverted, id)
			}
			s.last[e.Data.Key] = max(s.last[e.Data.Key], e.Data.N)
		}
		fails := s.rng.Float64() < s.failing
		s.mu.Unlock()
		if fails {
			w.WriteHeader(500)
		}
	}))
	t.Cleanup(s.Close)
	return s
}

func (o *orderChecker) seen() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return len(o.first)
}

// keyed publishes count events of each key, numbered from n. The key "" means no key.
func (t *testNode) keyed(w *relay.Webhook, n, count int, keys ...string) {
	var events []partitionstate.NewEvent
	for i := range count {
		for _, key := range keys {
			at := t.published.Add(1)
			e := partitionstate.NewEvent{
				Event: &relay.Event{
					Tenant:      1,
					ID:          fmt.Sprintf("evt_%d", at),
					OrderingKey: key,
					Type:        "order.created",
					CreatedAt:   1_737_023_400,
					Data:        fmt.Appendf(nil, `{"key":%q,"n":%d}`, key, n+i),
					Targets:     []relay.Target{{Webhook: w.Ordinal, Revision: t.Registry.Revision(w.Ordinal)}},
				},
			}
			binary.BigEndian.PutUint64(e.Digest[:], uint64(at))
			events = append(events, e)
		}
	}
	t.accept(events)
}

// Order holds during failures, pauses and restarts, with a window that is much too small, and for rows that were
// written before the webhook was ordered.
func TestOrderHoldsThroughFaults(t *testing.T) {
	seed := testseed.New(t)
	rng := rand.New(rand.NewPCG(seed, 0))
	s := newTestNode(t)
	s.Close(t)
	s.bounds = &bounds{events: 40, deliveries: 60, bytes: 1 << 20, laneParked: 10}
	s.open()
	rc := newOrderChecker(t, rand.New(rand.NewPCG(seed, 1)))
	rc.failing = 0.3
	w := s.subscribe(rc.URL, func(w *relay.Webhook) { w.Ordered, w.MaxRetries = true, 3 })
	keys := []string{""}
	for i := range 20 {
		keys = append(keys, fmt.Sprintf("k%d", i))
	}
	change := func(fn func(*relay.Webhook)) {
		again := *s.Registry.Webhook(w.Ordinal)
		fn(&again)
		s.put(&again)
	}
	n := 0
	for range 12 {
		switch rng.IntN(4) {
		case 0:
			s.restart()
		case 1:
			change(func(w *relay.Webhook) { w.Paused = !w.Paused })
		case 2: // events that wait while a webhook is paused are sorted when it becomes ordered
			change(func(w *relay.Webhook) { w.Paused = true })
			s.eventually(func() bool { return s.engine.Stats().InFlight == 0 })
			change(func(w *relay.Webhook) { w.Ordered = false })
			s.keyed(w, n, 2, keys...)
			n += 2
			change(func(w *relay.Webhook) { w.Ordered = true })
		}
		count := 1 + rng.IntN(5)
		s.keyed(w, n, count, keys...)
		n += count
	}
	change(func(w *relay.Webhook) { w.Paused = false })
	s.eventually(func() bool { return rc.seen() == n*len(keys) })
	s.eventually(func() bool {
		st := s.engine.Stats()
		return st.InFlight == 0 && st.Queued == 0 && st.WindowEvents == 0 && st.Backlog == 0
	})
	// Empty queues are dropped.
	s.eventually(func() bool {
		s.engine.mu.Lock()
		defer s.engine.mu.Unlock()
		for d := range s.engine.leading {
			if l := d.lanes[w.Ordinal]; l != nil && len(l.ordering.byKey)+len(l.ordering.keyOf) > 0 {
				return false
			}
		}
		return true
	})
	rc.mu.Lock()
	defer rc.mu.Unlock()
	if len(rc.inverted) > 0 {
		t.Errorf("in the wrong order: %v", rc.inverted)
	}
}

// A failing ordering key delays only its own events, until they are dead letters. Replayed events keep their order.
func TestFailingKeyDelaysNoOtherKey(t *testing.T) {
	s := newTestNode(t)
	var down sync.Map
	down.Store("a", true)
	var mu sync.Mutex
	var came []string
	rc := newReceiver(t, func(w http.ResponseWriter, r *http.Request, body []byte, _ int) {
		var e struct {
			Data struct {
				Key string
				N   int
			}
		}
		_ = json.Unmarshal(body, &e)
		mu.Lock()
		came = append(came, fmt.Sprintf("%s%d", e.Data.Key, e.Data.N))
		mu.Unlock()
		if _, ok := down.Load(e.Data.Key); ok {
			w.WriteHeader(500)
		}
	})
	received := func() []string {
		mu.Lock()
		defer mu.Unlock()
		return came
	}
	webhook := s.subscribe(rc.URL, func(webhook *relay.Webhook) {
		webhook.Ordered, webhook.MaxRetries = true, 2
		webhook.Retry.InitialDelayMS = 50
	})
	s.keyed(webhook, 0, 3, "a", "b")
	s.eventually(func() bool { return len(s.failures(webhook)) == 3 && len(received()) == 9 })
	var a []string
	for _, id := range received() {
		if id[0] == 'a' {
			a = append(a, id)
		}
	}
	if got, want := fmt.Sprint(a), "[a0 a0 a1 a1 a2 a2]"; got != want {
		t.Errorf("received events of key a as %s, want %s", got, want)
	}
	down.Delete("a")
	before := len(received())
	var ids []string
	for _, f := range s.failures(webhook) {
		ids = append(ids, f.ID)
	}
	if _, err := s.Service.Events.Replay(t.Context(), webhook, []string{ids[2], ids[0], ids[1]}, false); err != nil {
		t.Fatal(err)
	}
	s.eventually(func() bool { return len(received()) == before+3 })
	if got, want := fmt.Sprint(received()[before:]), "[a0 a1 a2]"; got != want {
		t.Errorf("replayed as %s, want %s", got, want)
	}
}

// slowRows calls read after each scan of a table, with the number of rows. The scan returns when read does.
type slowRows struct {
	partitionstate.Leader
	table byte
	read  func(rows int)
}

func (s slowRows) Reader() state.Reader { return slowReader{s.Leader.Reader(), s} }

type slowReader struct {
	state.Reader
	of slowRows
}

func (r slowReader) Scan(lower, upper []byte, reverse bool, fn func(k, v []byte) bool) error {
	rows := 0
	err := r.Reader.Scan(lower, upper, reverse, func(k, v []byte) bool { rows++; return fn(k, v) })
	if lower[0] == r.of.table {
		r.of.read(rows)
	}
	return err
}

// If a row is committed while the rows of its ordering key are being read, a later event does not overtake it.
func TestRowWrittenDuringReadIsNotOvertaken(t *testing.T) {
	s := newTestNode(t)
	var mu sync.Mutex
	var came []string
	respond, asked := make(chan int), make(chan struct{}, 100)
	rc := newReceiver(t, func(w http.ResponseWriter, r *http.Request, body []byte, _ int) {
		asked <- struct{}{}
		if code, open := <-respond; open {
			w.WriteHeader(code)
		} else {
			mu.Lock()
			came = append(came, r.Header.Get("webhook-id"))
			mu.Unlock()
		}
	})
	webhook := s.subscribe(rc.URL, func(webhook *relay.Webhook) {
		webhook.Ordered, webhook.Retry = true, relay.Retry{InitialDelayMS: 60_000, MaxDelayMS: 60_000, Multiplier: 1}
	})
	s.keyed(webhook, 0, 2, "k")
	first := fmt.Sprintf("evt_%d", s.published.Load()-1)
	<-asked
	respond <- 500 // from now on the first event has a row
	s.awaitState(first, relay.Retrying)
	s.Close(t)
	s.clockOffset.Add(int64(2 * time.Minute)) // the retry is due when the node is back
	read := make(chan struct{}, 100)
	s.wrapPartition = func(partition partitionstate.Leader) partitionstate.Leader {
		return slowRows{partition, 'l', func(int) {
			s.eventually(func() bool { return s.spilling(webhook) == 0 })
			read <- struct{}{}
		}}
	}
	s.open()
	<-read
	<-asked // the first event is being sent
	s.keyed(webhook, 2, 1, "k")
	close(respond) // all requests succeed from now on
	s.eventually(func() bool { mu.Lock(); defer mu.Unlock(); return len(came) == 3 })
	last := s.published.Load()
	if want := []string{first, fmt.Sprintf("evt_%d", last-1), fmt.Sprintf("evt_%d", last)}; !slices.Equal(came, want) {
		t.Errorf("received in the order %v, want %v", came, want)
	}
}

// spilling returns how many deliveries of a webhook are being written to rows.
func (t *testNode) spilling(w *relay.Webhook) (n int) {
	t.engine.mu.Lock()
	defer t.engine.mu.Unlock()
	for d := range t.engine.leading {
		if l := d.lanes[w.Ordinal]; l != nil && d.spilling == 0 {
			for _, q := range l.ordering.byKey {
				n += len(q.uncommitted)
			}
		}
	}
	return n
}
