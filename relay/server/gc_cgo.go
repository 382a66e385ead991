//go:build cgo

package server

// gcPercent is Go's default: with cgo, the databases' caches are outside the Go heap.
const gcPercent = 100

const cachesInHeap = false
