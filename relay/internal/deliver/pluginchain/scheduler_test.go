package pluginchain

import (
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

type waitingDelivery struct{ done chan Result }

func (d waitingDelivery) PrepareChain(c *Call) bool {
	c.Shared = &SharedResult{}
	return true
}

func (d waitingDelivery) ChainDone(r Result) { d.done <- r }

// A queue whose calls take ten times as long gets a tenth of the calls. A queue that was idle gets no credit for it.
func TestQueuesShareCPUTime(t *testing.T) {
	s := New(nil, nil)
	s.slots, s.slotsPerQueue, s.slowSlots = 2, 1, 1
	queues := []*Queue{{}, {}, {}}
	takes := []time.Duration{5 * time.Millisecond, 50 * time.Millisecond, 5 * time.Millisecond}
	calls := make([]int, len(queues))
	s.running = s.slots // Wait starts nothing
	add := func(q *Queue) { s.Wait(q, relay.Owner{Tenant: uint32(slices.Index(queues, q))}, waitingDelivery{}) }
	run := func(n int) {
		s.running = 0
		for range n {
			q, d := s.next()
			if _, other := s.next(); d == nil || other != nil {
				t.Fatal("slow queues must get exactly one slot")
			}
			i := slices.Index(queues, q)
			calls[i]++
			s.running += s.slots
			add(q) // each queue always has more to run
			s.running -= s.slots
			s.finishCall(q, nil, nil, takes[i])
		}
		s.running = s.slots
	}
	add(queues[0])
	add(queues[1])
	run(1100)
	if calls[1] < 90 || calls[1] > 110 {
		t.Errorf("calls %v, want about 1000 and 100", calls)
	}
	add(queues[2])
	clear(calls)
	run(210)
	if calls[0] < 90 || calls[0] > 110 || calls[2] < 90 || calls[2] > 110 {
		t.Errorf("calls %v, want about 100, 10 and 100", calls)
	}
}

// Tenants get equal time however many queues they have, and so do the customers of a tenant.
func TestCPUTimeIsDividedByTenantThenByCustomer(t *testing.T) {
	s := New(nil, nil)
	s.slots, s.slotsPerQueue, s.slowSlots = 2, 1, 1
	s.running = s.slots // Wait starts nothing
	many, one, other := relay.Owner{Tenant: 1, Customer: "many"}, relay.Owner{Tenant: 1, Customer: "one"}, relay.Owner{Tenant: 2}
	for _, owner := range append(slices.Repeat([]relay.Owner{many}, 20), one, other) {
		q := &Queue{}
		for range 2000 {
			s.Wait(q, owner, waitingDelivery{})
		}
	}
	s.running = 0
	calls := map[relay.Owner]int{}
	for range 2000 {
		q, _ := s.next()
		calls[q.owner]++
		s.finishCall(q, nil, nil, 5*time.Millisecond)
	}
	for owner, want := range map[relay.Owner]int{many: 500, one: 500, other: 1000} {
		if calls[owner] < want-30 || calls[owner] > want+30 {
			t.Errorf("%+v got %d of 2000 calls, want about %d", owner, calls[owner], want)
		}
	}
}

// The first chain of a queue waits for a slot. Later ones run at once if they are quick.
func TestQuickChainRunsAtOnce(t *testing.T) {
	now := time.Unix(0, 0)
	s := New(func(_ []relay.ResolvedPlugin, _ *relay.ChainInput, out *relay.ChainResult) {
		out.Reason = "ran"
	}, func() time.Time { return now })
	defer s.Close()
	var q Queue
	call := Call{Shared: &SharedResult{}}
	if _, ok := s.Run(&q, &call, &relay.ChainResult{}); ok {
		t.Fatal("a chain that has never run did not wait")
	}
	d := waitingDelivery{make(chan Result)}
	s.Wait(&q, relay.Owner{}, d)
	if r := <-d.done; r.ChainResult == nil || r.Reason != "ran" {
		t.Fatalf("%+v after waiting", r)
	}
	if r, ok := s.Run(&q, &call, &relay.ChainResult{}); !ok || r.Reason != "ran" {
		t.Errorf("%+v %v, although the queue is quick", r, ok)
	}
	if running, waiting := s.Stats(); running != 0 || waiting != 0 {
		t.Errorf("%d chains run and %d wait at the end", running, waiting)
	}
}

// The memory of a shared result is counted until the event needs it no longer, and nothing is kept afterwards.
func TestSharedResultCountsItsMemory(t *testing.T) {
	var size atomic.Int64
	chain := []relay.ResolvedPlugin{{Plugin: &relay.Plugin{Name: "a"}}}
	s := SharedResult{Size: &size}
	if s.offer(chain, &relay.ChainResult{Body: []byte("own")}) != nil || s.find(chain) != nil {
		t.Error("kept a result that depends on the webhook")
	}
	s.offer(chain, &relay.ChainResult{Body: []byte("shared"), Reusable: true})
	if r := s.find(chain); r == nil || size.Load() != 6 {
		t.Errorf("found %v, %d bytes", r, size.Load())
	}
	if s.find([]relay.ResolvedPlugin{{Plugin: &relay.Plugin{Name: "b"}}}) != nil {
		t.Error("another chain got the result")
	}
	s.Release()
	s.offer(chain, &relay.ChainResult{Body: []byte("late"), Reusable: true})
	if s.find(chain) != nil || size.Load() != 0 {
		t.Errorf("%d bytes are kept after the release", size.Load())
	}
}
