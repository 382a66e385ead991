//go:build !race

package plugins

import (
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

const raced = false

// The race detector makes sync.Pool drop values, so this test is left out with it.
func TestCallsDoNotAllocate(t *testing.T) {
	checkNoAllocations(t, "set_field", "set_field_as", "echo")
}

func checkNoAllocations(t *testing.T, guests ...string) {
	h := openHost(t)
	in := event("evt_1", kilobyte)
	for _, name := range guests {
		chain := []relay.ResolvedPlugin{h.add(name, guest(t, name), `{"status":"reviewed"}`)}
		var out relay.ChainResult
		if n := testing.AllocsPerRun(100, func() { h.Run(chain, in, &out) }); n > 0 || out.Verdict != relay.ChainDeliver {
			t.Errorf("%s: %v allocations a call, %s", name, n, show(&out))
		}
	}
}
