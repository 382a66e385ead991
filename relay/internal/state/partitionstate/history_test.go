package partitionstate

import (
	"fmt"
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/cluster/testseed"
	"github.com/omnisales/edgerelay/relay"
)

// Scans of a few rows each find the same failures as one scan of all, whatever the time at which they end.
func TestScanFailuresContinues(t *testing.T) {
	for _, seed := range testseed.Several(t, 3) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			m := newModel(t, seed)
			for range 150 {
				m.step()
			}
			found := 0
			for webhook := uint32(1); webhook <= 4; webhook++ {
				all := m.failures(webhook)
				for range 20 {
					until := m.stamp - m.rng.Int64N(150*10*60_000)
					var want, got []string
					for _, f := range all {
						if f.FailedAt <= until {
							want = append(want, f.ID)
						}
					}
					limit, rest, scans := 1+m.rng.IntN(5), uint64(0), 0
					for scans == 0 || rest != 0 {
						rows, err := 0, error(nil)
						if rest, err = ScanFailures(m.rows, []uint32{webhook}, rest, until, limit, func(f *relay.Failure) bool {
							if f.FailedAt <= until {
								got = append(got, f.ID)
							}
							rows++
							return true
						}); err != nil || rows > limit {
							t.Fatalf("%d rows, the limit is %d: %v", rows, limit, err)
						}
						if scans++; scans > len(all)+1 {
							t.Fatalf("no end after %d scans of %d failures", scans, len(all))
						}
					}
					if !slices.Equal(got, want) {
						t.Fatalf("until %d: %v, want %v", until, got, want)
					}
					found += len(got)
				}
			}
			if found == 0 {
				t.Error("the model has no failures")
			}
		})
	}
}
