package server

import (
	"log/slog"
	"math"
	"os"
	"runtime/debug"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

// memoryShares limits what a node keeps in memory for speed, in bytes. The shares depend on how much memory the process
// may use.
type memoryShares struct {
	caches   int64 // of both databases
	plugins  int64 // code, snapshots and idle instances
	streams  int   // newest messages
	ballast  int   // never touched, so it takes no memory; see Node.shareMachine
	attempts int   // a number: how many may be in flight
	heap     int64 // soft limit, above which Go collects garbage more often
}

// attemptsWithin returns how many attempts in flight a node with this many bytes can afford. A TLS request needs about
// 35 KB, and up to seven idle connections of 10 KB come with it. The margin is for large bodies and responses.
func attemptsWithin(limit uint64) int { return int(min(limit/(512<<10), math.MaxInt32)) }

func shareMemory(limit uint64) memoryShares {
	limit = min(limit, math.MaxInt64/2)
	s := memoryShares{
		caches:   int64(min(max(limit/8, 24<<20), 100<<20)),
		plugins:  int64(min(limit/8, 1<<30)),
		streams:  int(min(limit/32, 64<<20)),
		ballast:  int(min(limit/16, 32<<20)),
		attempts: attemptsWithin(limit),
	}
	// Memory outside the Go heap also holds write buffers that are being flushed, and what the system needs for files
	// and connections.
	outside := uint64(2*s.caches) + 40<<20 + limit/10
	s.heap = int64(max(limit, outside+32<<20)-outside) + int64(s.ballast)
	return s
}

// useMemory determines how much memory the container or machine has, and limits the Go heap to its share. GOMEMLIMIT
// and GOGC take precedence.
func useMemory(log *slog.Logger) memoryShares {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(gcPercent)
	}
	limit, err := memlimit.ApplyFallback(memlimit.FromCgroup, memlimit.FromSystem)()
	if err != nil {
		log.Warn("unknown memory size: caches use their full size", "error", err)
		return shareMemory(math.MaxInt64)
	}
	s := shareMemory(limit)
	if heap := debug.SetMemoryLimit(-1); heap == math.MaxInt64 {
		debug.SetMemoryLimit(s.heap)
	} else {
		s.attempts = min(s.attempts, attemptsWithin(uint64(heap)))
	}
	if limit < 512<<20 {
		log.Warn("low memory: give the node at least 512 MiB, or the kernel may kill it under load", "bytes", limit)
	}
	return s
}
