package cluster

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// flusher flushes the state of all groups together, so that their logs can be truncated. A flush covers the whole
// database, so it runs for all groups at once, after a number of bytes or an interval.
//
// The logs are truncated before the log database's memtable is full. So most entries are deleted while they are only in
// memory and in the write-ahead log, and never reach a table.
type flusher struct {
	node   *Node
	bytes  atomic.Int64  // of log since the last flush
	state  atomic.Int64  // bytes of the memtable since the last flush
	kick   chan struct{} // a flush is due
	quit   chan struct{}
	once   sync.Once
	wg     sync.WaitGroup
	rounds atomic.Int64 // flushes since the start

	mu   sync.Mutex
	next *round // has not started, so it can be joined
}

// round is one flush that several groups wait for.
type round struct {
	done chan struct{}
	err  error
}

func startFlusher(n *Node) *flusher {
	f := &flusher{node: n, kick: make(chan struct{}, 1), quit: make(chan struct{})}
	f.wg.Go(f.run)
	return f
}

func (f *flusher) stop() {
	f.once.Do(func() { close(f.quit) })
	f.wg.Wait()
}

// addBytes counts bytes written to the log.
func (f *flusher) addBytes(n int) {
	f.bytes.Add(int64(n))
	f.kickIfDue()
}

// addStateBytes counts bytes written to the memtable of the state.
func (f *flusher) addStateBytes(n int) {
	f.state.Add(int64(n))
	f.kickIfDue()
}

func (f *flusher) isDue() bool {
	return f.bytes.Load() >= f.node.opt.FlushBytes || f.state.Load() >= f.node.stateFlushBytes.Load()
}

func (f *flusher) kickIfDue() {
	if f.isDue() {
		select {
		case f.kick <- struct{}{}:
		default:
		}
	}
}

// budgetInterval is how often the filters are fitted into the cache.
const budgetInterval = 20 * time.Second

func (f *flusher) run() {
	tick := time.NewTicker(f.node.opt.FlushInterval)
	defer tick.Stop()
	budget := time.NewTicker(budgetInterval)
	defer budget.Stop()

	for {
		select {
		case <-budget.C:
			if err := f.node.budgetFilters(); err != nil {
				f.node.opt.Logger.Warn("failed to size the cache", "error", err)
			}
			continue
		case <-tick.C:
			f.node.ballast.Ensure()
			if f.bytes.Load() == 0 && !f.hasKeptEntries() {
				continue
			}
		case <-f.kick:
			if !f.isDue() {
				continue
			}
		case <-f.quit:
			return
		}
		written := f.bytes.Swap(0)
		f.state.Store(0)
		hadKeptEntries := f.hasKeptEntries()
		f.followDataDuring(f.snapshotAll)

		// Nearly all entries in the log's memtable are deleted now, so a flush writes little. After few writes no flush
		// is needed, because the memtable has room for FlushBytes more. Kept entries are in tables, which leave the
		// disk only after their deletion is flushed.
		if written >= f.node.opt.FlushBytes/8 || hadKeptEntries {
			if _, err := f.node.log.AsyncFlush(); err != nil {
				f.node.opt.Fatal(fmt.Errorf("flush log: %w", err))
			}
		}
		f.rounds.Add(1)
	}
}

func (f *flusher) groups() []*Group {
	f.node.mu.Lock()
	defer f.node.mu.Unlock()
	return slices.Clone(f.node.groups)
}

func (f *flusher) hasKeptEntries() bool {
	return slices.ContainsFunc(f.groups(), (*Group).hasKeptEntries)
}

// followInterval is how often the cache is resized during a flush.
const followInterval = 50 * time.Millisecond

// followDataDuring resizes the cache during a flush and after it. On a busy node, a flush takes seconds, and the
// memtables that are added meanwhile would leave no room for blocks.
func (f *flusher) followDataDuring(flush func()) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		flush()
	}()

	for {
		select {
		case <-time.After(followInterval):
			f.node.followData()
		case <-done:
			f.node.followData()
			return
		}
	}
}

// snapshotAll takes a snapshot of every group at the same time, so that they share a flush.
func (f *flusher) snapshotAll() {
	groups := f.groups()
	f.node.askLogEnds(groups)

	how := truncateUnneeded
	if used, limit := f.node.logSpace(); used > limit {
		how = truncateForSpace
	}

	var wg sync.WaitGroup
	for _, g := range groups {
		wg.Go(func() {
			if err := f.node.bulk.Seal(f.node.state, g.id); err != nil {
				f.node.opt.Logger.Warn("failed to measure the newest tables", "group", g.id, "error", err)
			}
			if err := g.truncate(how); err != nil {
				f.node.opt.Logger.Warn("snapshot failed", "group", g.id, "error", err)
			}
		})
	}
	wg.Wait()
}

// shareTime is how long a flush waits for other groups. A second flush would write a small table that overlaps the
// first one's, and so bring the next compaction forward.
const shareTime = 10 * time.Millisecond

// flush returns when everything that was written to the state before the call is on disk. Calls that arrive at about
// the same time share a flush.
func (f *flusher) flush() error {
	f.mu.Lock()
	if r := f.next; r != nil {
		f.mu.Unlock()
		<-r.done
		return r.err
	}
	r := &round{done: make(chan struct{})}
	defer close(r.done)
	f.next = r
	f.mu.Unlock()
	time.Sleep(shareTime)
	f.mu.Lock()
	f.next = nil
	f.mu.Unlock()
	if err := f.node.state.Flush(); err != nil {
		r.err = fmt.Errorf("flush state: %w", err)
		f.node.opt.Fatal(r.err)
	}
	return r.err
}
