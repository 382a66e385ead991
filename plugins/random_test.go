package plugins

import (
	"strings"
	"testing"
	"time"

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

// attemptAfter returns the input of an attempt that starts some time after the event evt_1.
func attemptAfter(d time.Duration) *relay.ChainInput {
	in := event("evt_1", data)
	in.AttemptAt = in.CreatedAt*1000 + d.Milliseconds()
	return in
}

func TestClockAndRandomValuesAreThoseOfTheAttempt(t *testing.T) {
	t.Parallel()
	h := openHost(t, withSecret("ours"))
	for name, module := range map[string][]byte{
		"Date.now":    transform(t, `return Date.now()`),
		"new Date":    transform(t, `return new Date()`),
		"randomUUID":  transform(t, `return crypto.randomUUID()`),
		"Math.random": transform(t, `return Math.random()`),
		"WASI":        guest(t, "probe"),
	} {
		run := func(d time.Duration) *relay.ChainResult {
			return h.runModule(module, `{"do":"world"}`, attemptAfter(d))
		}
		first, repeated, retry := run(0), run(0), run(time.Millisecond)
		if string(repeated.Body) != string(first.Body) || string(retry.Body) == string(first.Body) {
			t.Errorf("%s: %s, for the log %s, and in a retry %s", name, first.Body, repeated.Body, retry.Body)
		}
		if !first.UsesAttemptAt || first.Reusable {
			t.Errorf("%s: the result doesn't say that it depends on the attempt", name)
		}
	}
}

func TestOnlyTheWallClockShowsTheAttemptsTime(t *testing.T) {
	t.Parallel()
	out := openHost(t).runModule(guest(t, "probe"), `{"do":"world"}`, attemptAfter(time.Hour+time.Millisecond))
	const want = `{"clock":[1763983800001000000,1763980200000000000,1763983800001000000],`
	if !strings.HasPrefix(string(out.Body), want) {
		t.Errorf("got %s", out.Body)
	}
}

func TestResultIsSharedUnlessAScriptAsksForTheTime(t *testing.T) {
	t.Parallel()
	module := transform(t, `const at = new Date(ctx.createdAt)
return [at, at.toLocaleString('de-DE'), Date.parse(event.created_at), new URL('https://bücher.example').href]`)
	out := openHost(t, withSecret("ours")).runModule(module, "", attemptAfter(time.Hour))
	if !out.Reusable || !strings.HasPrefix(string(out.Body), `["2025-11-24T10:30:00.000Z"`) {
		t.Errorf("got %s %s, shared: %v", out.Body, out.Reason, out.Reusable)
	}
}

func TestVersionsOfEarlierReleasesKeepTheirValuesInARetry(t *testing.T) {
	t.Parallel()
	h := openHost(t, withSecret("ours"))
	link := h.add("probe", guest(t, "probe"), `{"do":"world"}`)
	link.Plugin.AttemptClock = false

	var first, retry relay.ChainResult
	h.Run([]relay.ResolvedPlugin{link}, attemptAfter(0), &first)
	h.Run([]relay.ResolvedPlugin{link}, attemptAfter(time.Hour), &retry)
	if len(first.Body) == 0 || string(retry.Body) != string(first.Body) {
		t.Errorf("got %s, then %s", first.Body, retry.Body)
	}
}

func TestRepeatedInboundRequestGetsTheSameRandomValues(t *testing.T) {
	t.Parallel()
	h := openHost(t, withSecret("ours"))
	module := transform(t, `return {events: [{id: crypto.randomUUID(), data: {}}]}`)
	after := func(d time.Duration) string {
		in := attemptAfter(d)
		in.Inbound = true
		return string(h.runModule(module, "", in).Body)
	}
	if first, again := after(0), after(time.Hour); first == "" || again != first {
		t.Errorf("got %s, then %s", first, again)
	}
}
