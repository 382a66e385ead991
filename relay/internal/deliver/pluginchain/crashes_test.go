package pluginchain

import (
	"strconv"
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

func callFor(event int) *Call { return &Call{Input: relay.ChainInput{EventID: strconv.Itoa(event)}} }

func TestQuarantineNeedsFiveCrashesInARow(t *testing.T) {
	step := func(name string, version int, crashed bool) relay.PluginStep {
		return relay.PluginStep{Name: name, Version: version, Crashed: crashed}
	}
	events := 0
	newEvent := func() *Call {
		events++
		return callFor(events)
	}

	var counts crashCounts
	for i := range 4 {
		if got := counts.count(newEvent(), []relay.PluginStep{step("a", 1, true), step("b", 1, true)}); got != nil {
			t.Fatalf("%+v after %d crashes", got, i+1)
		}
	}
	counts.count(newEvent(), []relay.PluginStep{step("a", 1, false)})
	if got := counts.count(newEvent(), []relay.PluginStep{step("a", 1, true)}); got != nil {
		t.Errorf("%+v, although a call succeeded in between", got)
	}
	got := counts.count(newEvent(), []relay.PluginStep{step("a", 2, true), step("b", 1, true)})
	if got == nil || *got != (Position{"b", 1, 1}) {
		t.Errorf("%+v after five crashes", got)
	}
	for range 5 {
		got = counts.count(newEvent(), []relay.PluginStep{step("c", 1, false), step("c", 1, true)})
	}
	if got == nil || *got != (Position{"c", 1, 1}) {
		t.Error("a version that crashes at only one position of the chain is not found")
	}
}

func TestCrashCountsOnceForEachNewEvent(t *testing.T) {
	crash := []relay.PluginStep{{Name: "a", Version: 1, Crashed: true}}
	var counts crashCounts
	for i := range 3 * MaxCrashes {
		retry := callFor(100 + i)
		retry.Repeated = true
		if counts.count(callFor(i%(MaxCrashes-1)), crash) != nil || counts.count(retry, crash) != nil {
			t.Fatalf("quarantine in round %d, with too few new events", i)
		}
	}

	if counts.count(callFor(MaxCrashes), crash) == nil {
		t.Error("no quarantine after the fifth new event")
	}
}
