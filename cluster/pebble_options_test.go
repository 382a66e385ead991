package cluster

import (
	"errors"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/omnisales/edgerelay/cluster/internal/tables"
)

func TestRemovingAGroupDuringAFlushIsNotFatal(t *testing.T) {
	var hold atomic.Bool
	held := make(chan struct{})
	resume := make(chan struct{})
	opt := testOptions(t, errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind == errorfs.OpCreate && isStateTable(op.Path) && hold.Swap(false) {
			close(held)
			<-resume
		}
		return nil
	})))
	opt.Layout.Bulk = 'b'
	opt.Fatal = func(err error) { t.Errorf("fatal: %v", err) }
	node, err := Open(opt)
	noError(t, err)
	defer node.Close()

	// The flush spans group 2. It writes several tables, because Pebble notices a cancellation only between two.
	keys := [][]byte{tables.GroupKey(1, 'a'), tables.GroupKey(1, 'b'), tables.GroupKey(3, 'a'), tables.GroupKey(3, 'b')}
	for _, key := range keys {
		noError(t, node.state.Set(key, []byte("value"), pebble.NoSync))
	}
	before := node.state.Metrics().Flush.Count
	hold.Store(true)
	flushed, err := node.state.AsyncFlush()
	noError(t, err)

	<-held
	err = node.RemoveGroup(2)
	close(resume)
	noError(t, err)
	<-flushed

	if flushes := node.state.Metrics().Flush.Count - before; flushes < 2 {
		t.Error("the flush was not cancelled and repeated")
	}

	onDisk, err := node.state.NewIter(&pebble.IterOptions{OnlyReadGuaranteedDurable: true})
	noError(t, err)
	defer onDisk.Close()
	for _, key := range keys {
		if !onDisk.SeekGE(key) || string(onDisk.Key()) != string(key) {
			t.Errorf("key %q is not on disk", key)
		}
	}
}

func TestFailedMeasurementOfFreeSpaceIsNotFatal(t *testing.T) {
	err := flushWithFault(t, func(op errorfs.Op) bool {
		return op.Kind == errorfs.OpGetDiskUsage && strings.HasSuffix(op.Path, "state")
	})
	if err != nil {
		t.Errorf("fatal: %v", err)
	}
}

func TestFailedFlushIsFatal(t *testing.T) {
	for _, kind := range []errorfs.OpKind{errorfs.OpCreate, errorfs.OpFileWrite, errorfs.OpFileSyncData} {
		err := flushWithFault(t, func(op errorfs.Op) bool { return op.Kind == kind && isStateTable(op.Path) })
		if !errors.Is(err, syscall.EIO) {
			t.Errorf("operation %v failed, and the fatal error is %v", kind, err)
		}
	}
}

// flushWithFault flushes the state on a disk where the first matching operation fails. It returns the fatal error, or
// nil if there was none.
func flushWithFault(t *testing.T, matches func(errorfs.Op) bool) error {
	var armed atomic.Bool
	opt := testOptions(t, errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
		if matches(op) && armed.Swap(false) {
			return syscall.EIO
		}
		return nil
	})))
	fatal := make(chan error, 10)
	opt.Fatal = func(err error) { fatal <- err }
	node, err := Open(opt)
	noError(t, err)

	armed.Store(true)
	noError(t, node.state.Set(tables.GroupKey(1, 'a'), []byte("value"), pebble.NoSync))
	noError(t, node.state.Flush())
	noError(t, node.Close())
	if armed.Load() {
		t.Fatal("no operation failed")
	}

	close(fatal)
	return <-fatal
}

func isStateTable(path string) bool {
	return strings.Contains(path, "/state/") && strings.HasSuffix(path, ".sst")
}
