package clustertest

import (
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// Disk is a file system whose syncs can be made slow, or made to hang.
type Disk struct {
	vfs.FS

	mu      sync.Mutex
	stalled chan struct{} // nil while syncs work
	delay   time.Duration
	syncs   int
	usage   *vfs.DiskUsage // nil: unknown
}

// SetSpace makes the disk report a size and its free part, whatever is written.
func (d *Disk) SetSpace(free, total uint64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.usage = &vfs.DiskUsage{AvailBytes: free, TotalBytes: total, UsedBytes: total - free}
}

// GetDiskUsage implements vfs.FS.
func (d *Disk) GetDiskUsage(path string) (vfs.DiskUsage, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.usage == nil {
		return d.FS.GetDiskUsage(path)
	}
	return *d.usage, nil
}

// Slow makes every sync take a time. In virtual time, the node must write too little to start a new write-ahead log.
func (d *Disk) Slow(delay time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.delay = delay
}

// Stall makes every sync hang from now on.
func (d *Disk) Stall() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.stalled == nil {
		d.stalled = make(chan struct{})
	}
}

// Release lets all syncs continue.
func (d *Disk) Release() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.stalled != nil {
		close(d.stalled)
		d.stalled = nil
	}
}

// Syncs returns how many syncs have begun.
func (d *Disk) Syncs() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.syncs
}

func (d *Disk) wait() {
	d.mu.Lock()
	stalled := d.stalled
	delay := d.delay
	d.syncs++
	d.mu.Unlock()

	time.Sleep(delay)
	if stalled != nil {
		<-stalled
	}
}

type slowFile struct {
	vfs.File
	disk *Disk
}

func (f slowFile) Sync() error {
	f.disk.wait()
	return f.File.Sync()
}

func (f slowFile) SyncData() error {
	f.disk.wait()
	return f.File.SyncData()
}

func (f slowFile) SyncTo(n int64) (bool, error) {
	f.disk.wait()
	return f.File.SyncTo(n)
}

func (d *Disk) wrap(f vfs.File, err error) (vfs.File, error) {
	if err != nil {
		return nil, err
	}
	return slowFile{f, d}, nil
}

// Create implements vfs.FS.
func (d *Disk) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	return d.wrap(d.FS.Create(name, c))
}

// OpenDir implements vfs.FS.
func (d *Disk) OpenDir(name string) (vfs.File, error) { return d.wrap(d.FS.OpenDir(name)) }

// OpenReadWrite implements vfs.FS.
func (d *Disk) OpenReadWrite(name string, c vfs.DiskWriteCategory, opts ...vfs.OpenOption) (vfs.File, error) {
	return d.wrap(d.FS.OpenReadWrite(name, c, opts...))
}

// ReuseForWrite implements vfs.FS.
func (d *Disk) ReuseForWrite(from, to string, c vfs.DiskWriteCategory) (vfs.File, error) {
	return d.wrap(d.FS.ReuseForWrite(from, to, c))
}
