package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/omnisales/edgerelay/cluster/internal/tables"
)

// SecureDelete removes deleted data from this node's disk. When it returns, no file contains deleted keys of the
// ranges, or entries that were applied before the call. Without it, deleted data stays on disk until Pebble happens to
// compact it.
//
// It costs a flush, and rewrites the tables that contain the ranges. Calls that arrive during another one share the
// next run. It waits for backups and replica moves that can still read the data. After an error it can be called
// again.
func (g *Group) SecureDelete(ctx context.Context, spans []KeyRange) error {
	r, err := g.node.secureDeleter.join(g, spans)
	if err != nil {
		return err
	}
	select {
	case <-r.done:
		return r.err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Compact rewrites the tables that contain a range, so that its deleted keys are removed from disk now.
func (g *Group) Compact(ctx context.Context, s KeyRange) error {
	v := g.View()
	if err := g.node.state.Compact(ctx, v.key(nil, s.Lower), v.key(nil, s.Upper), false); err != nil {
		return fmt.Errorf("compact state of group %d: %w", g.id, err)
	}
	return nil
}

// StartFlush starts to flush the state of all groups, so that recent range deletions no longer slow down reads.
func (n *Node) StartFlush() {
	if _, err := n.state.AsyncFlush(); err != nil {
		n.opt.Fatal(fmt.Errorf("flush state: %w", err))
	}
}

// secureDeleter runs secure deletions one after the other.
type secureDeleter struct {
	node   *Node
	ctx    context.Context
	cancel context.CancelFunc
	wg     sync.WaitGroup
	cuts   tables.Cuts

	mu     sync.Mutex
	last   *secureDeletion
	next   *secureDeletion // equals last until that one has started; it can be joined
	closed bool
}

// secureDeletion is one run, which several callers may share.
type secureDeletion struct {
	spans map[*Group][]KeyRange
	done  chan struct{}
	err   error
}

var errClosing = errors.New("the node is closing")

func (p *secureDeleter) join(g *Group, spans []KeyRange) (*secureDeletion, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return nil, errClosing
	}
	r := p.next
	if r == nil {
		before := p.last
		r = &secureDeletion{spans: map[*Group][]KeyRange{}, done: make(chan struct{})}
		p.last, p.next = r, r
		p.wg.Go(func() {
			if before != nil {
				<-before.done
			}
			p.run(r)
		})
	}
	r.spans[g] = append(r.spans[g], spans...)
	return r, nil
}

func (p *secureDeleter) run(r *secureDeletion) {
	p.mu.Lock()
	p.next = nil
	p.mu.Unlock()
	r.err = p.node.secureDelete(p.ctx, r.spans)
	close(r.done)
}

func (p *secureDeleter) stop() {
	p.mu.Lock()
	p.closed = true
	p.mu.Unlock()
	p.cancel()
	p.wg.Wait()
}

// secureDelete truncates the logs up to the last applied entry and rewrites the files that still contain deleted data.
// It returns when the old files are gone.
func (n *Node) secureDelete(ctx context.Context, spans map[*Group][]KeyRange) error {
	logs, err := n.listFiles("log", ".log")
	if err != nil {
		return err
	}

	ranges := stateRanges(spans)
	levels, err := n.state.SSTables()
	if err != nil {
		return fmt.Errorf("list tables: %w", err)
	}
	cuts := &n.secureDeleter.cuts
	cuts.Set(levels, ranges)
	defer cuts.Clear()

	for g := range spans {
		if err := g.snapshot(truncateAll); err != nil { // this also flushes the state
			return fmt.Errorf("cut the log of group %d: %w", g.id, err)
		}
	}
	if err := n.log.Flush(); err != nil { // afterwards no entry is only in a write-ahead log
		return fmt.Errorf("flush log: %w", err)
	}
	for g := range spans {
		if err := n.log.Compact(ctx, tables.LogKey(g.id, 0), tables.GroupKey(g.id, 'l'+1), false); err != nil {
			return fmt.Errorf("compact log of group %d: %w", g.id, err)
		}
	}

	ranges = cuts.Merge(ranges)
	for _, r := range ranges {
		if err := n.state.Compact(ctx, r.Lower, r.Upper, false); err != nil {
			return fmt.Errorf("compact state: %w", err)
		}
	}
	if err := n.rewriteStaleTables(ctx, ranges); err != nil {
		return err
	}

	tables, err := n.tables()
	if err != nil {
		return err
	}
	return n.waitDeleted(ctx, append(logs, tables...))
}

// stateRanges returns the spans of groups as keys of the state's database.
func stateRanges(spans map[*Group][]KeyRange) (ranges []KeyRange) {
	for g, list := range spans {
		v := g.View()
		for _, s := range list {
			ranges = append(ranges, KeyRange{Lower: v.key(nil, s.Lower), Upper: v.key(nil, s.Upper)})
		}
	}
	return ranges
}

// listFiles returns the paths of a database's files with an extension.
func (n *Node) listFiles(db, ext string) (paths []string, err error) {
	dir := n.opt.FS.PathJoin(n.opt.Dir, db)
	names, err := n.opt.FS.List(dir)
	if err != nil {
		return nil, fmt.Errorf("list %s: %w", dir, err)
	}
	for _, name := range names {
		if strings.HasSuffix(name, ext) {
			paths = append(paths, n.opt.FS.PathJoin(dir, name))
		}
	}
	return paths, nil
}

func (n *Node) tables() ([]string, error) {
	log, err := n.listFiles("log", ".sst")
	if err != nil {
		return nil, err
	}
	state, err := n.listFiles("state", ".sst")
	return append(log, state...), err
}

// waitDeleted waits until each of the files is deleted or is a table in use, which then was still being written when
// the files were listed. Pebble deletes obsolete files with a delay, after their last reader has finished.
func (n *Node) waitDeleted(ctx context.Context, files []string) error {
	tick := time.NewTicker(2 * time.Millisecond)
	defer tick.Stop()
	for {
		used, err := n.tablesInUse()
		if err != nil {
			return err
		}
		files = slices.DeleteFunc(files, func(name string) bool {
			_, err := n.opt.FS.Stat(name)
			return used[name] || err != nil
		})
		if len(files) == 0 {
			return nil
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return fmt.Errorf("wait for %s to be deleted: %w", files[0], ctx.Err())
		}
	}
}

// tablesInUse returns the paths of the current tables of both databases.
func (n *Node) tablesInUse() (map[string]bool, error) {
	used := map[string]bool{}
	for dir, db := range map[string]*pebble.DB{"log": n.log, "state": n.state} {
		levels, err := db.SSTables()
		if err != nil {
			return nil, fmt.Errorf("list tables: %w", err)
		}
		for _, level := range levels {
			for _, t := range level {
				used[n.opt.FS.PathJoin(n.opt.Dir, dir, t.BackingSSTNum.String()+".sst")] = true
			}
		}
	}
	return used, nil
}

// noRecycleCleaner deletes obsolete files, including write-ahead logs. Pebble would keep those for reuse, with the
// deleted data still in them. It does not if its cleaner says that it needs the content of logs, by an unexported
// method that only ArchiveCleaner has. Embedding that type one level deeper provides this method, while all others come
// from DeleteCleaner.
type noRecycleCleaner struct {
	pebble.DeleteCleaner
	needsLogBytes
}

type needsLogBytes struct{ pebble.ArchiveCleaner }
