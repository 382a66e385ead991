//go:build e2e

package main

import (
	"testing"
)

// TestE2E_Hostile sends malformed requests to every route: HTTP requests with meaningless values, and bytes that aren't
// HTTP. The API description allows each response, none is a 5xx, and no goroutines are left behind.
func TestE2E_Hostile(t *testing.T) {
	t.Parallel()
	sendMalformed(t, func(added nodeUsage) bool { return added.goroutines <= 40+20*added.partitions })
}
