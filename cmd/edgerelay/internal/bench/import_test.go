package bench

import "testing"

func TestPreviousEventHasTheSameKey(t *testing.T) {
	keys := keyLayout{Batch: 7, Updates: 3}
	last := map[int]int{}
	for seq := range 100 {
		want, exists := last[keys.key(seq)]
		if got, ok := keys.previous(seq); ok != exists || ok && got != want {
			t.Errorf("before event %d: %d, %t; want %d, %t", seq, got, ok, want, exists)
		}
		last[keys.key(seq)] = seq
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
		p := phaseState{events: 4, keys: keyLayout{Batch: 2, Updates: 2}, seen: [][]uint32{{0}}}
		for _, seq := range arrivals {
			p.count(0, string(appendRandomID(nil, seq, 1)))
		}

		result := importResult{seen: p.result(), lost: 4 - p.result().Received}
		if got, found := result.faults(); got != want || found != (want != none) {
			t.Errorf("%v: %s, %t; want %s", arrivals, got, found, want)
		}
	}
}
