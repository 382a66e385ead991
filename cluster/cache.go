package cluster

import (
	"fmt"
	"runtime"

	"github.com/cockroachdb/pebble/v2"
)

const (
	// blocksPerCore is the room for blocks on a node without data. Pebble divides the cache into four parts for each
	// core, and each part must hold several filters.
	blocksPerCore = 6 << 20
	// dataPerCache is how many bytes of data add a byte to the cache. The filters of ids need up to 40 % of that.
	dataPerCache = 16
)

// cache is the block cache of the state. Pebble can't resize a cache. So it has the size of its limit, and the part
// that the data doesn't need yet is reserved. After the start, only the flusher uses these fields.
type cache struct {
	blocks  *pebble.Cache
	release func() // ends the reservation
}

func newCache(limit int64) *cache {
	return &cache{blocks: pebble.NewCache(limit), release: func() {}}
}

// resize sets the size of the cache, up to its limit, and returns the new size.
func (c *cache) resize(size int64) int64 {
	limit := c.blocks.MaxSize()
	size = min(size, limit)

	c.release()
	c.release = c.blocks.Reserve(int(limit - size))
	return size
}

// followData adapts the cache and the use of filters to the size of the state.
func (n *Node) followData() error {
	levels, err := n.state.SSTables()
	if err != nil {
		return fmt.Errorf("list tables: %w", err)
	}

	data := int64(n.state.Metrics().Table.Local.LiveSize)
	memTables := 2 * n.memTableBytes() // Pebble subtracts them from the cache
	wanted := blocksPerCore*int64(runtime.GOMAXPROCS(0)) + data/dataPerCache
	blocks := n.cache.resize(memTables+wanted) - memTables

	n.filters.spend(blocks/4*3, levels, n.opt.Layout.Lookups) // other blocks need room too
	return nil
}
