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
	free *atomic.Uint64 // 0: 90 GiB
}

func (d memoryDisk) GetDiskUsage(string) (vfs.DiskUsage, error) {
	free := cmp.Or(d.free.Load(), 90<<30)
	return vfs.DiskUsage{AvailBytes: free, TotalBytes: cmp.Or(d.size.Load(), 100<<30), UsedBytes: 10 << 30}, nil
}

// FillDisk makes the disk of a node look almost full, until the node restarts.
func (n *Node) FillDisk() { n.diskFree.Store(1 << 30) }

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
