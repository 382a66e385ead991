package quota

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/relay"
)

// One of five nodes gets most of the traffic, which is twice what the limit allows.
func TestRateLimitServesTheOldestFirstAndIsUsedUp(t *testing.T) {
	longtest.Skip(t)
	for _, c := range []struct {
		rate, burst, slots int
		took               time.Duration
	}{
		{1, 1, 64, 20 * time.Millisecond},
		{2, 2, 1, 20 * time.Millisecond},
		{10, 1, 64, 20 * time.Millisecond},
		{10, 10, 4, 100 * time.Millisecond},
		{50, 1, 64, 200 * time.Millisecond},
		{50, 50, 64, 200 * time.Millisecond},
		{500, 1, 64, 5 * time.Millisecond}, // messages take longer than the time between two starts
		{500, 500, 64, 5 * time.Millisecond},
	} {
		for busy, role := range []string{"owner", "borrower"} {
			t.Run(fmt.Sprintf("%v busy %s", c, role), func(t *testing.T) {
				limit := &relay.RateLimit{PerSecond: float64(c.rate), Burst: c.burst}
				s := newSimulation(t, 1, 5, 1, &relay.Webhook{MaxInFlight: c.slots, RateLimit: limit})
				s.noFaults = true
				h := s.webhooks[1]
				h.respond = func() (int, int, time.Duration) { return 200, 0, c.took }
				s.run(time.Second)

				const seconds = 30
				for range 2 * c.rate * seconds {
					node := []int{busy, s.rng.IntN(len(s.nodes))}[s.rng.IntN(2)]
					s.nodes[node].publish(1, 1)
					s.run(time.Second / time.Duration(2*c.rate))
				}
				if used := float64(len(h.starts)) / float64(c.rate*seconds); used < 0.85 {
					t.Errorf("only %.2f of the rate was used", used)
				}

				s.run(2 * seconds * time.Second)
				h.checkRate(t)

				// Each of the other nodes may be ahead by about one run of permits.
				if most := mostOvertakers(h.published); most > 2*c.rate+4 || s.queued() > 0 {
					t.Errorf("%d newer deliveries have overtaken one, and %d still wait", most, s.queued())
				}
			})
		}
	}
}

func mostOvertakers(published []time.Time) (most int) {
	var sorted []time.Time
	for _, at := range published {
		i, _ := slices.BinarySearchFunc(sorted, at, time.Time.Compare)
		most = max(most, len(sorted)-i)
		sorted = slices.Insert(sorted, i, at)
	}
	return most
}

// The borrower keeps the next starts reserved, so the owner finds none that is free.
func TestSingleDeliveryOfTheOwnerStartsBesideABusyBorrower(t *testing.T) {
	const rate = 50
	limit := &relay.RateLimit{PerSecond: rate, Burst: 1}
	s := newSimulation(t, 1, 2, 1, &relay.Webhook{MaxInFlight: 64, RateLimit: limit})
	s.noFaults = true
	h := s.webhooks[1]
	h.respond = func() (int, int, time.Duration) { return 200, 0, 5 * time.Millisecond }

	for second := range 10 {
		if second == 2 {
			s.nodes[0].publish(1, 1)
		}
		s.nodes[1].publish(1, 2*rate)
		s.run(time.Second)
	}

	if h.by[s.nodes[0].name] != 1 {
		t.Errorf("newer deliveries keep overtaking that of the owner: %v", h.by)
	}
}

func TestReportWithoutAClaimOvertakesNobody(t *testing.T) {
	s := newSimulation(t, 1, 2, 1, &relay.Webhook{MaxInFlight: 1})
	s.noFaults = true
	owner := s.nodes[0]
	owner.publish(1, 1000)
	s.run(time.Second)

	limits := owner.m.webhooks[1]
	b := owner.m.borrowers["n2"]
	b.handleReport(limits.shard, &usageReport{webhook: 1, wants: 1}, false, s.now)
	limits.planSlots(nil, s.now)

	if limits.loanTo(b).target > 0 {
		t.Error("the borrower gets the only slot, although the owner has older deliveries")
	}
}

// crowd is a webhook with a rate limit and few slots, for which several nodes get more events than it may send. Events
// of one request have the same age on all nodes, so no node is clearly first.
type crowd struct {
	nodes, slots, rate, burst int
	firstBusy                 int // the owner is node 0
	took                      time.Duration
	latency                   [2]float64
}

func pick[T any](rng *rand.Rand, values ...T) T { return values[rng.IntN(len(values))] }

func drawCrowd(rng *rand.Rand) crowd {
	c := crowd{
		nodes:     pick(rng, 2, 3, 5),
		slots:     pick(rng, 1, 1, 2, 4),
		rate:      pick(rng, 1, 2, 3, 5, 10, 20, 50),
		firstBusy: pick(rng, 0, 1),
		took:      pick[time.Duration](rng, 5, 50, 300) * time.Millisecond,
		latency:   pick(rng, [2]float64{0, 0}, [2]float64{0.1, 5}),
	}
	c.burst = pick(rng, 1, 1, c.rate)
	return c
}

func (c crowd) run(t *testing.T, seed uint64, seconds int) *simulation {
	limit := &relay.RateLimit{PerSecond: float64(c.rate), Burst: c.burst}
	s := newSimulation(t, seed, c.nodes, 1, &relay.Webhook{MaxInFlight: c.slots, RateLimit: limit})
	s.noFaults = true
	s.latency = c.latency
	s.webhooks[1].respond = func() (int, int, time.Duration) { return 200, 0, c.took }
	s.run(time.Second)

	for range seconds {
		for _, n := range s.nodes[c.firstBusy:] {
			n.publish(1, c.rate)
		}
		s.run(time.Second)
	}
	s.webhooks[1].checkRate(t)
	return s
}

func TestNodesThatTakeTurnsWithSlotsUseTheRate(t *testing.T) {
	longtest.Skip(t)
	const seconds = 30

	for seed := range uint64(100) {
		c := drawCrowd(rand.New(rand.NewPCG(seed, 0)))
		h := c.run(t, seed, seconds).webhooks[1]

		bySlots := float64(c.slots) / c.took.Seconds()
		least := 0.9
		if bySlots < 2*float64(c.rate) {
			least = 0.5 // a node can't know for which times it will have a free slot
		}
		if used := float64(len(h.starts)) / seconds / min(float64(c.rate), bySlots); used < least {
			t.Errorf("%+v: only %.2f of the limits was used", c, used)
		}
		if most := mostOvertakers(h.published); most > 4*c.nodes*c.rate {
			t.Errorf("%+v: %d newer deliveries have overtaken one", c, most)
		}
	}
}

func TestEveryNodeHasTurnsInSlowNetworks(t *testing.T) {
	longtest.Skip(t)
	// In the first one, the unused starts after a run could take those that are left for an older claim.
	crowds := []crowd{{
		nodes: 5, slots: 4, rate: 50, burst: 1, firstBusy: 1,
		took: 5 * time.Millisecond, latency: [2]float64{20, 20},
	}}
	for seed := range uint64(60) {
		rng := rand.New(rand.NewPCG(seed, 0))
		c := drawCrowd(rng)
		c.latency = pick(rng, c.latency, c.latency, [2]float64{20, 20}, [2]float64{20, 150})
		crowds = append(crowds, c)
	}

	for seed, c := range crowds {
		s := c.run(t, uint64(seed), 90)
		h := s.webhooks[1]
		for _, n := range s.nodes[c.firstBusy:] {
			if h.by[n.name] < 4 {
				t.Errorf("%+v: attempts in 90 s: %v", c, h.by)
				break
			}
		}
	}
}

func TestPermitOfAVoidQuotaIsNotReturned(t *testing.T) {
	now := time.Now()
	var held permits
	held.add(permitRun{first: now, left: 2, spacing: time.Second, late: time.Second}, 0)
	held.take()

	held = permits{} // the owner has changed
	held.putBack()
	if _, ok := held.next(now); ok {
		t.Error("the node has a permit")
	}
}
