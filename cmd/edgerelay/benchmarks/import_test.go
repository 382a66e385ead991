package main

import (
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/bench"
)

func TestPreviousEventHasTheSameKey(t *testing.T) {
	keys := bench.KeyLayout{Batch: 7, Updates: 3}
	last := map[int]int{}
	for seq := range 100 {
		want, exists := last[keys.Key(seq)]
		if got, ok := keys.Previous(seq); ok != exists || ok && got != want {
			t.Errorf("before event %d: %d, %t; want %d, %t", seq, got, ok, want, exists)
		}
		last[keys.Key(seq)] = seq
	}
}

func TestImportFindsWrongDeliveries(t *testing.T) {
	const none = "0 lost, 0 doubled, 0 out of order, 0 malformed"
	for want, arrivals := range map[string][]int{
		none: {1, 3, 0, 2},
		"1 lost, 0 doubled, 0 out of order, 0 malformed": {0, 1, 2},
		"0 lost, 1 doubled, 0 out of order, 0 malformed": {0, 1, 2, 3, 0},
		"0 lost, 0 doubled, 1 out of order, 0 malformed": {2, 0, 1, 3},
	} {
		p := bench.PhaseState{Events: 4, Keys: bench.KeyLayout{Batch: 2, Updates: 2}, Seen: [][]uint32{{0}}}
		for _, seq := range arrivals {
			p.Count(0, string(bench.AppendRandomID(nil, seq, 1)))
		}

		result := importResult{seen: p.Result(), lost: 4 - p.Result().Received}
		if got, found := result.faults(); got != want || found != (want != none) {
			t.Errorf("%v: %s, %t; want %s", arrivals, got, found, want)
		}
	}
}
