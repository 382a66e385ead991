package diskfs

import "github.com/cockroachdb/pebble/v2/vfs"

// OptionalUsageFS keeps Pebble from reporting a failed measurement of the free space like a failed write. Pebble needs
// the figure only to size compactions and pace deletions. It keeps the last one, and measures again after each flush.
type OptionalUsageFS struct{ vfs.FS }

// GetDiskUsage implements vfs.FS. Its only error is vfs.ErrUnsupported, which Pebble ignores.
func (fs OptionalUsageFS) GetDiskUsage(path string) (vfs.DiskUsage, error) {
	usage, err := fs.FS.GetDiskUsage(path)
	if err != nil {
		return vfs.DiskUsage{}, vfs.ErrUnsupported
	}
	return usage, nil
}
