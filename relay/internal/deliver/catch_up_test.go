package deliver

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// secondClient accepts every request after a second.
type secondClient struct{}

func (secondClient) Do(_ *wire.Request, resp *wire.Response) *relay.AttemptError {
	time.Sleep(time.Second)
	*resp = wire.Response{Status: 200}
	return nil
}

// eventsBehind is how many events the webhook of withLaneBehind has. They take as many seconds.
const eventsBehind = 500

// withLaneBehind runs a test in virtual time. The webhook has not read the event last yet.
func withLaneBehind(t *testing.T, test func(t *testing.T, s *testNode, w *relay.Webhook, last string)) {
	synctest.Test(t, func(t *testing.T) {
		s := closedNode(t, vfs.NewMem())
		s.client = secondClient{}
		s.plugins = script{"drop": dropsAll}
		s.bounds = &bounds{events: 16, deliveries: 16, bytes: 1 << 20, laneParked: 8, idleLanes: 8}
		s.open()
		defer s.Close(t)

		w := s.subscribe("http://127.0.0.1:1000", func(w *relay.Webhook) {
			w.MaxInFlight = 1
			w.Ordered = true // as by default; the events have no keys
		})
		last := s.publish(eventsBehind, w)[eventsBehind-1]
		time.Sleep(5 * time.Second)
		s.wantState(last, relay.Pending)
		test(t, s, w, last)
	})
}

func (t *testNode) wantState(id string, want relay.State) {
	t.t.Helper()
	if got := t.states(id)[0].State; got != want {
		t.t.Errorf("%s is %v, want %v", id, got, want)
	}
}

func TestUnreadDeliveryCanBeGivenUp(t *testing.T) {
	t.Parallel()
	withLaneBehind(t, func(t *testing.T, s *testNode, w *relay.Webhook, last string) {
		if err := s.Service.Events.GiveUp(t.Context(), w.Ordinal, 0, eventsBehind); err != nil {
			t.Fatal(err)
		}
		time.Sleep(5 * time.Second)
		s.wantState(last, relay.Dead)
	})
}

func TestUnreadDeliveryOfAnErasedEventIsCancelled(t *testing.T) {
	t.Parallel()
	withLaneBehind(t, func(t *testing.T, s *testNode, _ *relay.Webhook, last string) {
		if err := s.Service.Events.Erase(t.Context(), 0, eventsBehind); err != nil {
			t.Fatal(err)
		}
		time.Sleep(5 * time.Second)
		s.wantState(last, relay.Cancelled)
	})
}

func TestLaneReleasesTheCursorForTheRetention(t *testing.T) {
	t.Parallel()
	withLaneBehind(t, func(t *testing.T, s *testNode, _ *relay.Webhook, last string) {
		p := s.Service.Partitions.Started()[0]
		p.WantCursor(eventsBehind)
		time.Sleep(5 * time.Second)
		if status, err := partitionstate.LoadStatus(p.Reader()); err != nil || status.Cursor != eventsBehind {
			t.Errorf("the cursor is at %d: %v", status.Cursor, err)
		}

		time.Sleep(eventsBehind * time.Second)
		s.wantState(last, relay.Succeeded)
	})
}

func TestNextLeaderReadsTheBurstOnlyForItsWebhook(t *testing.T) {
	t.Parallel()
	withLaneBehind(t, func(t *testing.T, s *testNode, w *relay.Webhook, last string) {
		positions, err := partitionstate.LoadPositions(replicatest.Readers(s.Service.Partitions)[0], 0)
		if err != nil || positions.Others != eventsBehind || len(positions.Behind) != 1 {
			t.Errorf("the positions are %+v: %v", positions, err)
		}

		s.restart()
		time.Sleep((eventsBehind + 5) * time.Second)
		s.wantState(last, relay.Succeeded)
		if left, err := partitionstate.SummarizePending(replicatest.Readers(s.Service.Partitions)[0], w.Ordinal); err != nil || left.Pending != 0 {
			t.Errorf("%+v are left: %v", left, err)
		}
	})
}

func TestSomeRowsDoNotTurnTheWholeBurstIntoRows(t *testing.T) {
	longtest.Skip(t)
	t.Parallel()
	withLaneBehind(t, func(_ *testing.T, s *testNode, _ *relay.Webhook, last string) {
		s.Service.Partitions.Started()[0].WantCursor(100)
		time.Sleep(30 * time.Second)
		s.wantState(last, relay.Pending)

		time.Sleep(eventsBehind * time.Second)
		s.wantState(last, relay.Succeeded)
	})
}

func TestLaneReadsNoFurtherWhileItsRowsAreCommitted(t *testing.T) {
	e, _ := newEngineWithoutWorkers(1, relay.Webhook{})
	l := e.leadPartition().lane(0)
	l.backlog.exists = true
	l.position.open = []openDelivery{{sequence: 100, event: &windowEvent{}}}
	l.leaveUnread(101, 1000)

	l.rowsThrough = 100
	if l.wantsEvents() {
		t.Error("the lane reads events that need no rows, and would give them rows")
	}

	l.rowsThrough = 101
	if !l.wantsEvents() {
		t.Error("the lane does not read an event that needs a row")
	}
}

func TestLaneDoesNotWaitForTheRowsOfAnother(t *testing.T) {
	e, _ := newEngineWithoutWorkers(1, relay.Webhook{}, relay.Webhook{})
	d := e.leadPartition()
	for range 5 * spillsPerRound {
		d.lane(0).spill(&delivery{})
	}

	order := &delivery{}
	d.lane(1).spill(order)
	if !slices.Contains(d.takeSpills(), order) {
		t.Error("the row is not written in the next round")
	}
}

func TestFastLaneTakesFewLargeEvents(t *testing.T) {
	e, _ := newEngineWithoutWorkers(1, relay.Webhook{})
	d := e.leadPartition()
	d.lane(0).throughput.perSecond = 10_000

	body := make([]byte, 1<<20)
	for sequence := range uint64(1000) {
		d.offer(arrival{&windowEvent{sequence: sequence + 1, body: body}, []relay.Target{{}}}, time.Now())
	}
	if got := d.window.bytes.Load(); got > 2*e.bounds.bytes {
		t.Errorf("the window has %d MiB", got>>20)
	}
}

func TestLaneThatIsBehindReadsPastABusyKey(t *testing.T) {
	t.Parallel()
	ordered := func(w *relay.Webhook) {
		w.Batch = nil
		w.Ordered = true
	}
	withBatches(t, relay.Batch{}, ordered, func(t *testing.T, n *batchNode) {
		n.engine.Drain(t.Context()) // the next leader finds all events in the log
		for range 2 * eventsPerRead {
			n.publishOne(n.webhook, "order.updated", "busy")
		}
		other := n.publishOne(n.webhook, "order.created", "other")

		n.client = secondClient{}
		n.restart()
		n.after(10 * time.Second)
		n.wantState(other, relay.Succeeded)
	})
}
