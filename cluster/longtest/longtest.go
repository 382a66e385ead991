// Package longtest marks the tests that take too long with the race detector for make race, which passes -short.
package longtest

import "testing"

// Skip ends the test if go test was called with -short.
func Skip(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("the test is not short")
	}
}
