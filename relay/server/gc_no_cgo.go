//go:build !cgo

package server

// gcPercent is lower than Go's default, because without cgo the databases' caches are in the Go heap. They aren't
// garbage, but with 100 % as much garbage again would accumulate.
const gcPercent = 40

const cachesInHeap = true
