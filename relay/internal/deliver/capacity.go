package deliver

import (
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/queue"
	"github.com/omnisales/edgerelay/relay/internal/share"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// semaphore counts requests in flight by their owner. It keeps the endpoints that have no request and found
// their share used up. Their owners take turns. Guarded by Engine.mu.
type semaphore struct {
	inUse   share.Pool
	waiting queue.Fair[relay.Owner, *endpoint]
}

// slots counts the requests in flight to one host, or of the whole node.
type slots struct {
	all       semaphore
	unproven  semaphore // those beyond endpoint.proven
	endpoints int       // that send to this host

	acceptedAt map[uint32]time.Time // when this host last accepted an event, by tenant
}

// slot is what a request was counted as. Its endpoint may change while it is in flight.
type slot struct {
	host     *slots
	owner    relay.Owner
	unproven bool
}

// capacity divides the requests that are in flight at the same time, of the whole node and to each host, among tenants,
// their customers and their endpoints. Guarded by Engine.mu.
type capacity struct {
	opt     *Options
	hosts   map[string]*slots
	node    slots
	failing int // endpoints that only fail and whose breaker is closed; they share one attempt per failingInterval
}

// responsiveWithin is the time within which an attempt must end to prove that its endpoint returns slots soon.
const responsiveWithin = 10 * time.Second

// prove updates how many requests at once the endpoint is trusted to end soon: twice as many as it has now. A higher
// number from an earlier burst declines. So a receiver that begins to hang takes few slots from the large pool.
func (ep *endpoint) prove(o *relay.Outcome, timedOut bool) {
	slow := o.DurationUS >= responsiveWithin.Microseconds()
	if slow || timedOut {
		ep.proven = 0
		return
	}

	ep.proven = max(2*ep.sending, ep.proven-1)
	ep.refusedAt = time.Time{}
}

// acquire counts a request at its host and at the node. A delivery that waits for its plugin chain is not counted,
// because it does not use them.
func (c *capacity) acquire(ep *endpoint, dl *delivery) {
	dl.slot = slot{ep.host, ep.owner, ep.sending >= ep.proven}
	c.count(ep, dl.slot, 1)
	ep.ramp.Sent(ep.sending, c.opt.Now())
}

// release frees the slot of a request, and wakes endpoints that wait for it.
func (c *capacity) release(ep *endpoint, dl *delivery) {
	c.count(ep, dl.slot, -1)
	for _, s := range [...]*slots{dl.slot.host, &c.node} {
		if s.all.wake(dl.slot.owner); dl.slot.unproven {
			s.unproven.wake(dl.slot.owner)
		}
	}
}

func (c *capacity) count(ep *endpoint, of slot, n int) {
	ep.sending += n
	for _, s := range [...]*slots{of.host, &c.node} {
		if s.all.inUse.Add(of.owner, n); of.unproven {
			s.unproven.inUse.Add(of.owner, n)
		}
	}
}

// full reports whether an endpoint has reached a limit of this node.
func (c *capacity) full(ep *endpoint) bool { return c.reached(ep) != "" }

// reached returns the limit of this node that keeps an endpoint from sending a further request, or "".
func (c *capacity) reached(ep *endpoint) relay.Limit {
	switch {
	case ep.sending >= ep.ramp.Slots():
		return relay.LimitInFlight
	case c.exceeds(ep, ep.host, c.hostLimit(ep)):
		return relay.LimitHost
	case c.exceeds(ep, &c.node, c.opt.MaxInFlight):
		return relay.LimitNode
	}
	return ""
}

// hostLimit returns how many requests may be in flight to an endpoint's host.
func (c *capacity) hostLimit(ep *endpoint) int {
	if ep.hostName == destination.Mail.Scheme && c.opt.Mail != nil {
		return c.opt.Mail.Connections()
	}
	return c.opt.MaxPerHost
}

// alone reports whether only one tenant exists.
func (c *capacity) alone() bool { return c.opt.OneTenant != nil && c.opt.OneTenant() }

// exceeds is full for the slots of a host or of the node. Proven requests may use nearly all of them, because the shares
// even out as soon as slots are returned. All others together get three quarters, in smaller shares.
func (c *capacity) exceeds(ep *endpoint, s *slots, total int) bool {
	if ep.sending < ep.proven && s.all.inUse.Total() < total/4 {
		return false // no share is that small
	}

	alone := c.alone()
	if c.mustWait(ep, &s.all, ep.owner, share.Limit{Total: total, Rule: share.Most, OneTenant: alone}) {
		return true
	}
	if ep.sending < ep.proven {
		return false
	}
	owner, limit := ep.owner, share.Limit{Total: total - total/4, Rule: share.Half}
	if ep.sending == 0 && s.unproven.inUse.Usage(owner).Customer == 0 {
		// The first request may prove the endpoint, so it must not wait for other customers' receivers that hang.
		owner.Customer, limit.Rule = "", share.Most
	}
	limit.OneTenant = alone && owner.Customer == "" // customers leave room for first requests
	return c.mustWait(ep, &s.unproven, owner, limit)
}

// mustWait reports whether an endpoint has used up its part of an owner's share. It then tries again when one of its
// own requests ends. If it has none, it waits for the semaphore.
// Endpoints with requests in flight don't queue there, because checking them at every release costs much throughput.
func (c *capacity) mustWait(ep *endpoint, sem *semaphore, owner relay.Owner, limit share.Limit) bool {
	used := sem.inUse.Usage(owner)
	if share.Most.Part(limit.Share(owner, used), min(ep.sending, used.Tenant)).Free > 0 {
		return false
	}
	if ep.sending == 0 && ep.waitingFor != sem {
		ep.waitingFor = sem
		sem.waiting.Push(ep.owner, ep)
	}
	// An owner is not to blame if its receiver answers meanwhile, or if it has no requests in flight.
	now := c.opt.Now()
	if now.Sub(ep.refusedAt) > 2*reportAfter {
		ep.refusedSince = now
	}
	ep.refusedAt = now
	if reportAt := ep.refusedSince.Add(reportAfter); now.Before(reportAt) {
		ep.wakeAt(reportAt)
	} else if u := sem.inUse.Usage(ep.owner); u.Customer > 0 || ep.owner.Customer == "" && u.Tenant > 0 {
		c.opt.Refusals.Note(ep.owner, relay.ResourceSlots)
	}
	return true
}

// reportAfter is how long an endpoint must wait for slots, without an answer, before its owner is reported.
const reportAfter = time.Second

// maxWakeups limits how many endpoints are checked when a request ends while others are in flight.
const maxWakeups = 8

// wake wakes waiting endpoints until one of them can start something. That one wakes the next in its turn. Most of them
// may be waiting for their own share, so it finally tries those of the owner that has freed a slot.
func (sem *semaphore) wake(freedBy relay.Owner) {
	n := sem.waiting.Len()
	if n == 0 {
		return
	}
	if sem.inUse.Total() > 0 {
		n = min(n, maxWakeups)
	}
	for range n {
		if ep := sem.waiting.Pop(); ep.waitingFor == sem { // otherwise it waits for another semaphore by now
			if ep.waitingFor = nil; sem.schedule(ep) {
				return
			}
		}
	}
	for ep := range sem.waiting.Of(freedBy) {
		if n--; n < 0 || ep.waitingFor == sem && sem.schedule(ep) {
			return
		}
	}
}

// schedule schedules a lane of an endpoint, and reports whether one can start something.
func (sem *semaphore) schedule(ep *endpoint) bool {
	for _, l := range ep.lanes {
		if l.d.engine.schedule(l); l.queued && l.wokenBy == nil {
			l.wokenBy = sem
			return true
		}
	}
	return false
}

// move sets the host that an endpoint sends to; "" means none.
func (c *capacity) move(ep *endpoint, host string) {
	if ep.host != nil && ep.hostName == host {
		return
	}
	c.leave(ep)
	s := c.hosts[host]
	if s == nil {
		s = &slots{acceptedAt: map[uint32]time.Time{}}
		c.hosts[host] = s
	}
	s.endpoints++
	ep.host, ep.hostName = s, host
}

// leave removes an endpoint from its host.
func (c *capacity) leave(ep *endpoint) {
	if ep.host == nil {
		return
	}
	if ep.host.endpoints--; ep.host.endpoints == 0 {
		delete(c.hosts, ep.hostName)
	}
	ep.waitingFor = nil
}
