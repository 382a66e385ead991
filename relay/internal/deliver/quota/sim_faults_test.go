package quota

import (
	"time"
)

// elect makes a reachable node the leader of a partition after a while.
func (s *simulation) elect(l *simLeader, after time.Duration) {
	l.node = nil
	if l.pending {
		return
	}
	l.pending = true
	s.in(after, func() {
		l.pending = false
		var can []*simPeer
		for _, n := range s.nodes {
			if n.alive && !n.cut {
				can = append(can, n)
			}
		}
		if len(can) <= len(s.nodes)/2 {
			s.elect(l, 500*time.Millisecond)
			return
		}
		l.node = can[s.rng.IntN(len(can))]
		l.term++
		for _, n := range can {
			s.in(s.millis(0, 100), func() {
				if l.node != nil {
					l.seen[n.name] = l.node.name
				}
			})
		}
	})
}

// crash kills a node, which comes back later with nothing in memory.
func (s *simulation) crash(i int, back time.Duration) {
	n := s.nodes[i]
	n.alive = false
	left := map[uint32]int{}
	for webhook, q := range n.queues {
		h := s.webhooks[webhook]
		h.inFlight -= q.inFlight
		h.probes -= q.probes
		left[webhook] = q.waiting + q.inFlight
	}
	for _, l := range s.leaders {
		if l.node == n {
			s.elect(l, s.millis(1000, 2500))
		}
	}
	s.in(back, func() {
		again := s.newPeer(n.name)
		again.cut, again.first = n.cut, n.first
		s.nodes[i] = again
		s.runPeer(again)
		for _, l := range s.leaders {
			l.seen[n.name] = ""
			if l.node != nil && !again.cut {
				l.seen[n.name] = l.node.name
			}
		}
		for webhook := range s.each() {
			again.publish(webhook, left[webhook])
		}
	})
}

// stop stops a node as planned: it finishes its attempts and returns its quota.
func (s *simulation) stop(i int, back time.Duration) {
	n := s.nodes[i]
	n.stops = true
	s.in(2*time.Second, func() { // the longest timeout
		n.m.voidAll()
		n.step()
		s.in(100*time.Millisecond, func() {
			if n.alive {
				s.crash(i, back)
			}
		})
	})
}

// isolate cuts a node off for a while. Other nodes take over its partitions when its leases have expired.
func (s *simulation) isolate(n *simPeer, back time.Duration) {
	n.cut = true
	for _, l := range s.leaders {
		if l.node == n {
			s.in(s.millis(200, 500), func() {
				if l.node == n {
					s.elect(l, s.millis(500, 2000))
				}
			})
		}
	}
	s.in(back, func() {
		n = s.node(n.name)
		n.cut = false
		for _, l := range s.leaders {
			if l.node != nil {
				l.seen[n.name] = l.node.name
			}
		}
	})
}

// fault causes a random fault.
func (s *simulation) fault() {
	i := s.rng.IntN(len(s.nodes))
	n, l := s.nodes[i], s.leaders[len(s.leaders)-1-s.rng.IntN(s.partitions)]
	switch draw := s.rng.IntN(12); {
	case draw == 11:
		if n.alive && !n.stops {
			s.stop(i, s.millis(200, 6000))
		}
	case draw == 10:
		s.repartition()
	case draw < 6: // a planned leader change
		if l.node != nil {
			s.elect(l, s.millis(3, 70))
		}
	case draw < 8:
		if n.alive && !n.cut {
			s.crash(i, s.millis(200, 6000))
		}
	default:
		if n.alive && !n.cut {
			s.isolate(n, s.millis(500, 6000))
		}
	}
}

// hasSilentNode reports whether an owner reserves slots of a webhook for a node that it doesn't hear from.
func (s *simulation) hasSilentNode(webhook uint32) bool {
	for _, n := range s.nodes {
		if l := n.m.webhooks[webhook]; n.alive && l != nil && l.shard != nil && l.borrowed == nil {
			if _, silent := l.lentSlots(s.now); silent > 0 {
				return true
			}
		}
	}
	return false
}
