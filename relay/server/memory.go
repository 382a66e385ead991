package server

import (
	"cmp"
	"log/slog"
	"math"
	"os"
	"runtime/debug"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

// memoryShares limits what a node keeps in memory for speed, in bytes. The shares depend on how much memory the process
// may use.
type memoryShares struct {
	caches   int64 // the most that the cache of the state grows to
	plugins  int64 // code, snapshots and idle instances
	streams  int   // newest messages
	bodies   int   // of requests; see package budget
	ballast  int   // never touched, so it takes no memory; see Node.shareMachine
	attempts int   // a number: how many may be in flight
	heap     int64 // soft limit, above which Go collects garbage more often
}

// attemptsWithin returns how many attempts in flight a node with this many bytes can afford. A TLS request needs about
// 35 KB, and up to seven idle connections of 10 KB come with it. The margin is for large bodies and responses.
func attemptsWithin(limit uint64) int { return int(min(limit/(512<<10), math.MaxInt32)) }

const (
	minCache = 24 << 20
	// smallCache is about the size of the cache while a node has little data.
	smallCache = 100 << 20
)

// cacheWithin returns the limit of the cache on a node with this much memory. wanted is --cache-bytes, or 0. By
// default the cache gets an eighth of the first GiB, and a quarter of the rest.
func cacheWithin(memory, wanted int64) int64 {
	wanted = cmp.Or(wanted, memory/8+max(memory-1<<30, 0)/8)
	return max(min(wanted, memory/5*2), minCache)
}

// shareMemory divides limit bytes. wantedCache is --cache-bytes, or 0.
func shareMemory(limit uint64, wantedCache int64) memoryShares {
	limit = min(limit, math.MaxInt64/2)
	s := memoryShares{
		caches:   cacheWithin(int64(limit), wantedCache),
		plugins:  int64(min(limit/8, 1<<30)),
		streams:  int(min(limit/32, 64<<20)),
		bodies:   int(min(limit/6, 512<<20)),
		ballast:  int(min(limit/16, 32<<20)),
		attempts: attemptsWithin(limit),
	}

	// Memory outside the Go heap holds the program, and what the system needs for files and connections.
	outside := 2*min(limit/8, smallCache) + 40<<20 + limit/10
	if !cachesInHeap {
		outside += uint64(max(s.caches-smallCache, 0))
	}
	s.heap = int64(max(limit, outside+32<<20)-outside) + int64(s.ballast)
	return s
}

// memoryLimit returns how many bytes the container or machine has.
func memoryLimit() (uint64, error) {
	return memlimit.ApplyFallback(memlimit.FromCgroup, memlimit.FromSystem)()
}

// useMemory determines how much memory the container or machine has, and limits the Go heap to its share. GOMEMLIMIT
// and GOGC take precedence.
func useMemory(wantedCache int64, log *slog.Logger) memoryShares {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(gcPercent)
	}

	limit, err := memoryLimit()
	if err != nil {
		log.Warn("unknown memory size: the cache stays small unless --cache-bytes is set", "error", err)
		return shareMemory(math.MaxInt64, cmp.Or(wantedCache, smallCache))
	}
	s := shareMemory(limit, wantedCache)
	if heap := debug.SetMemoryLimit(-1); heap == math.MaxInt64 {
		debug.SetMemoryLimit(s.heap)
	} else {
		s.attempts = min(s.attempts, attemptsWithin(uint64(heap)))
		s.bodies = int(min(int64(s.bodies), heap/4))
		s.caches = min(s.caches, cacheWithin(heap, wantedCache))
	}
	if s.caches < wantedCache {
		log.Warn("--cache-bytes is more than 40% of the memory: the cache stays smaller", "cache_bytes", s.caches)
	}
	if limit < 512<<20 {
		log.Warn("low memory: give the node at least 512 MiB, or the kernel may kill it under load", "bytes", limit)
	}
	return s
}
