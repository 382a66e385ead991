package deliver

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
)

// keyedLife returns a life with a webhook that fn has changed.
func keyedLife(t *testing.T, fn func(*relay.Webhook)) (*life, *relay.Webhook) {
	l := newLife(t, 1)
	ordinal := l.webhooks[1]
	l.change(ordinal, func(w *relay.Webhook) {
		w.Retry = relay.Retry{InitialDelayMS: 60_000, MaxDelayMS: 60_000, Multiplier: 1}
		w.MaxRetries = 5
		fn(w)
	})
	return l, l.Registry.Webhook(ordinal)
}

func (l *life) receiver(w *relay.Webhook, does string) {
	l.model.mu.Lock()
	defer l.model.mu.Unlock()
	l.model.webhooks[w.Ordinal].receiver = does
}

// When a webhook becomes ordered, new events don't wait for an attempt in flight. If that attempt fails, events that
// are accepted later wait for its retry.
func TestAttemptInFlightWhenWebhookBecomesOrdered(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l, w := keyedLife(t, func(w *relay.Webhook) { w.Ordered, w.MaxInFlight = false, 8 })
		defer l.Close(t)
		l.receiver(w, "hangs")
		l.keyed(w, 0, 1, "k")
		synctest.Wait()
		l.change(w.Ordinal, func(w *relay.Webhook) { w.Ordered = true })
		l.awaitState("evt_1", relay.Retrying)
		l.receiver(w, "well")
		l.keyed(w, 1, 1, "k")
		time.Sleep(10 * time.Second)
		if d := l.states("evt_2")[0]; d.State.Terminal() {
			t.Errorf("the event overtook one of its ordering key that waits for a retry: %+v", d)
		}
		time.Sleep(time.Minute)
		l.awaitState("evt_1", relay.Succeeded)
		l.awaitState("evt_2", relay.Succeeded)
	})
}

// The next event of an ordering key starts as soon as the last outcome is committed. It does not wait for a larger
// batch of outcomes.
func TestOrderedDeliveriesFollowWithoutDelay(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l, w := keyedLife(t, func(w *relay.Webhook) { w.Ordered = true })
		defer l.Close(t)
		l.receiver(w, "well")
		began := time.Now()
		l.keyed(w, 0, 200, "k")
		l.awaitState("evt_200", relay.Succeeded)
		if took := time.Since(began); took > 3*time.Second {
			t.Errorf("200 events of one key took %v", took)
		}
	})
}

// A retry in flight has a row when its webhook becomes ordered. It must not be made again because of that row.
func TestRetryInFlightWhenWebhookBecomesOrdered(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l, w := keyedLife(t, func(w *relay.Webhook) { w.Ordered, w.MaxInFlight = false, 8 })
		defer l.Close(t)
		l.receiver(w, "down")
		l.keyed(w, 0, 1, "k")
		l.awaitState("evt_1", relay.Retrying)
		l.receiver(w, "hangs")
		time.Sleep(time.Minute + time.Second)
		l.receiver(w, "well")
		l.change(w.Ordinal, func(w *relay.Webhook) { w.Ordered = true })
		time.Sleep(2 * time.Minute)
		l.awaitState("evt_1", relay.Succeeded)
	})
}

// delayedPartition records outcomes a moment after the attempt has ended.
type delayedPartition struct{ partitionstate.Leader }

func (s delayedPartition) RecordOutcome(o *relay.Outcome) {
	go func() {
		time.Sleep(time.Millisecond)
		s.Leader.RecordOutcome(o)
	}()
}

// When a webhook becomes ordered, the model too accepts that new events don't wait for an attempt in flight or for its
// outcome.
func TestModelAcceptsAttemptFromBeforeOrdering(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l, w := keyedLife(t, func(w *relay.Webhook) { w.Ordered, w.MaxInFlight = false, 1 })
		defer l.Close(t)
		l.wrapPartition = func(p partitionstate.Leader) partitionstate.Leader { return delayedPartition{p} }
		l.stop()
		l.receiver(w, "slow")
		l.keyed(w, 0, 1, "k")
		synctest.Wait()
		l.change(w.Ordinal, func(w *relay.Webhook) { w.Ordered = true })
		l.keyed(w, 1, 1, "k")
		l.awaitState("evt_2", relay.Succeeded)
	})
}

// slowBacklog takes half a second to write a backlog row.
type slowBacklog struct{ partitionstate.Leader }

func (s slowBacklog) RecordOutcome(o *relay.Outcome) {
	if o.State != relay.Backlog {
		s.Leader.RecordOutcome(o)
		return
	}
	time.AfterFunc(500*time.Millisecond, func() { s.Leader.RecordOutcome(o) })
}

// An event waits while its webhook is paused. Its row is still being written when the webhook becomes ordered.
func TestRowBeingWrittenWhenWebhookBecomesOrderedIsNotOvertaken(t *testing.T) {
	t.Parallel()
	overtakeAfter(t, 0, func(setOrdered func(bool)) { setOrdered(true) })
}

// The row is committed while the webhook is unordered again, and before the first search for rows has returned.
func TestSearchForRowsFromAnEarlierOrderingIsIgnored(t *testing.T) {
	t.Parallel()
	overtakeAfter(t, time.Second, func(setOrdered func(bool)) {
		setOrdered(true)
		setOrdered(false)
		time.Sleep(700 * time.Millisecond)
		setOrdered(true)
	})
}

// overtakeAfter publishes an event before the switches and one after them. Both must arrive, and in this order.
func overtakeAfter(t *testing.T, searchTakes time.Duration, switches func(setOrdered func(bool))) {
	synctest.Test(t, func(t *testing.T) {
		l, w := keyedLife(t, func(w *relay.Webhook) {
			w.Ordered = false
			w.Paused = true
		})
		defer l.Close(t)
		l.wrapPartition = func(p partitionstate.Leader) partitionstate.Leader {
			return slowRows{slowBacklog{p}, 'l', func(int) { time.Sleep(searchTakes) }}
		}
		l.stop()
		l.receiver(w, "down")

		l.keyed(w, 0, 1, "k")
		synctest.Wait()
		switches(func(ordered bool) {
			l.change(w.Ordinal, func(w *relay.Webhook) { w.Ordered = ordered })
			synctest.Wait()
		})
		l.change(w.Ordinal, func(w *relay.Webhook) { w.Paused = false })
		l.keyed(w, 1, 1, "k")

		time.Sleep(10 * time.Second)
		first, second := l.states("evt_1")[0], l.states("evt_2")[0]
		if first.State != relay.Retrying || second.State == relay.Retrying {
			t.Errorf("only the first event may have an attempt: %+v, %+v", first, second)
		}

		l.receiver(w, "well")
		time.Sleep(time.Minute)
		l.awaitState("evt_1", relay.Succeeded)
		l.awaitState("evt_2", relay.Succeeded)
	})
}

// slowRewrites takes half a second to record the outcome of a delivery that has a row.
type slowRewrites struct{ partitionstate.Leader }

func (s slowRewrites) RecordOutcome(o *relay.Outcome) {
	if !o.HadRow {
		s.Leader.RecordOutcome(o)
		return
	}
	time.AfterFunc(500*time.Millisecond, func() { s.Leader.RecordOutcome(o) })
}

// An event was read from its row, and a pause sends it back. The webhook becomes ordered before the commit.
func TestEventReturningToItsRowWhenWebhookBecomesOrderedIsNotOvertaken(t *testing.T) {
	t.Parallel()
	overtakeRewrittenRow(t, func(l *life, w *relay.Webhook) {
		l.receiver(w, "hangs") // the event without a key keeps the only slot
		l.change(w.Ordinal, func(w *relay.Webhook) { w.Paused = false })
		synctest.Wait()
		l.change(w.Ordinal, func(w *relay.Webhook) { w.Paused = true })
	})
}

// An event was read from its row, and its attempt has failed. The webhook becomes ordered before the commit.
func TestFailureBeingRecordedWhenWebhookBecomesOrderedIsNotOvertaken(t *testing.T) {
	t.Parallel()
	overtakeRewrittenRow(t, func(l *life, w *relay.Webhook) {
		l.receiver(w, "down")
		l.change(w.Ordinal, func(w *relay.Webhook) { w.Paused = false })
		time.Sleep(200 * time.Millisecond)
	})
}

// overtakeRewrittenRow gives rows to an event without a key and to one with a key, and calls rewrite. Then it makes the
// webhook ordered and publishes another event of that key, which must wait for the first.
func overtakeRewrittenRow(t *testing.T, rewrite func(*life, *relay.Webhook)) {
	synctest.Test(t, func(t *testing.T) {
		l, w := keyedLife(t, func(w *relay.Webhook) {
			w.Ordered = false
			w.Paused = true
			w.MaxInFlight = 1
		})
		defer l.Close(t)
		l.wrapPartition = func(p partitionstate.Leader) partitionstate.Leader { return slowRewrites{p} }
		l.stop()
		l.keyed(w, 0, 1, "", "k")
		l.awaitState("evt_2", relay.Backlog)

		rewrite(l, w)
		synctest.Wait()

		l.receiver(w, "down")
		l.change(w.Ordinal, func(w *relay.Webhook) {
			w.Ordered = true
			w.Paused = false
			w.MaxInFlight = 8
		})
		synctest.Wait()
		l.keyed(w, 1, 1, "k")

		time.Sleep(10 * time.Second)
		first, second := l.states("evt_2")[0], l.states("evt_3")[0]
		if first.State != relay.Retrying || second.State == relay.Retrying {
			t.Errorf("only the first event of the key may have an attempt: %+v, %+v", first, second)
		}

		l.receiver(w, "well")
		time.Sleep(time.Minute)
		l.awaitState("evt_2", relay.Succeeded)
		l.awaitState("evt_3", relay.Succeeded)
	})
}

// A leader dies after it has written a row for the second event of a key. The next leader does not find the first event
// in its first read, and must still send it first.
func TestRowDoesNotOvertakeUnreadEvent(t *testing.T) {
	s := newTestNode(t)
	var partition partitionstate.Leader
	s.wrapPartition = func(led partitionstate.Leader) partitionstate.Leader { partition = led; return led }
	s.restart()
	var mu sync.Mutex
	var came []string
	hang := make(chan struct{})
	rc := newReceiver(t, func(_ http.ResponseWriter, r *http.Request, _ []byte, _ int) {
		<-hang
		mu.Lock()
		defer mu.Unlock()
		if id := r.Header.Get("webhook-id"); strings.HasPrefix(id, "keyed") {
			came = append(came, id)
		}
	})
	w := s.subscribe(rc.URL, func(w *relay.Webhook) { w.Ordered, w.TimeoutSeconds = true, 1 })
	s.publish(eventsPerRead, w)
	ids := []string{"keyed_1", "keyed_2"}
	for i, id := range ids {
		s.accept([]partitionstate.NewEvent{
			{
				Event: &relay.Event{
					Tenant:      1,
					ID:          id,
					Type:        "order.created",
					OrderingKey: "k",
					Data:        []byte(`{}`),
					Targets:     []relay.Target{{Webhook: w.Ordinal}},
				},
				Digest: [16]byte{byte(i)},
			},
		})
	}
	partition.RecordOutcome(&relay.Outcome{
		Sequence:      eventsPerRead + 2,
		Webhook:       w.Ordinal,
		State:         relay.Backlog,
		OrderingGroup: relay.OrderingGroup("k"),
		EventType:     "order.created",
	})
	s.awaitState(ids[1], relay.Backlog)
	s.Close(t)
	close(hang)
	s.wrapPartition = func(led partitionstate.Leader) partitionstate.Leader {
		patient := *w // a timeout would repeat a request
		patient.TimeoutSeconds = 60
		s.Registry.Put(&patient)
		return led
	}
	s.open()
	for _, id := range ids {
		s.awaitState(id, relay.Succeeded)
	}
	if !slices.Equal(came, ids) {
		t.Errorf("received in the order %v", came)
	}
}

// A new leader finds 2000 ordering keys of a webhook. All but three wait for an hour and must not delay the others.
func TestWaitingKeysDelayNoOtherKey(t *testing.T) {
	longtest.Skip(t)
	const keys = 2000
	s := newTestNode(t)
	var partition partitionstate.Leader
	s.wrapPartition = func(led partitionstate.Leader) partitionstate.Leader { partition = led; return led }
	s.restart()
	rc := newReceiver(t, nil)
	w := s.subscribe(rc.URL, func(w *relay.Webhook) { w.Ordered, w.Active = true, false })
	var all []string
	for i := range keys {
		all = append(all, fmt.Sprint("k", i))
	}
	s.keyed(w, 0, 1, all...)
	parked := func(sequence uint64) relay.State {
		p, _, err := partitionstate.LoadDeliveryRow(replicatest.Readers(s.Service.Partitions)[0], sequence, w.Ordinal)
		if err != nil {
			t.Fatal(err)
		}
		return p.State
	}
	s.eventually(func() bool { return parked(keys) == relay.Backlog })
	for i, key := range all[:keys-3] {
		partition.RecordOutcome(&relay.Outcome{
			Sequence:      uint64(i + 1),
			Webhook:       w.Ordinal,
			State:         relay.Retrying,
			NextAt:        time.Now().Add(time.Hour).UnixMilli(),
			OrderingGroup: relay.OrderingGroup(key),
			HadRow:        true,
		})
	}
	s.eventually(func() bool { return parked(keys-3) == relay.Retrying })
	active := *s.Registry.Webhook(w.Ordinal)
	active.Active = true
	s.put(&active)
	s.restart()
	s.eventually(func() bool { n, _ := rc.count(); return n == 3 })
}

// lostSource is a source whose node dies before any outcome is committed.
type lostSource struct{ partitionstate.Leader }

func (lostSource) RecordOutcome(*relay.Outcome) {}

// The model learns that an event was resent just before a power cut, and expects it in an ordering group of its own.
func TestModelLearnsResendFromBeforeCrash(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l, w := keyedLife(t, func(w *relay.Webhook) { w.Ordered, w.MaxInFlight = true, 8 })
		defer l.Close(t)
		l.wrapPartition = func(p partitionstate.Leader) partitionstate.Leader { return lostSource{p} }
		l.stop()
		l.receiver(w, "hangs")
		l.keyed(w, 0, 1, "k")
		l.accept([]partitionstate.NewEvent{
			{
				Event: &relay.Event{
					Tenant:      1,
					ID:          "evt_missed",
					OrderingKey: "k",
					Type:        "order.created",
					Data:        []byte(`{}`),
				},
			},
		})
		synctest.Wait()
		l.model.mu.Lock()
		l.model.node++
		l.model.mu.Unlock()
		if n, err := l.Service.Events.Resend(context.Background(), w, 0, 2, partitionstate.ResendOptions{}); n != 1 || err != nil {
			t.Fatal(n, err)
		}
		l.crash()
		l.wrapPartition = func(p partitionstate.Leader) partitionstate.Leader { return p }
		l.receiver(w, "slow")
		l.revive()
		for _, id := range []string{"evt_1", "evt_missed"} {
			l.awaitState(id, relay.Succeeded)
		}
	})
}

func TestWebhookBecomesUnorderedWhileBacklogIsRead(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		l, w := keyedLife(t, func(w *relay.Webhook) { w.Ordered, w.Paused = true, true })
		defer l.Close(t)
		var reading atomic.Bool
		l.wrapPartition = func(partition partitionstate.Leader) partitionstate.Leader {
			return slowRows{partition, 'q', func(rows int) {
				if rows > 0 || !reading.CompareAndSwap(true, false) {
					return
				}
				l.model.mu.Lock()
				l.model.webhooks[w.Ordinal].changing = true
				l.model.mu.Unlock()
				unordered := *l.Registry.Webhook(w.Ordinal)
				unordered.Ordered = false
				l.put(&unordered)
			}}
		}
		l.bounds = nil
		l.stop()
		l.keyed(w, 0, 1, "")
		l.keyed(w, 0, 3*keyRowsAtOnce, "k")
		time.Sleep(time.Second)
		reading.Store(true)
		l.change(w.Ordinal, func(w *relay.Webhook) { w.Paused = false })
		l.awaitState(fmt.Sprintf("evt_%d", l.published.Load()), relay.Succeeded)
	})
}
