package plugins

import (
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

// trimStack reads a private field of wazero. This test fails if an upgrade of wazero renames or changes that field.
func TestStackIsReleasedAfterADeepCall(t *testing.T) {
	const source = `const nest = depth => depth && 1 + nest(depth - 1)
export default event => [nest(event.data)]`

	h := openHost(t, func(o *Options) { o.Limits.Instances = 1 })
	plugin := h.add("nest", script(t, source), "")

	pool := h.poolOf(plugin)
	in, err := pool.acquire(t.Context())
	must(t, err)
	pool.release(in)

	for depth, want := range map[string]bool{"1": false, "800": true} {
		before := in.transform

		var out relay.ChainResult
		h.Run([]relay.ResolvedPlugin{plugin}, event("evt_1", depth), &out)
		if out.Verdict != relay.ChainDeliver {
			t.Fatalf("depth %s: %s", depth, out.Reason)
		}

		if released := in.transform != before; released != want {
			t.Errorf("depth %s: the stack was released: %v, want %v", depth, released, want)
		}
	}
}
