//go:build linux && e2e

package main

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
)

var (
	tortureSeed   = flag.Uint64("torture.seed", 0, "seed of TestTorture_Cluster's faults; 0: a new one")
	tortureNodes  = flag.Int("torture.nodes", 3, "nodes of TestTorture_Cluster, which found the cluster")
	tortureFor    = flag.Duration("torture.for", time.Minute, "how long TestTorture_Cluster goes on; at least one round")
	tortureOnly   = flag.String("torture.only", "", "faults whose name has this; \"\": all")
	tortureStrike = flag.Duration("torture.strike", 6*time.Second, "how long a fault lasts")
)

// TestTorture_Cluster runs each node as a process on its own host, and causes one kind of fault after another while events are
// published. Acknowledged events must be accepted once and delivered, in order where that is promised. The test prints
// how each kind of fault affected publishers. A seed repeats the faults and their order, but not their exact times.
func TestTorture_Cluster(t *testing.T) {
	seed := *tortureSeed
	if seed == 0 {
		seed = rand.Uint64()
	}
	t.Logf("-torture.seed %d -torture.nodes %d", seed, *tortureNodes)
	l := newLab(t, *tortureNodes, seed)
	l.receive()
	hooks := l.subscribe()
	partitions, _ := l.leaders()
	l.publish(len(partitions))
	faults := slices.DeleteFunc(slices.Clone(tortureFaults), func(f tortureFault) bool { return !strings.Contains(f.name, *tortureOnly) })
	for began, round := time.Now(), 0; round == 0 || time.Since(began) < *tortureFor; round++ {
		if round%len(faults) == 0 {
			l.rng.Shuffle(len(faults), func(i, j int) { faults[i], faults[j] = faults[j], faults[i] })
		}
		l.round(round, &faults[round%len(faults)])
	}
	l.allKilled(-1)
	l.allStartedAgain(-1)
	l.load.lap()
	close(l.load.stop)
	l.load.working.Wait()
	l.storms()
	l.settled(hooks)
	l.judge(hooks)
	l.report.print(l)
}

// round causes one fault and records its effects.
func (l *lab) round(round int, f *tortureFault) {
	l.spread()
	l.ready()
	victim, suffering := f.prepare(l)
	l.load.lap()
	_, doubled := l.seen.counts()
	l.Logf("round %d: %s: %s, partitions %v", round, f.name, child.NodeName(victim), suffering)
	began := time.Now()
	over := l.load.storm(fmt.Sprint("storm", round))
	f.strike(l, victim)
	<-time.After(*tortureStrike/2 + time.Duration(l.rng.Int64N(int64(*tortureStrike))))
	f.relieve(l, victim)
	l.ready()
	ended := time.Now()
	l.load.lap()
	over()
	l.calm()
	_, now := l.seen.counts()
	longest := l.load.longest(began, ended)
	l.report.add(f, longest, suffering, now-doubled)
	l.Logf("round %d: unavailable %v, %d came twice", round, longest, now-doubled)
}

// tortureCost has the effects of one kind of fault.
type tortureCost struct {
	fault             tortureFault
	rounds, doubled   int
	suffering, others []time.Duration // longest times to accept an event, by partition and round
}

type report struct{ costs []*tortureCost }

func (r *report) add(f *tortureFault, longest []time.Duration, suffering []int, doubled int) {
	at := slices.IndexFunc(r.costs, func(c *tortureCost) bool { return c.fault.name == f.name })
	if at < 0 {
		at = len(r.costs)
		r.costs = append(r.costs, &tortureCost{fault: *f})
	}
	c := r.costs[at]
	c.rounds++
	c.doubled += doubled
	for p, wait := range longest {
		if slices.Contains(suffering, p) {
			c.suffering = append(c.suffering, wait)
		} else {
			c.others = append(c.others, wait)
		}
	}
}

// print writes the report as Markdown, and fails the test if a guarantee was broken.
func (r *report) print(l *lab) {
	arrivals, doubled := l.seen.counts()
	rounds := 0
	fmt.Printf("\n| fault | rounds | its partitions wait, p50 | p99 | the others, p50 | p99 | came twice |\n| --- | ---: | ---: | ---: | ---: | ---: | ---: |\n")
	for _, c := range r.costs {
		rounds += c.rounds
		fmt.Printf("| %s | %d | %s | %s | %s | %s | %d |\n", c.fault.name, c.rounds, wait(c.suffering, 50), wait(c.suffering, 99), wait(c.others, 50), wait(c.others, 99), c.doubled)
		if c.fault.planned && c.doubled > 0 {
			l.Errorf("%s: %d came twice", c.fault.name, c.doubled)
		}
	}
	fmt.Printf("\n%d nodes, %d rounds: %d events acknowledged, %d deliveries, %d came twice (%.3f %%); %d packets cut or lost. Seed and faults: above.\n",
		len(l.nodes), rounds, len(l.load.history), arrivals, doubled, 100*float64(doubled)/float64(max(arrivals, 1)), l.net.Lost())
	if doubled*200 > arrivals {
		l.Errorf("%d of %d deliveries came twice", doubled, arrivals)
	}
}

func wait(all []time.Duration, percent int) string {
	if len(all) == 0 {
		return "-"
	}
	slices.Sort(all)
	return fmt.Sprintf("%.2f s", all[min(len(all)*percent/100, len(all)-1)].Seconds())
}
