package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster/internal/tables"
	"github.com/omnisales/edgerelay/cluster/sleep"
)

// CheckTables reads about limit bytes of the table files of both databases, and verifies the checksums of their blocks.
// It bypasses Pebble's cache, and includes blocks that no scan of rows needs, such as filters. Damage doesn't end the
// node, because the cluster may need it: see DamagedTable.
//
// The first call passes "" for from, and later ones pass the last result, until that is "". Files are read in
// descending order of their names, so new files don't prolong the check.
func (n *Node) CheckTables(ctx context.Context, from string, limit int64) (next string, read int64, err error) {
	used, err := n.tablesInUse()
	if err != nil {
		return "", 0, err
	}
	if err := n.recheckDamagedTable(ctx); err != nil {
		return "", 0, err
	}

	for _, path := range slices.Backward(slices.Sorted(maps.Keys(used))) {
		name := n.tableName(path)
		if from != "" && name > from {
			continue
		}
		if read >= limit {
			return name, read, nil
		}

		size, err := n.checkTable(ctx, path)
		if err != nil { // one failed read is not worth an alert
			size, err = n.checkTable(ctx, path)
		}
		read += size
		if err == nil || n.isObsolete(path) {
			continue
		}
		if meansDamagedTable(err) {
			err = errors.Join(err, n.log.Set(tables.NodeKey('t'), []byte(name), pebble.Sync), n.recallDamagedTable())
		}
		return "", read, fmt.Errorf("check %s: %w", path, err)
	}
	return "", read, nil
}

// tableName returns the path of a table within the data directory.
func (n *Node) tableName(path string) string {
	fs := n.opt.FS
	return fs.PathBase(fs.PathDir(path)) + "/" + fs.PathBase(path)
}

// recallDamagedTable reports the table that CheckTables has found damaged, in this run or before, if it is still in use.
func (n *Node) recallDamagedTable() error {
	name, found, err := tables.Get(n.log, tables.NodeKey('t'))
	if path := n.opt.FS.PathJoin(n.opt.Dir, string(name)); found && !n.isObsolete(path) {
		n.report(IncidentDamagedTable, n.opt.NodeID, path+" is unreadable in part")
	}
	return err
}

// recheckDamagedTable ends the report of a table that is no longer in use, or that could not be read only for a time.
func (n *Node) recheckDamagedTable(ctx context.Context) error {
	n.recheckingTable.Lock()
	defer n.recheckingTable.Unlock()

	name, found, err := tables.Get(n.log, tables.NodeKey('t'))
	if !found {
		return err
	}

	path := n.opt.FS.PathJoin(n.opt.Dir, string(name))
	if _, err := n.checkTable(ctx, path); err != nil && !n.isObsolete(path) {
		return fmt.Errorf("check %s: %w", path, err)
	}

	n.endIncident(IncidentDamagedTable, n.opt.NodeID)
	return n.log.Delete(tables.NodeKey('t'), pebble.Sync)
}

// DamagedTable returns an error with ErrDamaged if CheckTables has found damage.
func (n *Node) DamagedTable() error {
	for _, incident := range n.Incidents() {
		if incident.Kind == IncidentDamagedTable {
			return fmt.Errorf("%w: %s", ErrDamaged, incident.Message)
		}
	}
	return nil
}

// ConfirmDamage returns the error of DamagedTable if further reads of the table fail too. That takes up to 30 s. If a
// read succeeds, the report ends.
func (n *Node) ConfirmDamage(ctx context.Context) error {
	if n.DamagedTable() == nil || !keepsFailing(ctx, func() error { return n.recheckDamagedTable(ctx) }) {
		return nil
	}
	return n.DamagedTable()
}

// IsTableDamaged reports whether several reads of a stopped node's table fail. That takes up to 30 s, and the result is
// false if ctx ends first. The name is that of a TableError.
func IsTableDamaged(ctx context.Context, opt Options, name string) bool {
	setDefaults(&opt)
	n := &Node{opt: opt}

	return keepsFailing(ctx, func() error {
		_, err := n.checkTable(ctx, opt.FS.PathJoin(opt.Dir, name))
		return err
	})
}

// keepsFailing reads a table with growing pauses, and reports whether every read shows damage.
func keepsFailing(ctx context.Context, read func() error) bool {
	began := time.Now()
	for pause := 2 * time.Second; ; pause *= 2 {
		if !sleep.For(ctx, pause) {
			return false
		}

		err := read()
		if !meansDamagedTable(err) {
			return false
		}

		// Wrong content rarely becomes right again, but a network disk fails all reads while it reconnects.
		patience := 5 * time.Second
		if errors.Is(err, syscall.EIO) {
			patience = 30 * time.Second
		}
		if time.Since(began) >= patience {
			return true
		}
	}
}

// isObsolete reports whether a compaction has replaced a table. Its file may be truncated or deleted at any time.
func (n *Node) isObsolete(path string) bool {
	used, err := n.tablesInUse()
	return err == nil && !used[path]
}

// meansDamagedTable reports whether an error is about the file, and not about the process, such as its limit of open
// files.
func meansDamagedTable(err error) bool {
	return pebble.IsCorruptionError(err) || errors.Is(err, os.ErrNotExist) || errors.Is(err, syscall.EIO) ||
		errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
}

func (n *Node) checkTable(ctx context.Context, path string) (size int64, err error) {
	options := n.stateOptions()
	options.EnsureDefaults()

	file, err := options.FS.Open(path, vfs.SequentialReadsOption)
	if err != nil {
		return 0, err
	}
	readable, err := sstable.NewSimpleReadable(file)
	if err != nil {
		return 0, errors.Join(err, file.Close())
	}

	readerOptions := options.MakeReaderOptions()
	readerOptions.Mergers = sstable.Mergers{pebble.DefaultMerger.Name: pebble.DefaultMerger} // of the log database
	table, err := sstable.NewReader(ctx, readable, readerOptions)
	if err != nil {
		_ = readable.Close() // it was only read
		return 0, err
	}
	defer table.Close()
	return readable.Size(), table.ValidateBlockChecksums()
}
