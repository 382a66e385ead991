package server

import (
	"math"
	"testing"
)

func TestMemoryIsSharedWithinTheLimit(t *testing.T) {
	for limit := uint64(256 << 20); limit < 1<<50; limit += limit / 7 {
		s := shareMemory(limit, 0)
		used := uint64(s.heap) - uint64(s.ballast)
		if !cachesInHeap {
			used += uint64(s.caches)
		}
		if used > limit {
			t.Errorf("%d MiB are used of %d: %+v", used>>20, limit>>20, s)
		}
		if min(s.heap, s.caches, s.plugins, int64(s.streams), int64(s.ballast)) <= 0 {
			t.Errorf("of %d MiB somebody gets none: %+v", limit>>20, s)
		}
	}
	full := memoryShares{caches: 100 << 20, plugins: 1 << 30, streams: 64 << 20, bodies: 512 << 20, ballast: 32 << 20}
	for _, limit := range []uint64{8 << 30, math.MaxUint64} {
		s := shareMemory(limit, 100<<20)
		s.heap, s.attempts = 0, 0
		if s != full {
			t.Errorf("%d MiB are not enough for %+v: %+v", limit>>20, full, s)
		}
	}
}

func TestCacheFollowsMemoryAndFlag(t *testing.T) {
	for _, c := range []struct{ memory, flag, want int64 }{ // in MiB
		{128, 0, 24},
		{512, 0, 64},
		{2048, 0, 384},
		{65536, 0, 16256},
		{65536, 100, 100},
		{2048, 800, 800},
		{2048, 4096, 819},
	} {
		if got := shareMemory(uint64(c.memory<<20), c.flag<<20).caches >> 20; got != c.want {
			t.Errorf("%+v: the cache has %d MiB", c, got)
		}
	}
}
