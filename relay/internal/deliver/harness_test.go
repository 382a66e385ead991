package deliver

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"go.uber.org/goleak"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/sender"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/internal/replica"
	"github.com/omnisales/edgerelay/relay/internal/replica/clock"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const (
	secretA = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"
	secretB = "whsec_AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8="
)

// plain is a Keys that does not encrypt.
type plain struct{}

func (plain) Open(s relay.Sealed, _ []byte) ([]byte, error) { return s.Ciphertext, nil }

func sealed(s string) relay.Sealed { return relay.Sealed{Ciphertext: []byte(s)} }

// newEngine returns an engine that delivers for a node of replicatest. change may set what a test needs.
func newEngine(opt *replica.Options, using *replica.Consumers, change func(*Options)) *Engine {
	o := Options{
		Preparer: sender.Preparer{
			Keys:       plain{},
			FieldAAD:   func(uint32, string, string) []byte { return nil },
			TenantName: func(uint32) string { return "default" },
			Settings:   func(uint32) *relay.Settings { return &relay.Settings{} },
		},
		Registry:             opt.Registry,
		NodeID:               opt.Self.ID,
		Plugins:              script{},
		MaxInFlight:          256,
		MaxPerHost:           256,
		DetailBytesPerSecond: 4096,
		MaxRetryAfter:        time.Hour,
		Logger:               opt.Logger,
		Now:                  opt.Clock.Now,
		Quarantine:           func(*relay.Webhook, relay.Quarantine) {},
		CrashesElsewhere:     func(uint32) []relay.PluginCrashes { return nil },
		Down:                 func(*relay.Webhook, time.Time) {},
		Abort:                func() {},
	}
	change(&o)
	e := New(o)
	using.Deliveries, using.Quotas = e, e.Quotas
	return e
}

// starter implements replica.Deliveries.
type starter func(partition partitionstate.Leader, term uint64) partitionstate.Dispatcher

func (s starter) StartDispatcher(partition partitionstate.Leader, term uint64) partitionstate.Dispatcher {
	return s(partition, term)
}

// testNode is a complete single node without the API.
type testNode struct {
	*replicatest.Instance
	t             testing.TB
	fs            vfs.FS
	engine        *Engine
	quarantined   chan string
	plugins       script
	bounds        *bounds
	wrapPartition func(partitionstate.Leader) partitionstate.Leader
	retention     time.Duration // 0: that of replicatest
	clockOffset   atomic.Int64  // clock error of the node, in ns
	published     atomic.Int64
	revisions     atomic.Uint32
	client        sender.Client // replaces the network; nil: real requests
	life          *life         // replaces the network and checks the node; nil: real requests
}

func newTestNode(t testing.TB) *testNode {
	s := closedNode(t, vfs.NewMem())
	s.open()
	t.Cleanup(func() { s.Close(t) })
	return s
}

// closedNode returns a node that open starts.
func closedNode(t testing.TB, fs vfs.FS) *testNode {
	s := &testNode{
		t:             t,
		fs:            fs,
		quarantined:   make(chan string, 10),
		plugins:       script{},
		wrapPartition: func(partition partitionstate.Leader) partitionstate.Leader { return partition },
	}
	s.Instance = &replicatest.Instance{Attach: s.attachEngine}
	return s
}

func (t *testNode) open() {
	t.t.Helper()
	t.Start(t.t, t.fs, func(opt *replica.Options, _ *replica.Consumers) {
		opt.Clock = clock.New(t.now)
		if t.retention != 0 {
			opt.Retention = func() time.Duration { return t.retention }
		}
	})
	t.eventually(func() bool { return t.Service.Cluster.Ready() == nil })
}

// attachEngine is a replicatest.Attach.
func (t *testNode) attachEngine(opt *replica.Options, _ *replica.Service, using *replica.Consumers) (detach func()) {
	client := wire.New(wire.Options{Policy: destination.Policy{AllowLoopback: destination.AllowLoopback}})
	lead := starter(func(partition partitionstate.Leader, term uint64) partitionstate.Dispatcher {
		return t.engine.StartDispatcher(t.wrapPartition(partition), term)
	})
	t.engine = newEngine(opt, using, func(o *Options) {
		o.Client, o.Plugins, o.Now = client, t.plugins, t.now
		o.Quarantine = func(webhook *relay.Webhook, q relay.Quarantine) {
			paused := *webhook
			paused.Quarantined = []relay.Quarantine{q}
			t.Registry.Put(&paused)
			t.quarantined <- fmt.Sprintf("%s@%d", q.Name, q.Version)
		}
		if t.client != nil {
			o.Client = t.client
		}
		if t.life != nil {
			lead = t.life.join(o, lead)
		}
	})
	if t.bounds != nil {
		t.engine.bounds = *t.bounds
	}
	using.Deliveries = lead
	return func() {
		client.Close()
		t.engine.Close()
		if w := &t.engine.workers; w.count != 0 || w.idle != 0 || w.looking != 0 || w.ready.Len() != 0 {
			t.t.Errorf("a closed engine has %d workers, %d idle, %d looking, %d lanes", w.count, w.idle, w.looking, w.ready.Len())
		}
	}
}

func (t *testNode) now() time.Time { return time.Now().Add(time.Duration(t.clockOffset.Load())) }

func (t *testNode) restart() {
	t.Close(t.t)
	t.open()
}

// eventually polls until done returns true. It gives up after 20 s of virtual time, or after two minutes of real time,
// because the machine may be busy.
func (t *testNode) eventually(done func() bool) {
	t.t.Helper()
	patience := 2 * time.Minute
	if t.life != nil {
		patience = 20 * time.Second
	}
	const often = 2 * time.Millisecond
	tick := time.NewTicker(often)
	defer tick.Stop()
	for range patience / often {
		if done() {
			return
		}
		<-tick.C
	}
	t.t.Fatalf("the condition was not met in %v", patience)
}

// subscribe creates a webhook with short retry delays.
func (t *testNode) subscribe(url string, change func(*relay.Webhook)) *relay.Webhook {
	t.t.Helper()
	w := &relay.Webhook{
		Tenant:         1,
		ID:             "hook-" + strconv.FormatInt(t.published.Add(1), 10),
		URL:            url,
		Events:         []string{"*"},
		Active:         true,
		TimeoutSeconds: 60, // the machine may be busy, and a timeout would add an attempt
		MaxRetries:     3,
		MaxInFlight:    8,
		Retry:          relay.Retry{InitialDelayMS: 20, MaxDelayMS: 1000, Multiplier: 2},
		Secret:         sealed(secretA),
	}
	if change != nil {
		change(w)
	}
	return t.put(w)
}

func (t *testNode) put(w *relay.Webhook) *relay.Webhook {
	t.t.Helper()
	w, err := t.Service.Changes.PutWebhook(context.Background(), w)
	if err != nil {
		t.t.Fatal(err)
	}
	return w
}

func (t *testNode) publish(n int, targets ...*relay.Webhook) (ids []string) {
	t.t.Helper()
	var events []partitionstate.NewEvent
	for range n {
		at := t.published.Add(1)
		e := partitionstate.NewEvent{
			Event: &relay.Event{
				Tenant:    1,
				ID:        fmt.Sprintf("evt_%d", at),
				Type:      "order.created",
				CreatedAt: 1_737_023_400,
				Data:      []byte(`{"total":99.99}`),
			},
		}
		binary.BigEndian.PutUint64(e.Digest[:], uint64(at))
		for _, w := range targets {
			e.Event.Targets = append(
				e.Event.Targets,
				relay.Target{Webhook: w.Ordinal, Revision: t.Registry.Revision(w.Ordinal)},
			)
		}
		ids = append(ids, e.Event.ID)
		events = append(events, e)
		if len(events) == 500 {
			t.accept(events)
			events = nil
		}
	}
	t.accept(events)
	return ids
}

// publishOne publishes an event of a type, with an ordering key or "", and returns its id.
func (t *testNode) publishOne(w *relay.Webhook, eventType, key string) string {
	t.t.Helper()
	e := simEvent(fmt.Sprint(eventType, "_", t.published.Add(1)), 0)
	e.Event.Type = eventType
	e.Event.OrderingKey = key
	e.Event.Targets = []relay.Target{{Webhook: w.Ordinal}}
	t.accept([]partitionstate.NewEvent{e})
	return e.Event.ID
}

func (t *testNode) accept(events []partitionstate.NewEvent) {
	t.t.Helper()
	if len(events) > 0 {
		t.Accept(t.t, events)
	}
}

func (t *testNode) states(id string) []partitionstate.Delivery {
	t.t.Helper()
	r := replicatest.Readers(t.Service.Partitions)[0]
	found, err := partitionstate.FindEvents(r, 1, id)
	if err != nil || len(found) != 1 {
		t.t.Fatalf("%s: %v %v", id, found, err)
	}
	e, err := partitionstate.LoadEvent(r, found[0])
	if err != nil {
		t.t.Fatal(err)
	}
	d, err := partitionstate.Deliveries(r, e)
	if err != nil {
		t.t.Fatal(err)
	}
	return d
}

// awaitState waits until an event's first delivery has a state.
func (t *testNode) awaitState(id string, want relay.State) partitionstate.Delivery {
	t.t.Helper()
	var d partitionstate.Delivery
	t.eventually(func() bool {
		d = t.states(id)[0]
		return d.State == want
	})
	return d
}

// awaitAttempt waits until an event's first delivery has been attempted. A retry that is due soon may have ended too.
func (t *testNode) awaitAttempt(id string) {
	t.t.Helper()
	t.eventually(func() bool { return t.states(id)[0].State != relay.Pending })
}

// receiver counts requests by event id.
type receiver struct {
	*httptest.Server
	mu   sync.Mutex
	seen map[string]int
}

func newReceiver(t testing.TB, respond func(w http.ResponseWriter, r *http.Request, body []byte, nth int)) *receiver {
	rc := &receiver{seen: map[string]int{}}
	rc.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		id := r.Header.Get("webhook-id")
		rc.mu.Lock()
		rc.seen[id]++
		n := rc.seen[id]
		rc.mu.Unlock()
		if respond != nil {
			respond(w, r, body, n)
		}
	}))
	t.Cleanup(rc.Close)
	return rc
}

func (rc *receiver) count() (ids, requests int) {
	rc.mu.Lock()
	defer rc.mu.Unlock()
	for _, n := range rc.seen {
		requests += n
	}
	return len(rc.seen), requests
}

func status(code int) func(http.ResponseWriter, *http.Request, []byte, int) {
	return func(w http.ResponseWriter, _ *http.Request, _ []byte, _ int) { w.WriteHeader(code) }
}
