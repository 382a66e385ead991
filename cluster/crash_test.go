package cluster

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster/longtest"
	"github.com/omnisales/edgerelay/cluster/testseed"
)

var (
	crashRounds = flag.Int("crash.rounds", 12, "power cuts per run")
)

var errLostOrDoubled = errors.New("lost or doubled")

// TestPowerCut repeatedly cuts the power under load and restarts from what the disk would hold. Every acknowledged
// entry must be there and applied once.
func TestPowerCut(t *testing.T) {
	longtest.Skip(t)
	if err := powerCuts(t, testFaults{}, *crashRounds); err != nil {
		t.Fatal(err)
	}
}

// The next two tests disable one safeguard each, and show that TestPowerCut would notice.
func TestPowerCutWithoutFlush(t *testing.T) {
	if err := powerCuts(t, testFaults{noFlush: true}, 40); !errors.Is(err, errLostOrDoubled) {
		t.Fatalf("the log was cut without a flush and nothing was noticed: %v", err)
	}
}

func TestPowerCutWithoutIndexCheck(t *testing.T) {
	if err := powerCuts(t, testFaults{noIndexCheck: true}, 40); !errors.Is(err, errLostOrDoubled) {
		t.Fatalf("entries were not checked against the applied index and nothing was noticed: %v", err)
	}
}

func powerCuts(t *testing.T, f testFaults, rounds int) error {
	seed := testseed.New(t)
	rng := rand.New(rand.NewPCG(seed, 1))
	fs := vfs.NewCrashableMem()
	acked := [2]map[uint64]bool{{}, {}}
	next := new(atomic.Uint64)
	for round := range rounds {
		node, groups, err := start(t, testOptions(t, fs), f, 2)
		if err != nil {
			return fmt.Errorf("%w: round %d does not start: %w", errLostOrDoubled, round, err)
		}
		for i, g := range groups {
			if err := check(t, g, acked[i]); err != nil {
				node.Close()
				return fmt.Errorf("round %d, group %d: %w", round, i, err)
			}
		}
		fs = cutUnderLoad(groups, fs, &acked, next, rng)
		if err := node.Close(); err != nil {
			return err
		}
	}
	t.Logf("%d acknowledged over %d power cuts", len(acked[0])+len(acked[1]), rounds)
	return nil
}

// cutUnderLoad proposes from several goroutines and returns the disk as it would be after a power cut at a random
// moment. acked then contains the numbers that were acknowledged before the cut.
func cutUnderLoad(groups []*Group, fs *vfs.MemFS, acked *[2]map[uint64]bool, next *atomic.Uint64, rng *rand.Rand) *vfs.MemFS {
	target := int64(200 + rng.IntN(1500))
	unsynced, cloneRNG := rng.IntN(101), rand.New(rand.NewPCG(rng.Uint64(), 2))
	var mu sync.Mutex
	var answered atomic.Int64
	reached := make(chan struct{})
	stop := make(chan struct{})
	var wg sync.WaitGroup
	for w := range 8 {
		wg.Go(func() {
			for {
				select {
				case <-stop:
					return
				default:
				}
				n := next.Add(1)
				if _, err := groups[w%2].Propose(number(n)).Wait(); err != nil {
					continue
				}
				mu.Lock()
				acked[w%2][n] = true
				mu.Unlock()
				if answered.Add(1) == target {
					close(reached)
				}
			}
		})
	}
	<-reached
	mu.Lock() // acknowledgements after the cut do not count
	before := [2]map[uint64]bool{maps.Clone(acked[0]), maps.Clone(acked[1])}
	clone := fs.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: unsynced, RNG: cloneRNG})
	mu.Unlock()
	close(stop)
	wg.Wait()
	*acked = before
	return clone
}

func check(t *testing.T, g *Group, acked map[uint64]bool) error {
	counts, sum := (&counterMachine{}).read(t, g.View())
	for n := range acked {
		if counts[n] == 0 {
			return fmt.Errorf("%w: %d was acknowledged and is gone (of %d)", errLostOrDoubled, n, len(acked))
		}
	}
	for n, times := range counts {
		if times != 1 {
			return fmt.Errorf("%w: %d was applied %d times", errLostOrDoubled, n, times)
		}
	}
	if sum != uint64(len(counts)) {
		return fmt.Errorf("%w: the merged sum is %d, of %d numbers", errLostOrDoubled, sum, len(counts))
	}
	return nil
}
