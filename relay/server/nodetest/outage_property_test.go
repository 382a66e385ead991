package nodetest_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/cluster/testseed"
	"github.com/omnisales/edgerelay/relay/health/concern"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// outageStatuses are what proxies and receivers answer to all requests while they are out of order.
var outageStatuses = []int{302, 401, 403, 404, 408, 410, 429, 500, 502, 503, 504}

// turnReceivers lets some receivers go down, and others work again.
func (s *updateStream) turnReceivers() {
	for _, m := range s.receivers {
		switch s.random.IntN(4) {
		case 0:
			m.respond(outageStatuses[s.random.IntN(len(outageStatuses))])
		case 1:
			m.respond(200)
		}
	}
}

// restartANode stops or kills a node, and starts it again. In a cluster, others lead meanwhile.
func (s *updateStream) restartANode() {
	i := s.random.IntN(s.size)
	if s.random.IntN(2) == 0 {
		s.cluster.Node(i).Stop()
	} else {
		s.cluster.Node(i).Kill()
	}

	<-time.After(time.Duration(s.random.IntN(8000)) * time.Millisecond)
	s.cluster.Restart(i)
}

func TestWithDefaultSettingsEveryEventArrivesInOrderThroughOutages(t *testing.T) {
	longtest.Skip(t)
	for _, size := range []int{1, 3} {
		t.Run(fmt.Sprint(size, " nodes"), func(t *testing.T) {
			servertest.Run(t, func(t *testing.T) {
				s := newUpdateStream(t, servertest.GrowCluster(t, size), size, rand.New(rand.NewPCG(testseed.New(t), 0)))
				s.node().Settled(t, size)
				for range 6 {
					s.add("")
				}
				latest := s.add(fmt.Sprintf(`,"latest_only":{"events":[%q,%q]}`, priceChanged, stockChanged))

				const steps = 40
				for step := range steps {
					s.turnReceivers()
					s.publish()
					s.until("POST", "/api/events", fmt.Sprintf(`{"id":"loose-%d","event":%q,"data":{"n":%[1]d}}`, step, refunded))
					if s.random.IntN(5) == 0 {
						s.restartANode()
					}

					longest := []time.Duration{time.Second, 10 * time.Second, time.Minute}[s.random.IntN(3)]
					<-time.After(time.Duration(s.random.Int64N(int64(longest))))
				}

				for _, m := range s.receivers {
					m.respond(200)
				}
				<-time.After(12 * time.Minute) // longer than any wait for a probe

				for _, m := range s.receivers {
					if loose := slices.Compact(slices.Sorted(slices.Values(m.numbers("")))); len(loose) != steps {
						t.Errorf("%s: of the events without a key, these have arrived: %v", m.path, loose)
					}
					for key, published := range s.published {
						s.checkKey(m, key)
						if got := slices.Compact(m.numbers(key)); m != latest && len(got) != len(published) {
							t.Errorf("%s: %s has got %v of %d events", m.path, key, got, len(published))
						}
					}
				}
				wantAttention(t, s.cluster.Node(0), concern.Attention{})
			})
		})
	}
}
