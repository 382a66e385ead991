package cluster

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/omnisales/edgerelay/cluster/internal/tables"
	"github.com/omnisales/edgerelay/cluster/longtest"
)

func layoutOptions(t *testing.T, fs vfs.FS) Options {
	opt := testOptions(t, fs)
	opt.Format = 2
	opt.Layout = Layout{Bulk: 'b', Lookups: 'i'}
	return opt
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func idKey(n int) []byte { return binary.BigEndian.AppendUint64([]byte{'i'}, uint64(n)) }

// A node has the even ids on a disk that takes 1 ms for a read. A thousand ids are looked up, of which two exist.
func TestIDsAreLookedUpWithFiltersAndInParallel(t *testing.T) {
	type reader interface {
		Get(key []byte) ([]byte, bool, error)
	}
	inBatch := func(g *Group, keys [][]byte) (reader, error) {
		b := newBatch(g.node, g.id)
		return b, b.Prefetch(keys)
	}
	inView := func(g *Group, keys [][]byte) (reader, error) { return g.Prefetch(keys) }

	for name, c := range map[string]struct {
		prefetch                     func(*Group, [][]byte) (reader, error)
		room, fewestReads, mostReads int64
	}{
		"the filters fit":       {prefetch: inBatch, room: 1 << 20, fewestReads: 2, mostReads: 30},
		"the filters don't fit": {prefetch: inBatch, room: 0, fewestReads: 100, mostReads: 150},
		"without a log entry":   {prefetch: inView, room: 1 << 20, fewestReads: 2, mostReads: 30},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var slow atomic.Bool
				var reads atomic.Int64
				fs := errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
					if slow.Load() && op.Kind == errorfs.OpFileReadAt {
						reads.Add(1)
						time.Sleep(time.Millisecond)
					}
					return nil
				}))
				node, _ := mustStart(t, layoutOptions(t, fs), 0)

				value := bytes.Repeat([]byte{1}, 2000)
				for n := 0; n < 8000; n += 2 {
					noError(t, node.state.Set(View{group: 1}.key(nil, idKey(n)), value, pebble.NoSync))
				}
				noError(t, node.state.Compact(t.Context(), tables.GroupKey(1, 'i'), tables.GroupKey(1, 'j'), false))
				levels, err := node.state.SSTables()
				noError(t, err)
				node.filters.Spend(c.room, levels, 'i')
				synctest.Wait()

				keys := [][]byte{idKey(7998), idKey(0)}
				for n := 1; n < 8000; n += 8 {
					keys = append(keys, idKey(n))
				}

				slow.Store(true)
				start := time.Now()
				r, err := c.prefetch(&Group{node: node, id: 1}, keys)
				noError(t, err)
				for i, key := range keys {
					got, ok, err := r.Get(key)
					if err != nil || ok != (i < 2) || ok && !bytes.Equal(got, value) {
						t.Fatalf("key %x: found %t, %v", key, ok, err)
					}
				}
				slow.Store(false)

				if n := reads.Load(); n < c.fewestReads || n > c.mostReads {
					t.Errorf("%d reads, want %d to %d", n, c.fewestReads, c.mostReads)
				}
				if waited := time.Since(start); waited > 20*time.Millisecond {
					t.Errorf("waited for %d reads in a row", waited.Milliseconds())
				}
			})
		})
	}
}

// writeBodies makes flushes of random bodies and the rows around them. It returns the tables of all bodies.
func writeBodies(t *testing.T, node *Node, from, to, perFlush int) (tables []pebble.SSTableInfo) {
	noise := rand.NewChaCha8([32]byte{})
	body := make([]byte, 16<<10)
	for flush := from; flush < to; flush++ {
		b := newBatch(node, 1)
		for i := range perFlush {
			_, _ = noise.Read(body)
			noError(t, b.Set(fmt.Appendf(nil, "b%04d%04d", flush, i), body))
		}
		for _, key := range []string{"\x00", "c", "y"} {
			noError(t, b.Set([]byte(key), nil))
		}
		noError(t, b.commit())
		b.close()

		noError(t, node.bulk.Seal(node.state, 1))
		noError(t, node.state.Flush())
		synctest.Wait()
	}

	levels, err := node.state.SSTables(pebble.WithProperties())
	noError(t, err)
	for _, level := range levels[1:] {
		for _, table := range level {
			if table.Smallest.UserKey[4] == 'b' {
				tables = append(tables, table)
			}
		}
	}
	return tables
}

func TestBodiesThatComeOneByOneShareATable(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		node, _ := mustStart(t, layoutOptions(t, vfs.NewMem()), 0)

		tables := writeBodies(t, node, 0, 30, 1)

		if len(tables) != 1 {
			t.Fatalf("the bodies have %d tables", len(tables))
		}
		if p := tables[0].Properties; p.NumEntries < 28 || !strings.HasPrefix(p.CompressionName, "ZSTD") {
			t.Errorf("the table has %d rows, compressed with %s", p.NumEntries, p.CompressionName)
		}
	})
}

func TestOldBodiesAreNotRewritten(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	synctest.Test(t, func(t *testing.T) {
		node, _ := mustStart(t, layoutOptions(t, vfs.NewMem()), 0)

		old := writeBodies(t, node, 0, 30, 256)
		now := writeBodies(t, node, 30, 48, 256)

		for _, table := range old {
			sealed := string(table.Largest.UserKey[4:]) < "b0024"
			kept := slices.ContainsFunc(now, func(n pebble.SSTableInfo) bool { return n.FileNum == table.FileNum })
			if sealed && !kept {
				t.Errorf("the table from %q to %q was rewritten", table.Smallest.UserKey, table.Largest.UserKey)
			}
		}
		if node.state.Metrics().Levels[6].TableBytesMoved < 32<<20 {
			t.Errorf("the tables were not moved to the last level:\n%s", node.state.Metrics())
		}
	})
}

func TestCacheGrowsWithTheDataUpToItsLimit(t *testing.T) {
	opt := layoutOptions(t, vfs.NewMem())
	opt.CacheBytes = 64 << 20
	node, _ := mustStart(t, opt, 0)
	for n := range 500 {
		noError(t, node.state.Set(View{group: 1}.key(nil, idKey(n)), make([]byte, 16<<10), pebble.NoSync))
	}
	noError(t, node.state.Flush())

	cachedAt := func(size int64) int64 {
		node.cache.resize(size)
		noError(t, View{1, node.state}.Scan(nil, nil, false, func(_, _ []byte) bool { return true }))
		return node.cache.blocks.Size()
	}
	if cached := cachedAt(2 << 20); cached > 3<<20 {
		t.Errorf("a cache of 2 MiB holds %d bytes", cached)
	}
	if cached := cachedAt(1 << 30); cached < 7<<20 {
		t.Errorf("a grown cache holds %d bytes of 8 MB", cached)
	}
	if size := node.cache.resize(1 << 30); size != opt.CacheBytes {
		t.Errorf("the cache has grown to %d bytes", size)
	}
}

func TestCompressedLogIsReadAfterAPowerCut(t *testing.T) {
	fs := vfs.NewCrashableMem()
	opt := layoutOptions(t, fs)
	opt.FlushBytes = 1 << 30
	node, groups := mustStart(t, opt, 1)

	storedSize := func(n uint64) int {
		_, err := groups[0].Propose(append(number(n), make([]byte, 8000)...)).Wait()
		noError(t, err)
		_, last := groups[0].logs.bounds()
		entry, _, err := tables.Get(node.log, tables.LogKey(0, last))
		noError(t, err)
		return len(entry)
	}

	if size := storedSize(2); size > 1000 {
		t.Errorf("an entry takes %d bytes", size)
	}

	opt.FS = fs.CrashClone(vfs.CrashCloneCfg{})
	node, groups = mustStart(t, opt, 1)
	if counts, _ := new(counterMachine).read(t, groups[0].View()); counts[2] != 1 {
		t.Errorf("applied after a power cut: %v", counts)
	}
	if size := storedSize(3); size > 1000 {
		t.Errorf("an entry takes %d bytes after a restart", size)
	}
}

func TestMemTablesGrowOnlyWithTheData(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	synctest.Test(t, func(t *testing.T) {
		opt := layoutOptions(t, vfs.NewMem())
		opt.CacheBytes = 1 << 30
		node, groups := mustStart(t, opt, 1)

		n := 0
		memTableAfter := func(mib int, value []byte) uint64 {
			for range mib << 20 / len(value) {
				n++
				propose(t, groups[0], uint64(n))
				b := newBatch(node, 1)
				noError(t, b.Set(fmt.Appendf(nil, "b%08d", n), value))
				noError(t, b.commit())
				b.close()
				time.Sleep(2 * shareTime)
			}
			return node.state.Metrics().MemTable.Size >> 20
		}

		value := make([]byte, 1<<20)
		if size := memTableAfter(100, value); size > 32 {
			t.Errorf("a memtable has %d MiB, with data that compresses to nothing", size)
		}
		_, _ = rand.NewChaCha8([32]byte{}).Read(value)
		if size := memTableAfter(190, value); size != 64 {
			t.Errorf("a memtable has %d MiB, with 190 MiB of data", size)
		}
	})
}

func TestCacheKeepsBlocksDuringASlowFlush(t *testing.T) {
	t.Parallel()
	longtest.Skip(t)
	synctest.Test(t, func(t *testing.T) {
		var slow atomic.Bool
		resume := make(chan struct{})
		defer close(resume)
		opt := layoutOptions(t, errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
			if slow.Load() && op.Kind == errorfs.OpCreate && strings.HasSuffix(op.Path, ".sst") {
				<-resume
			}
			return nil
		})))
		opt.CacheBytes = 1 << 30
		node, groups := mustStart(t, opt, 1)

		write := func(key, value []byte) {
			b := newBatch(node, 1)
			defer b.close()
			noError(t, b.Set(key, value))
			noError(t, b.commit())
		}
		write(idKey(0), make([]byte, 1000))
		noError(t, node.state.Flush())

		slow.Store(true)
		propose(t, groups[0], 1)
		for n := range 100 {
			write(fmt.Appendf(nil, "b%08d", n), make([]byte, 1<<20))
		}
		time.Sleep(2 * followInterval)

		view := View{group: 1, r: node.state}
		var misses [2]int64
		for i := range misses {
			_, _, err := view.Get(idKey(0))
			noError(t, err)
			misses[i] = node.state.Metrics().BlockCache.Misses
		}
		if misses[1] > misses[0] {
			t.Errorf("the second read has missed the cache %d times", misses[1]-misses[0])
		}
	})
}

func TestCacheKeepsALargeFilterOnManyCores(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(64))
	opt := layoutOptions(t, vfs.NewMem())
	opt.CacheBytes = 4 << 30
	node, _ := mustStart(t, opt, 0)

	for n := range 200_000 {
		noError(t, node.state.Set(View{group: 1}.key(nil, idKey(2*n)), nil, pebble.NoSync))
	}
	noError(t, node.state.Compact(t.Context(), tables.GroupKey(1, 'i'), tables.GroupKey(1, 'j'), false))

	const lookups = 100
	before := node.state.Metrics().BlockCache.Misses
	for range lookups {
		noError(t, node.prefetch(1, [][]byte{idKey(1001)}, map[string][]byte{}))
	}
	if misses := node.state.Metrics().BlockCache.Misses - before; misses >= lookups {
		t.Errorf("%d lookups of one id have missed the cache %d times", lookups, misses)
	}
}
