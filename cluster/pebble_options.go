package cluster

import (
	"errors"
	"fmt"
	"runtime"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/bloom"
	"github.com/cockroachdb/pebble/v2/sstable/block"

	"github.com/omnisales/edgerelay/cluster/internal/diskfs"
	"github.com/omnisales/edgerelay/cluster/internal/tables"
)

const (
	defaultFlushBytes = 16 << 20
	// logMemTable is the size of a memtable of the log database. It holds the entries between two truncations, and has
	// room for a flush of the state that takes longer than the one before.
	logMemTable = defaultFlushBytes + 4<<20

	// blockBytes is the unit of compression, and of reading. An event compresses well only together with similar ones.
	blockBytes = 64 << 10
	// tableBytes is the size of tables on all levels. Pebble would double it from level to level, but a lookup reads a
	// table's whole filter, and erasing a row rewrites its whole table.
	tableBytes = 16 << 20
	// filterBits is the size of a filter for each key. One absent key in 200 then costs the read of a block. Pebble's
	// filters gain little from more bits.
	filterBits = 13
)

// denseCompression is zstd at its fastest level.
var denseCompression = &block.CompressionProfile{
	Name:                "ZSTD1",
	DataBlocks:          block.BalancedCompression.DataBlocks,
	ValueBlocks:         block.BalancedCompression.ValueBlocks,
	OtherBlocks:         block.BalancedCompression.OtherBlocks,
	MinReductionPercent: block.BalancedCompression.MinReductionPercent,
}

func (n *Node) logOptions() *pebble.Options {
	o := n.pebbleOptions()
	o.FS = diskfs.TimedFS{FS: o.FS, History: &n.disk.syncs}
	o.MemTableSize = logMemTable
	o.CacheSize = 1 << 20 // the log is read only at a start and for replicas that are behind
	// A range deletion only overlaps the tables with the entries that it deletes, so they are never more than two deep.
	// With a higher threshold they would never be compacted, and deleted entries would stay on disk.
	o.L0CompactionThreshold = 2
	o.L0StopWritesThreshold = 64
	return o
}

func (n *Node) stateOptions() *pebble.Options {
	o := n.pebbleOptions()
	o.DisableWAL = true
	// Installing a snapshot and removing a group must be on disk when they return. Pebble would otherwise queue them
	// behind a memtable, and only its write-ahead log would record that.
	o.Experimental.DisableIngestAsFlushable = func() bool { return true }
	o.Experimental.SpanPolicyFunc = n.secureDeleter.cuts.Limit(n.reclaimCuts.Limit(n.bulk.SpanPolicy))
	o.MemTableSize = uint64(n.largestMemTable())
	o.L0CompactionThreshold = 6 // a compaction after three flushes
	o.L0StopWritesThreshold = 48
	o.MaxManifestFileSize = 1 << 20 // until it is rewritten, it keeps the first and last keys of deleted tables
	o.Merger = tables.Merger(n.opt.Merge)
	o.CompactionConcurrencyRange = compactionsAtOnce

	for i := range o.Levels {
		o.TargetFileSizes[i] = tableBytes
		o.Levels[i].BlockSize = blockBytes
		o.Levels[i].FilterPolicy = bloom.FilterPolicy(filterBits) // most ids that are looked up do not exist
		o.Levels[i].Compression = func() *block.CompressionProfile { return denseCompression }
	}
	// Flushed tables are soon compacted.
	o.Levels[0].Compression = func() *block.CompressionProfile { return block.FastestCompression }
	return o
}

// compactionsAtOnce returns how many compactions may always run at once, and how many while they are behind.
func compactionsAtOnce() (always, behind int) {
	cores := runtime.GOMAXPROCS(0)
	return max(cores/4, 1), max(cores/2, 2)
}

func (n *Node) pebbleOptions() *pebble.Options {
	o := &pebble.Options{
		FS:                 diskfs.OptionalUsageFS{FS: n.opt.FS},
		FormatMajorVersion: formatVersion, Logger: pebbleLogger{n.opt.Logger, n.opt.Fatal},
		MemTableStopWritesThreshold: 4, MaxOpenFiles: n.opt.MaxOpenTables, Cleaner: noRecycleCleaner{},
		EventListener: &pebble.EventListener{
			BackgroundError: n.handleBackgroundError,
			DataCorruption: func(i pebble.DataCorruptionInfo) {
				n.opt.Fatal(&TableError{Name: n.tableName(i.Path), Err: i.Details})
			},
		},
	}
	o.Experimental.CompactionScheduler = newScheduler()
	return o
}

// handleBackgroundError ends the process if Pebble failed to read or write a file in the background. Pebble would retry
// that without a pause or a limit, while the node looks healthy.
func (n *Node) handleBackgroundError(err error) {
	// Installing a snapshot or removing a group cancels a flush that spans the group's keys. The memtables stay, and
	// Pebble flushes them again.
	if errors.Is(err, pebble.ErrCancelledCompaction) {
		return
	}

	if pebble.IsCorruptionError(err) {
		err = asDamage(err)
	}
	n.opt.Fatal(fmt.Errorf("write database: %w", err))
}

// scheduler starts compactions when Pebble reports that more may run. Pebble's own scheduler checks ten times per
// second, which costs CPU on an idle node.
type scheduler struct {
	*pebble.ConcurrencyLimitScheduler
	held *atomic.Bool // no compaction may start
}

// newScheduler uses the only constructor that Pebble exports, which is meant for Pebble's tests.
// TestSchedulerStartsCompactionsWithoutPolling checks the behaviour that a node relies on.
func newScheduler() scheduler {
	return scheduler{pebble.NewConcurrencyLimitSchedulerWithNoPeriodicGrantingForTest(), new(atomic.Bool)}
}

// TrySchedule reports whether a compaction may start now.
func (s scheduler) TrySchedule() (bool, pebble.CompactionGrantHandle) {
	if s.held.Load() {
		return false, nil
	}
	return s.ConcurrencyLimitScheduler.TrySchedule()
}

// UpdateGetAllowedWithoutPermission is called while Pebble holds its lock, so the work is done in a goroutine.
func (s scheduler) UpdateGetAllowedWithoutPermission() { go s.grantWaiting() }

// grantWaiting takes a grant and returns it, which gives it to the compaction that waits.
func (s scheduler) grantWaiting() {
	if ok, grant := s.TrySchedule(); ok {
		grant.Done()
	}
}
