package queue

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestNumbersComeOutAsTheyWentIn(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	var q Numbers
	var want []uint64

	for range 10_000 {
		if len(want) == 0 || rng.IntN(2) == 0 {
			v := rng.Uint64() >> rng.IntN(65)
			q.Push(v)
			want = append(want, v)
		} else {
			if got := q.Pop(); got != want[0] {
				t.Fatalf("got %d, want %d", got, want[0])
			}
			want = want[1:]
		}

		if got := q.Peek(5); q.Len() != len(want) || !slices.Equal(got, want[:min(5, len(want))]) {
			t.Fatalf("%d numbers start with %v, want %v", q.Len(), got, want)
		}
	}
}
