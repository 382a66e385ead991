package quota

import (
	"fmt"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

func hang() (status, retryAfter int, took time.Duration) { return 200, 0, time.Hour }

// The lost nodes have taken all the slots that they could get.
func TestWebhookContinuesWithoutANodeOrZone(t *testing.T) {
	receivers := map[string]func(*Limits){
		"healthy":      func(*Limits) {},
		"one slot":     func(l *Limits) { l.receiver.Pace.Slots = 1 },
		"four slots":   func(l *Limits) { l.receiver.Pace.Slots = 4 },
		"open breaker": func(l *Limits) { l.OpenBreaker(l.m.opt.Now().Add(-time.Hour)) },
	}

	for _, c := range []struct {
		nodes, replicas, slots int
		zones                  []int
		lost                   []int // node 0 is the owner
		cutOff                 bool
	}{
		{3, 3, 64, nil, []int{0}, false},
		{3, 3, 8, nil, []int{1}, false},
		{3, 3, 8, []int{1, 1, 1}, []int{0}, true},
		{5, 5, 8, nil, []int{0, 1}, false},
		{5, 3, 8, []int{2, 3}, []int{0, 1}, false},
		{6, 3, 64, []int{2, 2, 2}, []int{0, 1}, false},
		{6, 3, 8, []int{2, 2, 2}, []int{2, 3}, true},
		{7, 3, 8, []int{3, 2, 2}, []int{0, 1, 2}, true},
		{7, 5, 8, []int{1, 3, 3}, []int{1, 2, 3}, false},
	} {
		for name, prepare := range receivers {
			t.Run(fmt.Sprint(c, name), func(t *testing.T) {
				s := newSimulation(t, 1, c.nodes, 1, &relay.Webhook{MaxInFlight: c.slots, TimeoutSeconds: 120})
				s.replicas = c.replicas
				s.zones = c.zones
				h := s.webhooks[1]
				h.respond = hang
				s.run(time.Second)

				for _, n := range s.nodes {
					n.publish(1, 0)
					prepare(n.queues[1].limits)
				}
				for _, i := range c.lost {
					s.nodes[i].publish(1, 100)
				}
				s.run(3 * time.Second)

				for _, i := range c.lost {
					if c.cutOff {
						s.isolate(s.nodes[i], time.Hour)
					} else {
						s.crash(i, time.Hour)
					}
				}
				survivor := s.nodes[c.nodes-1]
				survivor.publish(1, 100)
				s.run(3500 * time.Millisecond)

				if h.by[survivor.name] == 0 {
					t.Errorf("%s has started nothing: %v", survivor.name, h.by)
				}
			})
		}
	}
}

func TestZoneThatMustNotFailCostsNoSlots(t *testing.T) {
	for _, zones := range [][]int{nil, {6}, {3, 3}, {5, 1}} {
		s := newSimulation(t, 1, 6, 1, &relay.Webhook{MaxInFlight: 64})
		s.zones = zones
		s.nodes[1].publish(1, 1000)
		s.run(3 * time.Second)

		if most := s.webhooks[1].most; most != 56 {
			t.Errorf("with the zones %v, a node uses %d slots, want 56", zones, most)
		}
	}
}

func TestLargerShareStaysReservedAfterAChangeOfTheZones(t *testing.T) {
	s := newSimulation(t, 1, 6, 1, &relay.Webhook{MaxInFlight: 64, TimeoutSeconds: 120})
	h := s.webhooks[1]
	h.respond = hang
	s.nodes[0].publish(1, 100)
	s.run(time.Second)

	s.zones = []int{2, 2, 2}
	s.isolate(s.nodes[0], time.Hour)
	s.nodes[5].publish(1, 100)
	s.run(10 * time.Second)

	if h.by["n1"] != 56 || h.by["n6"] != 8 {
		t.Errorf("attempts: %v, want 56 and 8", h.by)
	}
}
