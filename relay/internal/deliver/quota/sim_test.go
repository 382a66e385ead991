package quota

import (
	"container/heap"
	"context"
	"fmt"
	"iter"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/health"
)

// simulation has the Managers of a few nodes, without goroutines and in virtual time, and the network between them. It
// decides when they run, and which messages are lost.
type simulation struct {
	t          testing.TB
	rng        *rand.Rand
	now        time.Time
	events     simEvents
	seq        int
	nodes      []*simPeer
	partitions int          // number of partitions in a partition set
	leaders    []*simLeader // of all partitions; those of the newest set are the last
	webhooks   map[uint32]*simWebhook
	loss       float64    // share of messages that are lost
	slow       float64    // share of messages that arrive after their timeout
	noFaults   bool       // no faults any more
	latency    [2]float64 // the least and the most that a message takes, in ms
	replicas   int
	zones      []int // number of nodes in each zone
}

// simPeer is a node. After a restart another simPeer takes its place.
type simPeer struct {
	left   bool // it was removed from the cluster
	sim    *simulation
	name   string
	m      *Manager
	queues map[uint32]*simQueue
	alive  bool
	stops  bool // it starts nothing, because it is about to stop
	cut    bool
	first  int // first partition of the newest set that it knows
	busy   map[*ownerConn]bool
}

// simQueue has the deliveries of one webhook on one node.
type simQueue struct {
	limits                    *Limits
	waiting, inFlight, probes int
	published                 []time.Time   // of the waiting deliveries
	took                      time.Duration // of the last attempt
	ask                       bool          // Check may have a new answer
	askAt                     time.Time     // when to ask again; zero: not set
}

// simLeader is the leader of one partition.
type simLeader struct {
	node    *simPeer // nil: there is no leader
	closed  bool
	term    uint64
	seen    map[string]string // by node: which leader it knows
	pending bool
}

// simWebhook is a webhook with what its receiver sees and answers.
type simWebhook struct {
	*relay.Webhook
	inFlight, probes, most int
	starts                 []time.Time
	published              []time.Time    // of the delivery of each start
	by                     map[string]int // attempts by node
	done                   int
	respond                func() (status, retryAfter int, took time.Duration)
}

type simEventAt struct {
	at  time.Time
	seq int
	do  func()
}

type simEvents []simEventAt

func (s simEvents) Len() int { return len(s) }
func (s simEvents) Less(i, j int) bool {
	return s[i].at.Before(s[j].at) || s[i].at.Equal(s[j].at) && s[i].seq < s[j].seq
}
func (s simEvents) Swap(i, j int) { s[i], s[j] = s[j], s[i] }
func (s *simEvents) Push(x any)   { *s = append(*s, x.(simEventAt)) }
func (s *simEvents) Pop() any {
	last := (*s)[len(*s)-1]
	*s = (*s)[:len(*s)-1]
	return last
}

func newSimulation(t testing.TB, seed uint64, nodes, partitions int, webhooks ...*relay.Webhook) *simulation {
	s := &simulation{
		t:          t,
		partitions: partitions,
		replicas:   3,
		latency:    [2]float64{0.1, 5},
		rng:        rand.New(rand.NewPCG(seed, 1)),
		now:        time.Unix(1_700_000_000, 0),
		webhooks:   map[uint32]*simWebhook{},
	}
	for i, w := range webhooks {
		w.Ordinal, w.ID, w.Active = uint32(i+1), fmt.Sprint("w", i+1), true
		if w.TimeoutSeconds == 0 {
			w.TimeoutSeconds = 2
		}
		h := &simWebhook{Webhook: w, by: map[string]int{}}
		h.respond = func() (int, int, time.Duration) { return 200, 0, s.millis(1, 50) }
		s.webhooks[w.Ordinal] = h
	}
	for i := range nodes {
		s.nodes = append(s.nodes, s.newPeer(fmt.Sprint("n", i+1)))
	}
	s.startPartitionSet()
	for _, n := range s.nodes {
		s.in(0, func() { s.runPeer(n) }) // after the test has set the layout
	}
	return s
}

// startPartitionSet assigns leaders to the partitions of a new set.
func (s *simulation) startPartitionSet() {
	for range s.partitions {
		l := &simLeader{node: s.nodes[len(s.leaders)%len(s.nodes)], term: 1, seen: map[string]string{}}
		for _, n := range s.nodes {
			l.seen[n.name] = l.node.name
		}
		s.leaders = append(s.leaders, l)
	}
}

// repartition closes the current partition set and starts a new one, if all partitions have a leader that can commit.
// Then each node learns of the new set.
func (s *simulation) repartition() {
	old := s.leaders[len(s.leaders)-s.partitions:]
	for _, n := range s.nodes {
		if !n.alive || n.cut {
			return
		}
	}
	for _, l := range old {
		if l.node == nil || l.closed {
			return
		}
	}
	for _, l := range old {
		l.closed = true
	}
	s.in(s.millis(2, 50), func() {
		s.startPartitionSet()
		first := len(s.leaders) - s.partitions
		for _, l := range s.leaders[first:] {
			if !l.node.alive || l.node.cut {
				s.elect(l, s.millis(500, 2000))
			}
		}
		for _, n := range s.nodes {
			s.learnPartitionSet(n.name, first)
		}
	})
}

// learnPartitionSet informs a node about a partition set as soon as it can be reached.
func (s *simulation) learnPartitionSet(name string, first int) {
	s.in(s.millis(0, 400), func() {
		if n := s.node(name); n.cut || !n.alive {
			s.learnPartitionSet(name, first)
		} else {
			n.first = max(n.first, first)
		}
	})
}

func (s *simulation) millis(from, to float64) time.Duration {
	return time.Duration((from + s.rng.Float64()*(to-from)) * float64(time.Millisecond))
}

func (s *simulation) in(d time.Duration, do func()) {
	s.seq++
	heap.Push(&s.events, simEventAt{s.now.Add(d), s.seq, do})
}

func (s *simulation) run(d time.Duration) {
	end := s.now.Add(d)
	for len(s.events) > 0 && !s.events[0].at.After(end) {
		m := heap.Pop(&s.events).(simEventAt)
		s.now = m.at
		m.do()
	}
	s.now = end
}

// newPeer returns a node with nothing in memory.
func (s *simulation) newPeer(name string) *simPeer {
	n := &simPeer{sim: s, name: name, alive: true, busy: map[*ownerConn]bool{}, queues: map[uint32]*simQueue{}}
	n.m = newManager(Options{
		Peers: n,
		Webhook: func(ordinal uint32) *relay.Webhook {
			if h := s.webhooks[ordinal]; h != nil {
				return h.Webhook
			}
			return nil
		},
		Demand: func(webhooks []uint32) []Demand {
			all := make([]Demand, len(webhooks))
			for i, webhook := range webhooks {
				q := n.queues[webhook]
				all[i] = Demand{Ready: q.waiting, Took: q.took}
				if len(q.published) > 0 {
					all[i].Rank.Since = q.published[0]
				}
			}
			return all
		},
		Now: func() time.Time { return s.now },
	})
	n.m.incarnation = s.rng.Uint64()
	return n
}

// runPeer runs a node until it dies.
func (s *simulation) runPeer(n *simPeer) {
	if !n.alive {
		return
	}
	n.m.refreshOwners(s.now)
	s.in(ownerPoll, func() { s.runPeer(n) })
	n.step()
}

// step does what the node's goroutines would have done by now.
func (p *simPeer) step() {
	if !p.alive {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(p.m.owners)) {
		conn := p.m.owners[name]
		select {
		case <-conn.kick:
		default:
			if p.sim.now.Sub(conn.lastRefresh) < renewEvery {
				continue
			}
		}
		if p.busy[conn] {
			conn.wake()
			continue
		}
		p.exchange(conn)
	}
	for _, webhook := range p.m.TakeWoken() {
		p.queues[webhook].ask = true
	}
	for _, webhook := range slices.Sorted(maps.Keys(p.queues)) {
		if q := p.queues[webhook]; q.ask {
			q.ask = false
			p.startAttempts(webhook, q)
		}
	}
}

// startAttempts starts all attempts that may start.
func (p *simPeer) startAttempts(webhook uint32, q *simQueue) {
	for q.waiting > 0 && !p.stops {
		reached, askAgain := q.limits.Check(q.waiting)
		if reached == "" {
			q.waiting--
			h := p.sim.webhooks[webhook]
			h.published = append(h.published, q.published[0])
			q.published = q.published[1:]
			p.attempt(webhook, q)
			continue
		}
		if !askAgain.IsZero() && (q.askAt.IsZero() || askAgain.Before(q.askAt)) {
			q.askAt = askAgain
			p.sim.in(askAgain.Sub(p.sim.now), func() {
				if q.askAt.Equal(askAgain) {
					q.ask, q.askAt = true, time.Time{}
					p.step()
				}
			})
		}
		return
	}
}

func (p *simPeer) attempt(webhook uint32, q *simQueue) {
	s, h, started := p.sim, p.sim.webhooks[webhook], p.sim.now
	ok, hold := q.limits.Start(started, true)
	probe := hold == health.HoldAll
	if !ok {
		s.t.Errorf("%s: an attempt cannot start although it may", h.ID)
	}
	q.inFlight++
	h.inFlight++
	h.by[p.name]++
	h.starts = append(h.starts, s.now)
	h.most = max(h.most, h.inFlight)
	if h.inFlight > h.MaxInFlight {
		s.t.Errorf("%s: %d attempts in flight at %s, limit %d", h.ID, h.inFlight, s.at(), h.MaxInFlight)
	}
	if probe {
		q.probes++
		h.probes++

		// Probes go on while the owner doesn't hear from a node, which may have one in flight.
		if h.probes > 1 && !s.hasSilentNode(webhook) {
			s.t.Errorf("%s: %d probes at once at %s", h.ID, h.probes, s.at())
		}
	}
	status, retryAfter, took := h.respond()
	s.in(min(took, h.Timeout()), func() {
		if !p.alive {
			return // the attempt ended with the node
		}
		h.done++
		q.took = took
		if probe {
			q.probes--
			h.probes--
		}
		if retryAfter > 0 {
			q.limits.Pause(h.Webhook, s.now.Add(time.Duration(retryAfter)*time.Second))
		}
		o := &relay.Outcome{Webhook: webhook, Attempt: 1, StatusCode: status, State: relay.Succeeded}
		if status != http.StatusOK {
			o.State = relay.Retrying
			o.Error = fmt.Sprint("status_", status)
			o.UncountedForDelivery = probe
			q.waiting++ // the retry
			q.published = append(q.published, s.now)
		}
		attempt := health.Attempt{Started: started, Probe: probe, Sent: true, Class: relay.HTTPClass(status)}
		if attempt.Class.Has(relay.ClassOverloaded) {
			attempt.SlowDown = relay.SlowDownUnavailable
			attempt.TooFast = true
		}
		q.limits.Record(o, &attempt, true)
		p.finish(webhook, q)
	})
}

// finish returns the slot of an attempt.
func (p *simPeer) finish(webhook uint32, q *simQueue) {
	p.sim.webhooks[webhook].inFlight--
	q.inFlight--
	q.limits.Finish()
	q.ask = true
	p.step()
}

func (s *simulation) at() string {
	return fmt.Sprintf("%.3f s", s.now.Sub(time.Unix(1_700_000_000, 0)).Seconds())
}

// publish adds deliveries of a webhook. Webhooks that are idle are released, so that their limits can be dropped.
func (p *simPeer) publish(webhook uint32, count int) {
	for other, q := range p.queues {
		if other != webhook && q.waiting+q.inFlight == 0 && q.limits.Idle() {
			q.limits.Release()
			delete(p.queues, other)
		}
	}
	q := p.queues[webhook]
	if q == nil {
		q = &simQueue{limits: p.m.Limits(webhook)}
		p.queues[webhook] = q
	}
	q.waiting += count
	q.published = append(q.published, slices.Repeat([]time.Time{p.sim.now}, count)...)
	q.ask = true
	p.step()
}

// exchange sends a request over the network, which may be slow or lose it.
func (p *simPeer) exchange(conn *ownerConn) {
	s := p.sim
	p.busy[conn] = true
	request, sentAt := conn.nextRequest()
	open := true
	end := func(response []byte, err error) {
		if open && p.alive {
			open, p.busy[conn] = false, false
			_ = conn.finishExchange(response, err, sentAt)
			p.step()
		}
	}
	s.in(500*time.Millisecond, func() { end(nil, context.DeadlineExceeded) })
	s.carry(p.name, conn.node, func() {
		to := s.node(conn.node)
		response, err := to.m.HandleRequest(p.name, request)
		to.step()
		if err == nil {
			s.carry(conn.node, p.name, func() { end(response, nil) })
		}
	})
}

func (s *simulation) node(name string) *simPeer {
	return s.nodes[slices.IndexFunc(s.nodes, func(n *simPeer) bool { return n.name == name })]
}

// carry delivers a message if nothing prevents it.
func (s *simulation) carry(from, to string, arrive func()) {
	took := s.millis(s.latency[0], s.latency[1])
	if !s.noFaults {
		switch draw := s.rng.Float64(); {
		case draw < s.loss:
			return
		case draw < s.loss+s.slow:
			took = s.millis(5, 900)
		}
	}
	s.in(took, func() {
		if a, b := s.node(from), s.node(to); b.alive && !a.cut && !b.cut {
			arrive()
		}
	})
}

// simPeer implements Peers.

func (p *simPeer) OwnerPartitions() (first, count int) { return p.first, p.sim.partitions }
func (p *simPeer) LeaderTerm(partition int) (uint64, bool) {
	l := p.sim.leaders[partition]
	return l.term, l.node == p && !l.closed
}
func (p *simPeer) Leader(partition int) string { return p.sim.leaders[partition].seen[p.name] }
func (p *simPeer) Self() string                { return p.name }
func (p *simPeer) MayFail() int                { return p.sim.replicas / 2 }
func (p *simPeer) ZoneSizes() []int            { return p.sim.zones }

func (p *simPeer) OtherNodes() (others []string) {
	for _, o := range p.sim.nodes {
		if o.name != p.name && !o.left {
			others = append(others, o.name)
		}
	}
	return others
}
func (p *simPeer) SendQuotaRequest(string, []byte) ([]byte, error) {
	panic("simulation.carry delivers messages")
}

// queued counts the deliveries that wait or are in flight, on all nodes.
func (s *simulation) queued() (n int) {
	for _, v := range s.nodes {
		for _, q := range v.queues {
			n += q.waiting + q.inFlight
		}
	}
	return n
}

// each returns the webhooks in order.
func (s *simulation) each() iter.Seq[uint32] {
	return slices.Values(slices.Sorted(maps.Keys(s.webhooks)))
}

// checkRate checks that no second had more attempts than the webhook's rate limit allows.
func (s *simWebhook) checkRate(t testing.TB) {
	if s.RateLimit == nil {
		return
	}
	most := s.RateLimit.Burst + int(s.RateLimit.PerSecond)
	for i := most; i < len(s.starts); i++ {
		if within := s.starts[i].Sub(s.starts[i-most]); within <= time.Second {
			t.Errorf("%s: %d attempts within %s", s.ID, most+1, within)
			return
		}
	}
}
