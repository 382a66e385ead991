package plugins

import (
	"testing"

	"github.com/omnisales/edgerelay/cluster/testcheck"
	"github.com/omnisales/edgerelay/relay"
)

func withSecret(secret string) func(*Options) {
	return func(o *Options) { o.Secret = func() []byte { return []byte(secret) } }
}

// lastOutput returns the body that a chain delivers for the event evt_1.
func (th *testHost) lastOutput(chain ...relay.ResolvedPlugin) string {
	th.tb.Helper()
	var out relay.ChainResult
	th.Run(chain, event("evt_1", data), &out)
	if out.Verdict != relay.ChainDeliver {
		th.tb.Fatal(out.Reason)
	}
	return string(out.Body)
}

func TestRandomValuesDependOnTheSecret(t *testing.T) {
	t.Parallel()
	node := openHost(t, withSecret("ours"))
	otherNode := openHost(t, withSecret("ours"))
	otherCluster := openHost(t, withSecret("theirs"))
	local := openHost(t)

	for name, module := range map[string][]byte{
		"randomUUID":           transform(t, `return crypto.randomUUID()`),
		"getRandomValues":      transform(t, `return crypto.getRandomValues(new Uint8Array(16)).toHex()`),
		"Math.random":          transform(t, `return Math.random()`),
		"outside the function": script(t, `const id = crypto.randomUUID(); export default () => id`),
		"random_get":           guest(t, "probe"),
	} {
		on := func(h *testHost, tenant uint32) string {
			link := h.add(name, module, `{"do":"world"}`)
			link.Plugin.Tenant = tenant
			return h.lastOutput(link)
		}

		want := on(node, 1)
		if got := on(otherNode, 1); got != want {
			t.Errorf("%s: two nodes return %s and %s", name, want, got)
		}
		if on(otherCluster, 1) == want || on(local, 1) == want || on(node, 2) == want {
			t.Errorf("%s: another cluster or tenant can compute %s", name, want)
		}
	}
}

func TestPreviewHasOtherRandomValuesThanTheDelivery(t *testing.T) {
	t.Parallel()
	h := openHost(t, withSecret("ours"))
	link := h.add("token", transform(t, `return crypto.randomUUID()`), "")

	var preview relay.ChainResult
	testcheck.NoError(t, h.DryRun(t.Context(), 1, []relay.ResolvedPlugin{link}, event("evt_1", data), &preview))
	if len(preview.Body) == 0 || string(preview.Body) == h.lastOutput(link) {
		t.Errorf("the preview shows %q", preview.Body)
	}
}

func TestEachEntryOfAChainHasItsOwnRandomValues(t *testing.T) {
	t.Parallel()
	h := openHost(t, withSecret("ours"))
	module := transform(t, `return {id: crypto.randomUUID()}`)
	token := h.add("token", module, "")
	trace := h.add("trace", module, "")

	alone := h.lastOutput(token)
	if h.lastOutput(trace) == alone || h.lastOutput(token, token) == alone {
		t.Errorf("another entry also returns %s", alone)
	}
	if got := h.lastOutput(trace, token); got != alone {
		t.Errorf("an added plugin has changed %s to %s", alone, got)
	}
}
