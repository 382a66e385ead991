package pluginchain

import (
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

func TestQuarantineNeedsFiveCrashesInARow(t *testing.T) {
	step := func(name string, version int, crashed bool) relay.PluginStep {
		return relay.PluginStep{Name: name, Version: version, Crashed: crashed}
	}
	var counts crashCounts
	for i := range 4 {
		if got := counts.count([]relay.PluginStep{step("a", 1, true), step("b", 1, true)}); got != nil {
			t.Fatalf("%+v after %d crashes", got, i+1)
		}
	}
	counts.count([]relay.PluginStep{step("a", 1, false)})
	if got := counts.count([]relay.PluginStep{step("a", 1, true)}); got != nil {
		t.Errorf("%+v, although a call succeeded in between", got)
	}
	got := counts.count([]relay.PluginStep{step("a", 2, true), step("b", 1, true)})
	if got == nil || *got != (Position{"b", 1, 1}) {
		t.Errorf("%+v after five crashes", got)
	}
	for range 5 {
		got = counts.count([]relay.PluginStep{step("c", 1, false), step("c", 1, true)})
	}
	if got == nil || *got != (Position{"c", 1, 1}) {
		t.Error("a version that crashes at only one position of the chain is not found")
	}
}
