package servertest

import (
	"cmp"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// memoryDisk is the disk of a node. It reports plenty of free space.
type memoryDisk struct {
	*vfs.MemFS
	size *atomic.Uint64 // 0: 100 GiB
}

func (d memoryDisk) GetDiskUsage(string) (vfs.DiskUsage, error) {
	return vfs.DiskUsage{AvailBytes: 90 << 30, TotalBytes: cmp.Or(d.size.Load(), 100<<30), UsedBytes: 10 << 30}, nil
}

// ExceedSizeLimit makes the default of --retention-bytes smaller than any data, until the node restarts. The node
// notices that within a minute.
func (n *Node) ExceedSizeLimit() {
	if !n.onMembers((*Node).ExceedSizeLimit) {
		n.diskSize.Store(1000)
	}
}

func (d memoryDisk) Create(name string, c vfs.DiskWriteCategory) (vfs.File, error) {
	return withoutSyncs(d.MemFS.Create(name, c))
}

func (d memoryDisk) ReuseForWrite(from, to string, c vfs.DiskWriteCategory) (vfs.File, error) {
	return withoutSyncs(d.MemFS.ReuseForWrite(from, to, c))
}

// unsyncedFile ignores syncs, for each of which MemFS would copy the whole file. Node.Kill keeps unsynced data anyway.
// Packages cluster and replica test power cuts.
type unsyncedFile struct{ vfs.File }

func withoutSyncs(f vfs.File, err error) (vfs.File, error) {
	if err != nil {
		return nil, err
	}
	return unsyncedFile{f}, nil
}

func (unsyncedFile) Sync() error     { return nil }
func (unsyncedFile) SyncData() error { return nil }
