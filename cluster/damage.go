package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"

	"github.com/cockroachdb/pebble/v2"

	"github.com/omnisales/edgerelay/cluster/mux"
)

// ErrDamaged is part of every error which means that the databases don't contain what was written to them.
var ErrDamaged = errors.New("the data of this node is damaged")

// TableError is an ErrDamaged that one read of a table has caused. IsTableDamaged reads the table again.
type TableError struct {
	Name string // the path within the data directory
	Err  error
}

func (e *TableError) Error() string { return fmt.Sprintf("%v: %s: %v", ErrDamaged, e.Name, e.Err) }

// Unwrap returns ErrDamaged and the error of the read.
func (e *TableError) Unwrap() []error { return []error{ErrDamaged, e.Err} }

// asDamage adds ErrDamaged to an error of Pebble, unless the cause is not in the files. Pebble doesn't mark all
// damage as corruption, for example a table that is cut or missing. And it marks a failed read as corruption if a
// compaction was merging rows.
func asDamage(err error) error {
	var errno syscall.Errno
	fromSystem := errors.As(err, &errno) && !errors.Is(errno, os.ErrNotExist)
	isLocked := strings.Contains(err.Error(), "lock held")
	isNewer := strings.Contains(err.Error(), "format major version")

	if fromSystem || !pebble.IsCorruptionError(err) && (isLocked || isNewer) {
		return err
	}
	return fmt.Errorf("%w: %w", ErrDamaged, err)
}

// CallWithoutData is Node.CallAt for a member of a cluster whose databases are not open. It sends an empty request.
func CallWithoutData(ctx context.Context, opt Options, cluster, address string, method uint8) error {
	setDefaults(&opt)
	name := cmp.Or(opt.NodeID, opt.NewID)
	self := mux.Peer{Cluster: cluster, Node: name, Server: name + "/none"}

	mesh := mux.New(mux.Options{Self: self, Dial: opt.Dial, TLS: opt.TLS, Logger: opt.Logger, Idle: opt.HeartbeatTimeout})
	defer mesh.Close()

	_, _, err := (&Node{mesh: mesh}).CallAt(ctx, address, method, nil)
	return err
}

// databaseNames are the entries of a data directory that hold its replicas.
var databaseNames = []string{"log", "state", progressName}

// MoveDatabases moves the databases of a stopped node to another directory on the same disk, so that the node starts
// as a new server. It fails if the disk has no room for a second copy. An interrupted move leaves damaged databases.
func MoveDatabases(opt Options, to string) error {
	setDefaults(&opt)
	fs := opt.FS
	n := &Node{opt: opt}

	if err := n.CheckRoomForCopy(); err != nil {
		return err
	}
	if err := fs.MkdirAll(to, 0o700); err != nil {
		return err
	}
	for _, name := range databaseNames {
		err := fs.Rename(fs.PathJoin(opt.Dir, name), fs.PathJoin(to, name))
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
	}
	return errors.Join(n.syncDir(to), n.syncDir(opt.Dir))
}

// CheckRoomForCopy returns an error if the disk has no room for a second copy of the state.
func (n *Node) CheckRoomForCopy() error {
	fs := n.opt.FS
	size := sizeOfFiles(fs, fs.PathJoin(n.opt.Dir, "state"))

	if usage, err := fs.GetDiskUsage(n.opt.Dir); err == nil && usage.AvailBytes < size {
		return fmt.Errorf("a second copy of the data needs %d MB, and %d MB are free", size/1e6, usage.AvailBytes/1e6)
	}
	return nil
}

// sizeOfFiles returns the size of the readable files in a directory.
func sizeOfFiles(fs FS, dir string) (size uint64) {
	names, _ := fs.List(dir)
	for _, name := range names {
		if info, err := fs.Stat(fs.PathJoin(dir, name)); err == nil {
			size += uint64(info.Size())
		}
	}
	return size
}
