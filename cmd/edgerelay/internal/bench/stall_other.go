//go:build !linux

package bench

// run finds no stalls, because it needs Linux.
func (*stallDetector) run(<-chan struct{}) {}
