package cluster

import (
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
)

// failingReads returns a disk whose reads fail with EIO whenever fails says so.
func failingReads(fs FS, fails func() bool) FS {
	return errorfs.Wrap(fs, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind.ReadOrWrite() == errorfs.OpIsRead && op.Kind != errorfs.OpGetDiskUsage && fails() {
			return syscall.EIO
		}
		return nil
	}))
}

func TestOneFailedReadOfATableIsNotReported(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var failsNext atomic.Bool
		n, _ := mustStart(t, testOptions(t, failingReads(vfs.NewMem(), func() bool { return failsNext.Swap(false) })), 0)
		synctest.Wait()

		failsNext.Store(true)
		if _, err := checkAllTables(t, n); err != nil || n.DamagedTable() != nil || failsNext.Load() {
			t.Errorf("the check says %v, and the node %v", err, n.DamagedTable())
		}
	})
}

func TestFailedReadsAreDamageOnlyIfTheyLast(t *testing.T) {
	t.Parallel()
	for outage, damaged := range map[time.Duration]bool{time.Second: false, 25 * time.Second: false, time.Minute: true} {
		synctest.Test(t, func(t *testing.T) {
			var until atomic.Int64
			opt := testOptions(t, failingReads(vfs.NewMem(), func() bool { return time.Now().Unix() < until.Load() }))
			n, _ := mustStart(t, opt, 0)
			synctest.Wait()

			until.Store(time.Now().Add(outage).Unix())
			if _, err := checkAllTables(t, n); n.DamagedTable() == nil {
				t.Fatalf("nothing is reported after %v", err)
			}
			if err := n.ConfirmDamage(t.Context()); (err != nil) != damaged || (n.DamagedTable() != nil) != damaged {
				t.Errorf("an outage of %v: confirmed %v, reported %v", outage, err, n.DamagedTable())
			}

			until.Store(0)
			if err := n.Close(); err != nil {
				t.Fatal(err)
			}
			files, _ := opt.FS.List(opt.Dir + "/state")
			table := files[slices.IndexFunc(files, func(name string) bool { return strings.HasSuffix(name, ".sst") })]

			until.Store(time.Now().Add(outage).Unix())
			if IsTableDamaged(t.Context(), opt, "state/"+table) != damaged {
				t.Errorf("an outage of %v on a stopped node: want damaged to be %t", outage, damaged)
			}
		})
	}
}

func TestFailedReadThatPebbleCallsCorruptionIsNoDamage(t *testing.T) {
	if err := asDamage(errors.Join(syscall.EIO, pebble.ErrCorruption)); errors.Is(err, ErrDamaged) {
		t.Error(err)
	}
}
