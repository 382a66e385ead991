//go:build unix

package clustercmd

import "syscall"

// diskSpace returns the bytes that a user can still write to the disk of a directory, and the size of that disk.
func diskSpace(dir string) (free, total uint64, err error) {
	var disk syscall.Statfs_t
	err = syscall.Statfs(dir, &disk)
	return disk.Bavail * uint64(disk.Bsize), disk.Blocks * uint64(disk.Bsize), err
}
