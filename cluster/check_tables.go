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

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster/internal/tables"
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
	options := n.stateOptions()
	options.EnsureDefaults()
	if err := n.recheckDamagedTable(ctx, options); err != nil {
		return "", 0, err
	}

	for _, path := range slices.Backward(slices.Sorted(maps.Keys(used))) {
		name := n.opt.FS.PathBase(n.opt.FS.PathDir(path)) + "/" + n.opt.FS.PathBase(path)
		if from != "" && name > from {
			continue
		}
		if read >= limit {
			return name, read, nil
		}

		size, err := checkTable(ctx, options, path)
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

// recallDamagedTable reports the table that CheckTables has found damaged, in this run or before, if it is still in use.
func (n *Node) recallDamagedTable() error {
	name, found, err := tables.Get(n.log, tables.NodeKey('t'))
	if path := n.opt.FS.PathJoin(n.opt.Dir, string(name)); found && !n.isObsolete(path) {
		n.report(IncidentDamagedTable, n.opt.NodeID, path+" is unreadable in part")
	}
	return err
}

// recheckDamagedTable ends the report of a table that is no longer in use, or that could not be read only for a time.
func (n *Node) recheckDamagedTable(ctx context.Context, options *pebble.Options) error {
	name, found, err := tables.Get(n.log, tables.NodeKey('t'))
	if !found {
		return err
	}

	path := n.opt.FS.PathJoin(n.opt.Dir, string(name))
	if _, err := checkTable(ctx, options, path); err != nil && !n.isObsolete(path) {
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

func checkTable(ctx context.Context, options *pebble.Options, path string) (size int64, err error) {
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
