//go:build !linux

package clustercmd

func isMountPoint(string) bool { return false }
