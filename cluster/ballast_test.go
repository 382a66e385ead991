package cluster

import (
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"
)

// fullDisk is a disk without space for writes until the ballast file is deleted.
type fullDisk struct {
	*errorfs.FS
	mem  *vfs.MemFS
	full atomic.Bool
}

func newFullDisk() *fullDisk {
	d := &fullDisk{mem: vfs.NewMem()}
	d.mem.TestingSetDiskUsage(vfs.DiskUsage{AvailBytes: 1 << 40, TotalBytes: 1 << 41})
	d.FS = errorfs.Wrap(d.mem, errorfs.InjectorFunc(func(op errorfs.Op) error {
		switch {
		case op.Kind == errorfs.OpRemove && d.mem.PathBase(op.Path) == "ballast":
			d.full.Store(false)
		case d.full.Load() && (op.Kind == errorfs.OpFileWrite || op.Kind == errorfs.OpCreate):
			return syscall.ENOSPC
		}
		return nil
	}))
	return d
}

func (d *fullDisk) ballast(dir string) bool {
	_, err := d.mem.Stat(d.mem.PathJoin(dir, "ballast"))
	return err == nil
}

// If the disk is full, the node deletes the ballast and continues, both while it runs and when it starts. It creates
// the ballast again when there is space.
func TestFullDiskDeletesTheBallast(t *testing.T) {
	disk := newFullDisk()
	opt := testOptions(t, disk)
	n, g := mustStart(t, opt, 1)
	if !disk.ballast(opt.Dir) {
		t.Fatal("the ballast was not created")
	}
	disk.full.Store(true)
	propose(t, g[0], 1)
	if disk.ballast(opt.Dir) || disk.full.Load() {
		t.Error("the ballast was not deleted")
	}
	n.ballast.Ensure()
	if !disk.ballast(opt.Dir) {
		t.Error("the ballast was not created again")
	}
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	disk.full.Store(true)
	disk.mem.TestingSetDiskUsage(vfs.DiskUsage{AvailBytes: 1, TotalBytes: 1 << 41})
	if _, g = mustStart(t, opt, 1); disk.ballast(opt.Dir) {
		t.Error("the ballast exists after a start on a full disk")
	}
	propose(t, g[0], 2)
}
