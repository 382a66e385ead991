//go:build e2e && !race

package plugins

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/canonical"
)

// A guest in Go with its complete runtime has no access to anything outside: no files and no network, a clock that
// stands still, and random numbers that repeat.
// Guests in Go take a minute to build and compile, with a second standard library. So make test leaves them out.

func TestE2E_GoGuestConforms(t *testing.T) {
	t.Parallel()
	checkConforms(t, guest(t, "set_field_go"))
}

func TestE2E_GoGuestIsCalledWithoutAllocations(t *testing.T) {
	checkNoAllocations(t, "set_field_go")
}

func TestE2E_GoSDKShapesTheRequest(t *testing.T) {
	t.Parallel()
	checkShapedRequests(t, map[string][]byte{"Go": goGuest(t, "../testdata/plugins/request")})
}

// Every call starts from the same memory, so it would repeat a garbage collection that the initialization has left
// unfinished. That costs millions of instructions.
func TestE2E_GoGuestWithATableRepeatsNoCollection(t *testing.T) {
	t.Parallel()
	in := event("evt_1", "{}")
	in.Headers = [][2]string{{"Method", "PUT"}, {"Path", "/a"}, {"Type", "image/png"}}

	step := openHost(t).runModule(goGuest(t, "../testdata/plugins/request"), "", in).Steps[0]
	if step.Decision != relay.DecisionOutput || step.Fuel > 500_000 {
		t.Errorf("%s %s, with %d of fuel", step.Decision, step.Reason, step.Fuel)
	}
}

func TestE2E_GoSDKImportsOnlyWhatPluginsCall(t *testing.T) {
	t.Parallel()
	checkImports(t, "set_field_go")
}

func TestE2E_NoWorldOutside(t *testing.T) {
	t.Parallel()
	h := openHost(t)
	module := goGuest(t, "testdata/world")
	in := event("evt_1", "{}")
	in.CaptureSteps = true
	var out, again relay.ChainResult
	l := h.add("world", module, "")
	h.Run([]relay.ResolvedPlugin{l}, in, &out)
	h.Run([]relay.ResolvedPlugin{l}, in, &again)
	if out.Verdict != relay.ChainDeliver || string(out.Body) != string(again.Body) {
		t.Fatalf("%s\n%s", show(&out), show(&again))
	}
	var found struct {
		Args, Env       []string
		Stdin, Since    string
		Now, Key        string
		Started, Chance int64
		Errors          []bool
	}
	if err := json.Unmarshal(out.Body, &found); err != nil {
		t.Fatal(err)
	}
	if len(found.Args)+len(found.Env)+len(found.Stdin) > 0 || found.Since != "0s" || found.Now != relay.FormatTime(in.CreatedAt) || found.Started != initTime {
		t.Errorf("%s", out.Body)
	}
	for i, failed := range found.Errors {
		if !failed {
			t.Errorf("attempt %d to get out succeeded", i)
		}
	}
	if logs := out.Steps[0].Logs; len(logs) != 1 || logs[0] != (relay.PluginLog{Level: "info", Message: "to stdout"}) {
		t.Errorf("%v", logs)
	}
	other := event("evt_2", "{}")
	h.Run([]relay.ResolvedPlugin{l}, other, &again)
	if strings.Contains(string(again.Body), found.Key) {
		t.Error("another event has the same random numbers")
	}
}

func TestE2E_ErrorsOfGoGuestsAreReported(t *testing.T) {
	t.Parallel()
	h := openHost(t, func(o *Options) { o.Limits.Fuel = DefaultFuel / 10 })
	module := goGuest(t, "testdata/world")
	for do, want := range map[string]struct{ reason, log string }{
		"exit":  {"exited with code 5", ""},
		"panic": {"failpanic: assignment to entry in nil map", "failpanic: assignment to entry in nil map"},
		"sleep": {endsFuel, ""},
	} {
		var out relay.ChainResult
		h.Run([]relay.ResolvedPlugin{h.add("world", module, `{"do":"`+do+`"}`)}, event("evt_1", "{}"), &out)
		s := out.Steps[0]
		if !strings.HasPrefix(s.Reason, want.reason) || !s.Crashed || want.log != "" && !strings.Contains(fmt.Sprint(s.Logs), want.log) {
			t.Errorf("%s: %s %v", do, s.Reason, s.Logs)
		}
	}
}

// A guest with a recursive decoder can decode every accepted body.
func TestE2E_DeeplyNestedBodiesAreDecoded(t *testing.T) {
	t.Parallel()
	const depth = canonical.MaxDepth - 2 // for the body and its data
	h := openHost(t)
	chain := []relay.ResolvedPlugin{h.add("world", goGuest(t, "testdata/world"), `{"do":"decode"}`)}

	for _, data := range []string{
		strings.Repeat(`{"a":[`, depth/2) + "1" + strings.Repeat("]}", depth/2),
		strings.Repeat(`{"a":`, depth) + "1" + strings.Repeat("}", depth),
	} {
		var out relay.ChainResult
		h.Run(chain, event("evt_1", data), &out)
		if string(out.Body) != data {
			t.Errorf("%.200s", show(&out))
		}
	}
}

// Go's runtime reads a clock by itself.
func TestE2E_ResultOfAGoGuestIsShared(t *testing.T) {
	t.Parallel()
	out := openHost(t, withSecret("ours")).runModule(guest(t, "set_field_go"), "", event("evt_1", kilobyte))
	if out.Verdict != relay.ChainDeliver || !out.Reusable {
		t.Error(show(out))
	}
}
