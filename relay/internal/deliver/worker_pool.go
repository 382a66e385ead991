package deliver

import (
	"sync"
	"time"

	"github.com/omnisales/edgerelay/relay/internal/deliver/pluginchain"
	"github.com/omnisales/edgerelay/relay/internal/queue"
)

// workerPool has the goroutines that attempt the deliveries of all lanes. Engine.mu guards all fields except spare.
type workerPool struct {
	ready   queue.Fair[uint32, *lane] // lanes that can start something; a turn is one delivery
	looking int                       // workers that are about to take a lane: they were woken or have ended an attempt
	work    sync.Cond                 // signals that a lane is ready, or that the engine closes
	count   int
	idle    int       // workers that wait and have no work assigned
	spare   sync.Pool // the *worker of goroutines that have ended

	shrinkDue bool // shrinkPool will run
	surplus   int  // workers that are to end when they find no work
}

// idleWorkers is how many workers stay when there is no work.
const idleWorkers = 64

// shrinkAfter is how long further workers may wait for work. Under load, work comes in waves. If workers ended after
// each wave, growing the stacks of new ones would take a tenth of the node's CPU time.
const shrinkAfter = time.Second

// schedule puts a lane into the queue for workers if it can start something. The caller holds mu.
func (e *Engine) schedule(l *lane) {
	if l.queued || !l.likelyToStart() && !l.canStart() {
		return
	}
	l.queued = true
	e.workers.ready.Push(l.endpoint.owner.Tenant, l)
	switch {
	case e.workers.ready.Len() <= e.workers.looking: // waking another worker would be in vain
	case e.workers.idle > 0:
		e.workers.wakeOne()
	case e.workers.count < e.opt.MaxInFlight && !e.closed:
		e.workers.count++
		e.workers.looking++
		e.stopping.Go(e.runWorker)
	}
}

// runWorker makes one attempt after the other until there is no work.
func (e *Engine) runWorker() {
	w := e.workers.spare.Get().(*worker)
	for dl := e.firstDelivery(); dl != nil; {
		dl = e.deliveryAfter(w.deliver(dl))
	}

	w.chainCall = pluginchain.Call{}
	e.workers.spare.Put(w)
}

func (e *Engine) firstDelivery() *delivery {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.nextDelivery()
}

// deliveryAfter finishes the delivery that a worker has ended, if any, and returns the worker's next one.
func (e *Engine) deliveryAfter(ended *delivery) *delivery {
	e.mu.Lock()
	defer e.mu.Unlock()

	e.workers.looking++
	if ended != nil {
		e.finishDelivery(ended)
	}
	return e.nextDelivery()
}

// nextDelivery waits for the next delivery and returns nil if the worker must end. The caller holds mu, and is counted
// in workers.looking.
func (e *Engine) nextDelivery() *delivery {
	for {
		for e.workers.ready.Tenants() > 0 {
			l := e.workers.ready.Pop()
			if dl := e.takeTurn(l); dl != nil {
				return dl
			}
		}
		e.workers.looking--
		if e.closed || e.workers.surplus > 0 {
			e.workers.surplus = max(e.workers.surplus-1, 0)
			e.workers.count--
			return nil
		}

		e.workers.idle++
		if e.workers.idle > idleWorkers && !e.workers.shrinkDue {
			e.workers.shrinkDue = true
			time.AfterFunc(shrinkAfter, e.shrinkPool)
		}
		e.workers.work.Wait() // wakeOne has already changed idle and looking
	}
}

// wakeOne lets an idle worker look for work.
func (p *workerPool) wakeOne() {
	p.idle--
	p.looking++
	p.work.Signal()
}

// shrinkPool ends the idle workers beyond idleWorkers.
func (e *Engine) shrinkPool() {
	e.mu.Lock()
	defer e.mu.Unlock()

	e.workers.shrinkDue = false
	for e.workers.idle > idleWorkers {
		e.workers.surplus++
		e.workers.wakeOne()
	}
}

// takeTurn returns the next delivery of a lane that has left the queue for workers, or nil if it can't start one.
func (e *Engine) takeTurn(l *lane) (dl *delivery) {
	wokenBy := l.wokenBy
	l.queued, l.wokenBy = false, nil
	if l.canStart() {
		if dl = l.endpoint.nextLane(l).take(); dl != nil {
			e.workers.looking--
		}
		e.schedule(l)
	}
	if wokenBy != nil {
		wokenBy.wake(l.endpoint.owner) // the lane may not have used the slot, or more may be free
	}
	return dl
}

// finishDelivery frees the slots of a delivery whose attempt has ended. Endpoints that wait for them come before the
// delivery's own. The caller holds mu.
func (e *Engine) finishDelivery(dl *delivery) {
	e.capacity.release(dl.lane.endpoint, dl)
	dl.lane.finish(dl)
}
