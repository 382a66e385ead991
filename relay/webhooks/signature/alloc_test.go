//go:build !race

package signature

import (
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

// The race detector makes sync.Pool drop values, so this test is left out with it.
func TestSigningAllocatesNothing(t *testing.T) {
	f := mustParse(t, relay.Signature{Preset: "svix"})
	key, next, b := mustKey(t, f, secret), mustKey(t, f, newSecret), make([]byte, 0, 1024)
	if n := testing.AllocsPerRun(100, func() { b = f.AppendHeaders(b[:0], message, key, next) }); n >= 1 {
		t.Errorf("%v allocations", n)
	}
}
