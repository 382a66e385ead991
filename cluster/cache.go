package cluster

import (
	"fmt"
	"math"

	"github.com/cockroachdb/pebble/v2"
)

const (
	maxMemTable = 128 << 20
	// minBlocks is the room for blocks on a node without data.
	minBlocks = 16 << 20
	// A group's first and last table of ids also have other rows. Those are small and many, so the filter takes up to
	// a quarter of such a table. mixedFilters is the room for these filters of one group.
	mixedFilters = 2 * tableBytes / 4
	// dataPerCache is how many bytes of data add a byte to the cache. The filters of ids need up to half of that.
	dataPerCache = 16
	// A table of bodies has at least minSeal bytes, and one more for each dataPerSeal bytes of data.
	minSeal     = 1 << 20
	dataPerSeal = 256
)

// cache is the block cache of the state. After the start, only the flusher uses these fields.
//
// Pebble can't resize a cache, and never keeps a block that is larger than one of the cache's parts. A large cache has
// four parts for each core, which would be too small for a filter while there is little data. So the cache is created
// small, with four parts in all, and grows by a negative reservation.
type cache struct {
	blocks  *pebble.Cache
	limit   int64
	release func() // ends the reservation
}

func newCache(limit int64) *cache {
	return &cache{blocks: pebble.NewCache(1 << 20), limit: limit, release: func() {}}
}

// resize sets the size of the cache, up to its limit, and returns the new size.
func (c *cache) resize(size int64) int64 {
	size = min(size, c.limit)

	releaseOld := c.release
	c.release = c.blocks.Reserve(int(c.blocks.MaxSize() - size))
	releaseOld() // any earlier, this would empty the cache
	return size
}

// followData adapts the flushes and the cache to the size of the state. It returns the room for blocks in the cache.
func (n *Node) followData() (blocks int64) {
	m := n.state.Metrics()
	data := int64(m.Table.Local.LiveSize)

	// Small tables of bodies are compressed only once, but much data would need too many of them.
	n.bulk.SealBytes.Store(min(max(data/dataPerSeal, minSeal), tableBytes))

	memTable := min(memTableFor(data), n.largestMemTable())
	if memTable < n.largestMemTable() {
		// Pebble doubles its memtables up to the largest size, unless they are flushed before they are half full.
		n.stateFlushBytes.Store(memTable / 16 * 7)
	} else {
		n.stateFlushBytes.Store(math.MaxInt64)
	}

	// Pebble subtracts its memtables from the cache. There are usually two, but a burst adds more and larger ones.
	memTables := 2 * max(memTable, int64(m.MemTable.Size)/m.MemTable.Count)
	memTables = max(memTables, int64(m.MemTable.Size+m.MemTable.ZombieSize))

	n.mu.Lock()
	groups := int64(len(n.groups))
	n.mu.Unlock()

	wanted := minBlocks + min(groups*mixedFilters, data/4) + data/dataPerCache
	return n.cache.resize(memTables+wanted) - memTables
}

// memTableFor returns the size of a memtable for an amount of data. A compaction rewrites many old ids for the new ones
// of a few flushes, so much data needs large flushes. Pebble's memtables grow in powers of two.
func memTableFor(data int64) int64 {
	switch {
	case data < 128<<20:
		return maxMemTable / 4
	case data < 1<<30:
		return maxMemTable / 2
	default:
		return maxMemTable
	}
}

// largestMemTable returns the size that a memtable may reach. Two of them leave most of the cache for blocks.
func (n *Node) largestMemTable() int64 { return min(n.opt.CacheBytes/5, maxMemTable) }

// budgetFilters decides which filters fit into the cache. It looks at every table, so it doesn't run at each flush.
func (n *Node) budgetFilters() error {
	levels, err := n.state.SSTables()
	if err != nil {
		return fmt.Errorf("list tables: %w", err)
	}

	blocks := n.followData()
	n.filters.Spend(blocks/4*3, levels, n.opt.Layout.Lookups) // other blocks need room too
	return nil
}
