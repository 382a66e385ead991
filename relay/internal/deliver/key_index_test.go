package deliver

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

func TestKeyIndexFindsTheEventsOfAKeyInARange(t *testing.T) {
	const first, span = 1 << 40, 5 << chunkBits
	rng := rand.New(rand.NewPCG(1, 2))
	drawKey := func() uint64 { return relay.OrderingGroup(fmt.Sprint(rng.IntN(300))) }

	var index keyIndex
	keyOf := map[uint64]uint64{}
	for range 20_000 {
		sequence := first + rng.Uint64N(span)
		if keyOf[sequence] == 0 {
			keyOf[sequence] = drawKey()
		}
		index.add(sequence, keyOf[sequence])
	}
	needed := func(sequence uint64) bool { return sequence%3 != 0 }
	index.sweep(needed)

	for range 200 {
		key := drawKey()
		from := first + rng.Uint64N(span)
		to := from + rng.Uint64N(span)

		var want []uint64
		for sequence, k := range keyOf {
			if k == key && from <= sequence && sequence < to && needed(sequence) {
				want = append(want, sequence)
			}
		}
		slices.Sort(want)
		slices.Reverse(want)

		if got := slices.Collect(index.between(key, from, to)); !slices.Equal(got, want) {
			t.Fatalf("from %d to %d: got %v, want %v", from, to, got, want)
		}
	}
}
