// Package pluginchain runs the plugin chains of deliveries. Its Scheduler limits how many run at once, so that other
// attempts and the rest of the node don't wait for plugins. It reuses results that don't depend on the webhook.
// Errors remembers which plugins keep failing.
//
// Locks: deliver.Engine.mu may be held when a function of this package is called, except for Scheduler.Run. The
// scheduler holds its own lock for list operations only. It never holds it when it runs a chain or calls a Delivery.
package pluginchain

import (
	"cmp"
	"container/heap"
	"runtime"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/share"
)

// Delivery is a delivery whose chain waits for a slot. The deliveries of package deliver implement it.
type Delivery interface {
	// PrepareChain fills in the call when a slot is free. It returns false if no chain must run, because the webhook
	// is paused or gone.
	PrepareChain(c *Call) bool
	// ChainDone continues the delivery. The result is empty if no chain has run.
	ChainDone(r Result)
}

// Call is a chain and its input.
type Call struct {
	Plugins []relay.ResolvedPlugin
	Input   relay.ChainInput // without AttemptAt, the chain gets the current time
	Shared  *SharedResult    // of the event
}

// Result is the result of a chain.
type Result struct {
	*relay.ChainResult       // nil: no chain has run
	AttemptAt          int64 // that the chain got; only valid with UsesAttemptAt
	Crashes            int   // what Errors.Note has returned; the scheduler leaves it 0
}

// Scheduler runs a quick chain at once on the goroutine that needs it, if a slot is free. All other deliveries wait.
// Slots go to the queue that has used the least CPU time. The time is weighted, so that tenants get equal parts however
// many queues they have, and so do the customers of a tenant.
type Scheduler struct {
	run        func(chain []relay.ResolvedPlugin, in *relay.ChainInput, out *relay.ChainResult)
	now        func() time.Time
	goroutines sync.WaitGroup // they run the chains that had to wait

	slots, slotsPerQueue, slowSlots int // limits: of all calls, of one queue, of all slow queues

	mu      sync.Mutex // guards everything below, and the fields of all queues
	running int
	waiting int
	quick   class
	slow    class
}

// class has the queues of one speed, quick or slow, that wait for a slot.
type class struct {
	running int
	queues  []*Queue   // heap ordered by cpuTime
	owners  share.Pool // counts the queues that have waiting deliveries
	// clock is the CPU time of the queue that last got a slot. A queue that was idle starts there, so that idle time
	// earns no credit.
	clock time.Duration
}

// Queue has the chains of one lane that wait for a slot, and what the scheduler knows about the lane's earlier calls.
// The zero value is an empty queue.
type Queue struct {
	waiting   []Delivery
	owner     relay.Owner   // set by Wait while no delivery waits
	countedIn *class        // whose owners count it; nil: none
	cpuTime   time.Duration // on the clock of its class
	meanTime  time.Duration // of a call
	calls     int           // number of calls in meanTime, at most meanWindow
	calling   int
	suspended int    // calls of Suspend whose function has not returned
	class     *class // nil: it has no class yet
	place     int    // index in class.queues plus one; 0: it does not wait for a slot
}

const (
	// slowChain is the mean time from which on a chain counts as slow. A call of a Go plugin takes about 1 ms, one of
	// any other plugin less than 0.1 ms.
	slowChain = 4 * time.Millisecond
	// meanWindow is how many calls the mean covers. Later ones count more.
	meanWindow = 16
	// overhead is the longest time that a chain takes in addition to the calls of its plugins.
	overhead = 2 * time.Millisecond
)

// New returns a scheduler that runs chains with run. It has as many slots as Go runs threads; more calls would wait for
// each other. One queue gets at most half of them. All slow queues together get at most half of the cores.
func New(
	run func(chain []relay.ResolvedPlugin, in *relay.ChainInput, out *relay.ChainResult),
	now func() time.Time,
) *Scheduler {
	slots := max(2, runtime.GOMAXPROCS(0))
	return &Scheduler{
		run:           run,
		now:           now,
		slots:         slots,
		slotsPerQueue: slots / 2,
		slowSlots:     max(1, min(runtime.NumCPU(), runtime.GOMAXPROCS(0))/2),
	}
}

// Close waits until all chains have ended. No delivery may be added any more.
func (s *Scheduler) Close() { s.goroutines.Wait() }

// Stats returns how many chains run, and how many deliveries wait for a slot.
func (s *Scheduler) Stats() (running, waiting int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.running, s.waiting
}

// HasRun reports whether a chain of the queue has run.
func (s *Scheduler) HasRun(q *Queue) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return q.calls > 0
}

// Run runs a chain on the caller's goroutine, or reuses the result of another delivery of the event. It returns false
// if the delivery has to wait for a slot; the caller then calls Wait. The result may use the memory of out.
func (s *Scheduler) Run(q *Queue, c *Call, out *relay.ChainResult) (r Result, ok bool) {
	if known := c.Shared.find(c.Plugins); known != nil {
		return Result{ChainResult: known}, true
	}

	s.mu.Lock()
	if !s.mayRunNow(q) {
		s.mu.Unlock()
		return Result{}, false
	}
	q.cpuTime = max(q.cpuTime, q.class.clock)
	s.beginCall(q)
	s.mu.Unlock()
	took := s.measure(c, out)
	if kept := c.Shared.offer(c.Plugins, out); kept != nil {
		*out = relay.ChainResult{}
		out = kept
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	r = s.finishCall(q, c, out, took)
	s.startWaiting()
	return r, true
}

// mayRunNow reports whether the caller may run a chain itself. That is so if the queue is quick and no other quick
// queue waits for a slot. isSlow is checked too, because the class is updated between calls only.
func (s *Scheduler) mayRunNow(q *Queue) bool {
	s.classify(q)
	return q.class == &s.quick && !q.isSlow() && len(q.waiting) == 0 && len(s.quick.queues) == 0 &&
		s.running < s.slots && q.calling < s.slotsPerQueue && q.suspended == 0
}

// Wait runs a delivery's chain as soon as it gets a slot. The delivery continues with ChainDone.
func (s *Scheduler) Wait(q *Queue, owner relay.Owner, d Delivery) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.classify(q)
	if len(q.waiting) == 0 {
		q.cpuTime, q.owner = max(q.cpuTime, q.class.clock), owner
	}
	q.waiting = append(q.waiting, d)
	s.waiting++
	s.updatePlace(q)
	s.startWaiting()
}

// Suspend calls wait in the background. No chain of the queue starts until it has returned.
func (s *Scheduler) Suspend(q *Queue, wait func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	q.suspended++
	s.updatePlace(q)

	s.goroutines.Go(func() {
		wait()

		s.mu.Lock()
		defer s.mu.Unlock()
		q.suspended--
		s.updatePlace(q)
		s.startWaiting()
	})
}

// Clear removes the waiting deliveries of a queue and returns them.
func (s *Scheduler) Clear(q *Queue) []Delivery {
	s.mu.Lock()
	defer s.mu.Unlock()
	removed := q.waiting
	q.waiting = nil
	s.waiting -= len(removed)
	s.updatePlace(q)
	return removed
}

// startWaiting starts the waiting chains for which there are free slots.
func (s *Scheduler) startWaiting() {
	for q, d := s.next(); d != nil; q, d = s.next() {
		s.goroutines.Go(func() { s.runWaiting(q, d) })
	}
}

// runWaiting runs the chains of waiting deliveries in one slot, until none is left for it.
func (s *Scheduler) runWaiting(q *Queue, d Delivery) {
	var c Call
	for d != nil {
		d.ChainDone(s.runFor(q, d, &c))
		s.mu.Lock()
		q, d = s.next()
		s.startWaiting()
		s.mu.Unlock()
	}
}

func (s *Scheduler) runFor(q *Queue, d Delivery, c *Call) Result {
	var out *relay.ChainResult
	took := time.Duration(0)
	if d.PrepareChain(c) {
		// A queue that has never run its chain does so now, because it would otherwise count as slow forever.
		if s.HasRun(q) {
			out = c.Shared.find(c.Plugins)
		}
		if out == nil {
			out = &relay.ChainResult{}
			took = s.measure(c, out)
			c.Shared.offer(c.Plugins, out)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.finishCall(q, c, out, took)
}

// measure runs a chain, and returns how much CPU time it used. The elapsed time can include other
// work of the machine, so it is capped by the fuel that the plugins used. One unit of fuel takes 0.2 ns on average and
// 2 ns at most.
func (s *Scheduler) measure(c *Call, out *relay.ChainResult) time.Duration {
	began := s.now()
	c.Input.AttemptAt = cmp.Or(c.Input.AttemptAt, began.UnixMilli())
	s.run(c.Plugins, &c.Input, out)
	most := overhead
	for i := range out.Steps {
		most += 2 * time.Duration(out.Steps[i].Fuel)
	}
	return min(max(s.now().Sub(began), 1), most)
}

// next takes a slot for the next delivery and returns it, or nil if none waits or no slot is free. One slot is reserved
// for slow queues while they want it. They get more only if no quick queue waits.
func (s *Scheduler) next() (*Queue, Delivery) {
	c := &s.quick
	if len(s.slow.queues) > 0 && s.slow.running < s.slowSlots && (s.slow.running == 0 || len(c.queues) == 0) {
		c = &s.slow
	}
	if len(c.queues) == 0 || s.running >= s.slots {
		return nil, nil
	}
	q := c.queues[0]
	d := q.waiting[0]
	q.waiting[0] = nil
	q.waiting = q.waiting[1:]
	s.waiting--
	s.beginCall(q)
	s.updatePlace(q)
	return q, d
}

func (s *Scheduler) beginCall(q *Queue) {
	q.class.clock = max(q.class.clock, q.cpuTime)
	q.calling++
	q.class.running++
	s.running++
}

// finishCall frees the slot of a call. took is its CPU time, or 0 if the chain did not run.
func (s *Scheduler) finishCall(q *Queue, c *Call, out *relay.ChainResult, took time.Duration) Result {
	s.running--
	q.class.running--
	q.calling--
	if took > 0 {
		q.cpuTime += took * time.Duration(q.class.owners.Weight(q.owner))
		q.calls = min(q.calls+1, meanWindow)
		q.meanTime += (took - q.meanTime) / time.Duration(q.calls)
	}
	s.classify(q)
	s.updatePlace(q)
	if out == nil {
		return Result{}
	}
	return Result{ChainResult: out, AttemptAt: c.Input.AttemptAt}
}

// isSlow reports whether the queue counts as slow. A queue that has not run its chain yet does, because the plugins may
// have to be loaded first.
func (q *Queue) isSlow() bool { return q.calls == 0 || q.meanTime >= slowChain }

// classify moves a queue to the class of its speed, unless it has calls running.
func (s *Scheduler) classify(q *Queue) {
	c := &s.quick
	if q.isSlow() {
		c = &s.slow
	}
	if q.class == c || q.calling > 0 {
		return
	}
	if q.place > 0 {
		heap.Remove(q.class, q.place-1)
	}
	q.class, q.cpuTime = c, c.clock
}

// updatePlace adds a queue to its class if it waits for a slot, or removes it. Slow queues run one call at a time.
func (s *Scheduler) updatePlace(q *Queue) {
	if q.countedIn != nil {
		q.countedIn.owners.Add(q.owner, -1)
	}
	if q.countedIn = nil; len(q.waiting) > 0 {
		q.countedIn = q.class
		q.class.owners.Add(q.owner, 1)
	}
	waits := len(q.waiting) > 0 && q.suspended == 0 && (q.calling == 0 || !q.isSlow() && q.calling < s.slotsPerQueue)
	switch {
	case waits && q.place == 0:
		heap.Push(q.class, q)
	case waits:
		heap.Fix(q.class, q.place-1)
	case q.place > 0:
		heap.Remove(q.class, q.place-1)
	}
}

func (c *class) Len() int           { return len(c.queues) }
func (c *class) Less(i, j int) bool { return c.queues[i].cpuTime < c.queues[j].cpuTime }

func (c *class) Swap(i, j int) {
	c.queues[i], c.queues[j] = c.queues[j], c.queues[i]
	c.queues[i].place, c.queues[j].place = i+1, j+1
}

func (c *class) Push(x any) {
	q := x.(*Queue)
	c.queues = append(c.queues, q)
	q.place = len(c.queues)
}

func (c *class) Pop() any {
	last := len(c.queues) - 1
	q := c.queues[last]
	c.queues[last] = nil
	c.queues, q.place = c.queues[:last], 0
	return q
}
