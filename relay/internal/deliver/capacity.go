package deliver

import "github.com/omnisales/edgerelay/relay/internal/queue"

// semaphore counts the requests in flight to one host, or of the whole node. It keeps the endpoints that found it full,
// in order of arrival. Guarded by Engine.mu.
type semaphore struct {
	inUse     int
	endpoints int // endpoints that send to this host
	waiting   queue.Ring[*endpoint]
}

func (sem *semaphore) wait(ep *endpoint) {
	if ep.waitingFor == nil {
		ep.waitingFor = sem
		sem.waiting.Push(ep)
	}
}

// capacity shares the requests that are in flight at the same time, of the whole node and to each host, among the
// endpoints. Guarded by Engine.mu.
type capacity struct {
	opt     *Options // MaxInFlight and MaxPerHost
	hosts   map[string]*semaphore
	node    semaphore
	busy    int // endpoints with requests in flight
	failing int // endpoints that only fail and whose breaker is closed; they share one attempt per failingPace
}

// acquire counts a request at its host and at the node. A delivery that waits for its plugin chain is not counted,
// because it does not use them.
func (c *capacity) acquire(ep *endpoint, dl *delivery) {
	if ep.sending++; ep.sending == 1 {
		c.busy++
	}
	dl.host = ep.host
	dl.host.inUse++
	c.node.inUse++
}

func (c *capacity) release(ep *endpoint, dl *delivery) {
	if ep.sending--; ep.sending == 0 {
		c.busy--
	}
	dl.host.inUse--
	c.node.inUse--
}

// full reports whether an endpoint must leave the free slots to others, and lets it wait for one. That is so if its
// host is at its limit. It is also so if three quarters of the node's slots are in use and the endpoint already has its
// even part of the last quarter. So receivers that hang can't take all slots, whether they are on one host or on many.
func (c *capacity) full(ep *endpoint) bool {
	all := c.opt.MaxInFlight
	switch {
	case ep.host.inUse >= c.opt.MaxPerHost:
		ep.host.wait(ep)
	case c.node.inUse >= all-all/4 && ep.sending >= max(1, all/4/(c.busy+1)):
		c.node.wait(ep)
	default:
		return false
	}
	return true
}

// wake wakes endpoints that wait for the host or for the node.
func (c *capacity) wake(host *semaphore) {
	host.wake()
	c.node.wake()
}

// maxWakeups limits how many endpoints are woken when a request ends while others are in flight.
const maxWakeups = 8

// wake wakes waiting endpoints until one of them can start something.
func (sem *semaphore) wake() {
	n := sem.waiting.Len()
	if sem.inUse > 0 {
		n = min(n, maxWakeups)
	}
	for range n {
		ep := sem.waiting.Pop()
		if ep.waitingFor != sem {
			continue // it has moved to another host
		}
		ep.waitingFor = nil
		for _, l := range ep.lanes {
			l.d.engine.schedule(l)
			if l.queued {
				return
			}
		}
	}
}

// move sets the host that an endpoint sends to; "" means none.
func (c *capacity) move(ep *endpoint, host string) {
	if ep.host != nil && ep.hostName == host {
		return
	}
	old := ep.host
	c.leave(ep)
	sem := c.hosts[host]
	if sem == nil {
		sem = &semaphore{}
		c.hosts[host] = sem
	}
	sem.endpoints++
	ep.host, ep.hostName = sem, host
	if old != nil {
		old.wake() // the endpoint may have been woken for a slot there
	}
}

// leave removes an endpoint from its host.
func (c *capacity) leave(ep *endpoint) {
	old := ep.host
	if old == nil {
		return
	}
	if old.endpoints--; old.endpoints == 0 {
		delete(c.hosts, ep.hostName)
	}
	if ep.waitingFor == old {
		ep.waitingFor = nil
	}
}
