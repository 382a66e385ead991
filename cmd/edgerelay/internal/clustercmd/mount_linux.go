package clustercmd

import "golang.org/x/sys/unix"

// isMountPoint reports whether a file is mounted by itself, as containers allow. Linux tells since version 5.8.
func isMountPoint(path string) bool {
	var stat unix.Statx_t
	err := unix.Statx(unix.AT_FDCWD, path, 0, 0, &stat)
	return err == nil && stat.Attributes&unix.STATX_ATTR_MOUNT_ROOT != 0
}
