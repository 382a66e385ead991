package quota

import (
	"fmt"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
)

// distantNodes returns three nodes whose messages take at least oneWay ms.
func distantNodes(t *testing.T, seed uint64, oneWay float64, rate, burst, slots int) *simulation {
	limit := &relay.RateLimit{PerSecond: float64(rate), Burst: burst}
	s := newSimulation(t, seed, 3, 1, &relay.Webhook{MaxInFlight: slots, RateLimit: limit})
	s.latency = [2]float64{oneWay, oneWay * 1.1}
	s.webhooks[1].respond = func() (int, int, time.Duration) { return 200, 0, s.millis(5, 15) }
	s.run(2 * time.Second)
	return s
}

func TestDistantNodesUseTheRateEvenly(t *testing.T) {
	longtest.Skip(t)
	const seconds = 30

	for _, c := range []struct{ rate, burst, slots int }{
		{2, 1, 64}, {10, 1, 64}, {30, 1, 64}, {50, 1, 64}, {200, 1, 64}, {50, 10, 5},
	} {
		for _, oneWay := range []float64{1, 15, 60, 100, 150} {
			for firstBusy := range 3 {
				t.Run(fmt.Sprint(c, oneWay, firstBusy), func(t *testing.T) {
					s := distantNodes(t, 1, oneWay, c.rate, c.burst, c.slots)
					for range seconds * c.rate {
						for _, n := range s.nodes[firstBusy:] {
							n.publish(1, 2)
						}
						s.run(time.Second / time.Duration(c.rate))
					}

					h := s.webhooks[1]
					h.checkRate(t)
					if used := float64(len(h.starts)) / float64(seconds*c.rate); used < 0.8 {
						t.Errorf("only %.2f of the rate was used", used)
					}

					for i := 1; c.burst == 1 && i < len(h.starts); i++ {
						if apart := h.starts[i].Sub(h.starts[i-1]); apart < time.Second/time.Duration(c.rate)*3/4 {
							t.Fatalf("start %d is only %s after the previous one", i, apart)
						}
					}
				})
			}
		}
	}
}

func TestSingleDeliveryOfADistantNodeStartsWithAnUnusedBurst(t *testing.T) {
	s := distantNodes(t, 1, 60, 50, 50, 64)
	s.nodes[1].publish(1, 1)
	s.run(500 * time.Millisecond)

	if s.queued() > 0 {
		t.Error("the delivery still waits")
	}
}

func TestRateHoldsBetweenDistantNodesThroughFaults(t *testing.T) {
	for seed := range uint64(40) {
		s := distantNodes(t, seed, 60, 50, 1+9*int(seed%2), 64)
		s.latency = pick(s.rng, s.latency, [2]float64{5, 150})
		s.slow = 0.02

		for range 40 {
			for _, n := range s.nodes {
				n.publish(1, 30)
				n.m.WebhookChanged(1)
			}
			if s.rng.IntN(4) == 0 {
				s.fault()
			}
			s.run(s.millis(500, 1500))
		}
		s.webhooks[1].checkRate(t)
	}
}

func TestRunsStayShortForNearNodes(t *testing.T) {
	s := distantNodes(t, 1, 2, 50, 1, 64)
	s.nodes[1].publish(1, 1000)

	for range 100 {
		s.run(50 * time.Millisecond)
		l := s.nodes[1].m.webhooks[1]
		if held := l.borrowed.permits.left(); held > int(permitLead/l.rate.Interval)+1 {
			t.Fatalf("a node holds %d permits", held)
		}
	}
}
