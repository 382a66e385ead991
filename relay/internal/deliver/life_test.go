package deliver

import (
	"context"
	"encoding/binary"
	"flag"
	"fmt"
	"hash/maphash"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/cluster/testseed"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

var (
	lifeRuns  = flag.Int("life.runs", 3, "seeds of TestLife: make slow has 7, and make torture 500")
	lifeSteps = flag.Int("life.steps", 60, "operations of a life")
	lifeHours = flag.Int("life.hours", 15, "hours that TestDay takes: make slow has 24")
)

// TestLife runs random operations on a node in virtual time, with unreliable receivers, restarts and power cuts. A
// model checks every committed entry and every request against the table of states in relay/doc.go, and the state
// against itself. In the end every delivery must be final. A seed repeats the operations and the answers, but not the
// order in which goroutines run.
func TestLife(t *testing.T) {
	t.Parallel()
	runs := *lifeRuns
	if testing.Short() {
		runs = 1
	}
	for _, seed := range testseed.Several(t, runs) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { newLife(t, seed).run() })
		})
	}
}

// life is a node with a model that checks it, and its receivers.
type life struct {
	*testNode
	model    *model
	seed     uint64
	rng      *rand.Rand
	disk     *vfs.MemFS
	webhooks []uint32 // not deleted
	sent     int      // number of events
}

func newLife(t *testing.T, seed uint64) *life {
	l := &life{
		seed:  seed,
		rng:   rand.New(rand.NewPCG(seed, 0)),
		disk:  vfs.NewCrashableMem(),
		model: newModel(t, time.Hour),
	}
	l.testNode = closedNode(t, l.disk)
	l.life, l.plugins["sieve"] = l, sieve
	if l.rng.IntN(2) == 0 { // much too small
		l.bounds = &bounds{events: 12, deliveries: 20, bytes: 1 << 20, laneParked: 8}
	}
	l.open()
	for range 4 {
		l.subscribeOne()
	}
	l.attachSieve()
	return l
}

// join replaces the network by the receivers of the model and lets the model see what dispatchers see.
func (l *life) join(o *Options, lead starter) starter {
	m := l.model
	m.mu.Lock()
	defer m.mu.Unlock()
	m.node++
	node := m.node
	o.Client = receivers{l, node}
	return func(partition partitionstate.Leader, term uint64) partitionstate.Dispatcher {
		m.mu.Lock()
		m.begin(partition.Reader())
		m.stopped = time.Time{}
		m.mu.Unlock()
		return watched{lead(partition, term), m, node}
	}
}

// watched is a dispatcher whose log entries the model sees first.
type watched struct {
	partitionstate.Dispatcher
	model *model
	node  int
}

func (w watched) Applied(r *partitionstate.Result) {
	w.model.mu.Lock()
	if w.node == w.model.node {
		w.model.committed(r)
	}
	w.model.mu.Unlock()
	w.Dispatcher.Applied(r)
}

// receivers are all receivers that a node sends to.
type receivers struct {
	*life
	node int
}

var errDead = &relay.AttemptError{Code: relay.AttemptConnectionReset, Detail: "the node is dead"}

// Do answers a request. The answer depends on the webhook's behaviour and on the seed.
func (r receivers) Do(req *wire.Request, resp *wire.Response) *relay.AttemptError {
	m := r.model
	*resp = wire.Response{Remote: "receiver"}
	m.mu.Lock()
	if r.node != m.node {
		m.mu.Unlock()
		return errDead
	}
	events := m.read(req.HeaderLines, req.Body)
	q := events[0]
	if q.test {
		events = nil
	}
	for _, e := range events {
		m.starts(e)
	}
	does := m.webhooks[q.webhook].receiver
	m.mu.Unlock()
	lot := rand.New(rand.NewPCG(r.seed^uint64(q.webhook)<<32, q.sequence<<8|uint64(q.attempt)))
	took, respond := time.Duration(1+lot.IntN(20))*time.Millisecond, 200
	switch does {
	case "flaky":
		respond = []int{200, 201, 200, 500, 404, 413}[lot.IntN(6)]
	case "down":
		respond = 500
	case "busy":
		respond, resp.RetryAfter = 503, "2"
	case "slow":
		took = time.Duration(500+lot.IntN(3000)) * time.Millisecond
	case "hangs":
		took, respond = req.Timeout, 599
	case "gone":
		respond = 410
	}
	time.Sleep(took)
	m.mu.Lock()
	defer m.mu.Unlock()
	if r.node != m.node {
		return errDead
	}
	for _, e := range events {
		m.ends(e, respond)
	}
	if respond == 599 {
		return &relay.AttemptError{Code: relay.AttemptTimeout, Detail: "the time ran out"}
	}
	resp.Status = respond
	return nil
}

// sieve drops a third of the events, chosen by id.
func sieve(in *relay.ChainInput, _ []byte) relay.ChainResult {
	if maphash.String(sieveSeed, in.EventID)%3 == 0 {
		return relay.ChainResult{Verdict: relay.ChainDrop, Reason: "by lot"}
	}
	return relay.ChainResult{}
}

var sieveSeed = maphash.MakeSeed()

func (l *life) run() {
	for _, ordinal := range l.webhooks {
		batch, latest := l.drawBatch(), l.drawLatestOnly()
		delay := l.drawDelay()
		fairBy := l.drawFairBy()
		l.change(ordinal, func(w *relay.Webhook) {
			w.Batch = batch
			w.LatestOnly = latest
			w.DelayMS = delay
			w.FairBy = fairBy
		})
	}
	steps := *lifeSteps
	if testing.Short() {
		steps /= 2
	}
	for range steps {
		l.step()
		l.settle()
		l.model.compare(replicatest.Readers(l.Service.Partitions)[0])
		if l.t.Failed() {
			break
		}
	}
	if !l.t.Failed() {
		l.end()
	}
	l.Close(l.t)
}

// settle waits until all goroutines are idle, and then lets a random time pass.
func (l *life) settle() {
	synctest.Wait()
	most := []time.Duration{
		10 * time.Millisecond, 10 * time.Millisecond, time.Second, time.Second, 10 * time.Second, time.Minute,
		25 * time.Minute,
	}[l.rng.IntN(7)]
	time.Sleep(time.Duration(l.rng.Int64N(int64(most))))
	synctest.Wait()
}

func (l *life) step() {
	switch n := l.rng.IntN(33); {
	case n < 11:
		l.publishSome()
	case n < 16:
		l.changeOne()
	case n < 19:
		l.turnReceiver()
	case n == 19:
		l.subscribeOne()
	case n == 20 && len(l.webhooks) > 2:
		l.deleteOne()
	case n < 23:
		l.replaySome()
	case n < 25:
		l.resendSome()
	case n == 25:
		l.eraseOne()
	case n == 26:
		l.testOne()
	case n == 27:
		l.stop()
	case n >= 30:
		l.disturbDelay()
	default:
		l.cutPower()
	}
}

// publishSome publishes events to a random choice of webhooks.
func (l *life) publishSome() { l.acknowledge(l.draw(), l.model.node) }

func (l *life) draw() (events []partitionstate.NewEvent) {
	for range 1 + l.rng.IntN(12) {
		l.sent++
		e := partitionstate.NewEvent{
			Event: &relay.Event{
				Tenant:      1,
				ID:          fmt.Sprintf("evt_%d", l.sent),
				Type:        []string{"order.created", replaceable[0], replaceable[0], replaceable[1]}[l.rng.IntN(4)],
				OrderingKey: []string{"", "a", "b"}[l.rng.IntN(3)],
				CreatedAt:   time.Now().Unix(),
				Data:        fmt.Appendf(nil, `{"shop":%d}`, l.rng.IntN(3)),
			},
		}
		binary.BigEndian.PutUint64(e.Digest[:], uint64(l.sent))
		for _, ordinal := range l.webhooks {
			if w := l.Registry.Webhook(ordinal); w.AcceptsEvents() && l.rng.IntN(2) == 0 {
				e.Event.Targets = append(
					e.Event.Targets,
					relay.Target{Webhook: ordinal, Revision: l.Registry.Revision(ordinal)},
				)
			}
		}
		events = append(events, e)
	}
	return events
}

// acknowledge publishes events. If the node is still alive afterwards, the model expects that they are kept.
func (l *life) acknowledge(events []partitionstate.NewEvent, node int) {
	_, err := l.Enqueue(context.Background(), events)
	l.model.mu.Lock()
	defer l.model.mu.Unlock()
	if node != l.model.node {
		return
	}
	if err != nil {
		l.model.fail("publish: %v", err)
	}
	for _, e := range events {
		l.model.promised = append(l.model.promised, e.Event.ID)
	}
}

// change updates a webhook. Until that is done, the model accepts the old and the new version.
func (l *life) change(ordinal uint32, fn func(*relay.Webhook)) {
	l.model.mu.Lock()
	h := l.model.webhooks[ordinal]
	h.changing = true
	l.model.mu.Unlock()
	for {
		again := *l.Registry.Webhook(ordinal)
		again.Plugins = nil // they exist only in the registry
		fn(&again)
		_, err := l.Service.Changes.PutWebhook(context.Background(), &again)
		if e, ok := relay.AsError(err); err == nil || !ok || e.Code != relay.CodeConflict {
			if err != nil {
				l.t.Error(err)
			}
			break
		}
	}
	l.attachSieve()
	synctest.Wait()
	l.syncModel(ordinal)
}

// syncModel tells the model which version of a webhook applies now.
func (l *life) syncModel(ordinal uint32) {
	m := l.model
	m.mu.Lock()
	defer m.mu.Unlock()
	h := m.webhooks[ordinal]
	if now := l.Registry.Webhook(ordinal); now.Ordered && h.Webhook != nil && !h.Ordered {
		for p, f := range m.deliveries {
			f.startedUnordered = f.startedUnordered || p.webhook == ordinal && (f.inFlight || f.respond != 0)
		}
	}
	h.Webhook, h.changing, h.started = l.Registry.Webhook(ordinal), false, nil
	h.mostTried = max(h.mostTried, h.MaxRetries)
}

func (l *life) one() uint32 { return l.webhooks[l.rng.IntN(len(l.webhooks))] }

// stop restarts the node in an orderly way.
func (l *life) stop() {
	l.model.mu.Lock()
	l.model.stopped = time.Now()
	l.model.mu.Unlock()
	l.restart()
	l.restarted()
}

// cutPower restarts the node from what its disk held at a moment while events were being published.
func (l *life) cutPower() {
	done := make(chan struct{}, 3)
	for range cap(done) {
		events, node := l.draw(), l.model.node
		go func() { l.acknowledge(events, node); done <- struct{}{} }()
	}
	time.Sleep(time.Duration(l.rng.IntN(8)) * time.Millisecond)
	l.crash()
	for range cap(done) {
		<-done
	}
	l.revive()
}

func (l *life) crash() {
	l.model.mu.Lock()
	l.disk = l.disk.CrashClone(
		vfs.CrashCloneCfg{UnsyncedDataPercent: l.rng.IntN(101), RNG: rand.New(rand.NewPCG(l.rng.Uint64(), 0))},
	)
	l.model.node++ // the model ignores what the old process still does
	l.model.mu.Unlock()
	l.Close(l.t)
}

func (l *life) revive() {
	l.fs = l.disk
	l.open()
	l.restarted()
}

// restarted updates the model after a restart, because changes may have been in progress.
func (l *life) restarted() {
	l.attachSieve()
	synctest.Wait()
	for _, ordinal := range l.webhooks {
		l.syncModel(ordinal)
	}
}

// end makes all receivers healthy and checks that every delivery becomes final.
func (l *life) end() {
	for _, ordinal := range l.webhooks {
		l.model.mu.Lock()
		l.model.webhooks[ordinal].receiver = "well"
		l.model.mu.Unlock()
	}
	for _, ordinal := range l.webhooks {
		l.change(
			ordinal,
			func(w *relay.Webhook) {
				w.Active = true
				w.Paused = false
				w.RateLimit = nil
				w.DelayMS = min(w.DelayMS, 20_000)
			},
		)
	}
	for range 510 { // probes can be ten minutes apart, and a job's resends keep a delay of half an hour
		time.Sleep(5 * time.Second)
		synctest.Wait()
		if len(l.model.pending()) == 0 {
			break
		}
	}
	l.model.compare(replicatest.Readers(l.Service.Partitions)[0])
	for _, left := range l.model.pending() {
		l.t.Errorf("not final: %s", left)
	}
	st, backlog := l.engine.Stats(), l.Service.Partitions.Stats().Backlog
	if st.InFlight+st.Queued+st.WindowEvents+st.Backlog+st.Webhooks.Held+backlog > 0 || st.WindowBytes > 0 {
		l.t.Errorf("nothing is pending, but the engine still has %+v and a backlog of %d", st, backlog)
	}
	l.engine.mu.Lock()
	defer l.engine.mu.Unlock()
	requests, bytes := l.engine.capacity.node.all.inUse.Total(), l.engine.batchBytes.Total()
	if requests != 0 || bytes != 0 {
		l.t.Errorf("nothing is pending, but %d requests and %d bytes of batches are counted", requests, bytes)
	}
	for ordinal, ep := range l.engine.endpoints {
		if ep.inFlight != 0 {
			l.t.Errorf("nothing is pending, but webhook %d uses %d slots", ordinal, ep.inFlight)
		}
		if !slices.Contains(l.webhooks, ordinal) {
			l.t.Errorf("webhook %d was deleted, but its endpoint was kept", ordinal)
		}
	}
}

// An event that is kept past its retention because of a dead letter is deleted once the dead letter was replayed and
// that attempt is past the retention too.
func TestReplayedEventIsDeletedAfterRetention(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	synctest.Test(t, func(t *testing.T) {
		l, w := keyedLife(t, func(w *relay.Webhook) {
			w.MaxRetries, w.Retry.InitialDelayMS, w.Retry.MaxDelayMS = 2, 70*60_000, 70*60_000
		})
		defer l.Close(t)
		there := func() bool {
			found, err := partitionstate.FindEvents(replicatest.Readers(l.Service.Partitions)[0], 1, "evt_1")
			if err != nil {
				t.Fatal(err)
			}
			return len(found) == 1
		}
		l.receiver(w, "down")
		l.keyed(w, 0, 1, "")
		// The retention runs at each full minute, and fails a replay of an expired event that is pending at that moment.
		time.Sleep(2*time.Hour + 5*time.Minute + 30*time.Second)
		l.receiver(w, "well")
		failures := l.failures(w)
		if len(failures) != 1 {
			t.Fatalf("dead letters %+v", failures)
		}
		if n, err := l.Service.Events.Replay(t.Context(), w, []string{failures[0].ID}, false); n != 1 || err != nil {
			t.Fatalf("replayed %d: %v", n, err)
		}
		time.Sleep(30 * time.Minute)
		if failures := l.failures(w); !there() || failures[0].State != relay.Succeeded {
			t.Errorf("half an hour later the event exists: %t, its dead letters: %+v", there(), failures)
		}
		time.Sleep(2 * time.Hour)
		if there() || len(l.failures(w)) > 0 {
			t.Error("the event is kept")
		}
	})
}

// Events are deleted after their retention although a receiver has been down for longer, and gets more events than the
// circuit breaker sends probes.
func TestLongOutageDelaysNoDeletion(t *testing.T) {
	longtest.Skip(t)
	synctest.Test(t, func(t *testing.T) {
		l, w := keyedLife(t, func(w *relay.Webhook) { w.Ordered = false })
		defer l.Close(t)
		l.receiver(w, "down")
		const every, hours = 30 * time.Second, 4
		for i := range hours * int(time.Hour/every) {
			l.keyed(w, i, 1, "")
			time.Sleep(every)
		}
		time.Sleep(time.Second) // the round that deletes the last hour has only just begun

		status, err := partitionstate.LoadStatus(replicatest.Readers(l.Service.Partitions)[0])
		if err != nil {
			t.Fatal(err)
		}
		if kept, most := status.Sequence-status.ExpiredThrough, uint64(70*time.Minute/every); kept > most {
			t.Errorf("%d events are kept, want at most %d, those of the last 70 minutes", kept, most)
		}
	})
}
