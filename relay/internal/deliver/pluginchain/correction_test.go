package pluginchain

import (
	"testing"

	"github.com/omnisales/edgerelay/relay"
)

func TestCorrects(t *testing.T) {
	plugins := func(uses ...relay.ChainEntry) (chain []relay.ResolvedPlugin) {
		for _, u := range uses {
			name, version, _ := relay.SplitRef(u.Name)
			chain = append(chain, relay.ResolvedPlugin{Use: u, Plugin: &relay.Plugin{Name: name, Version: version}})
		}
		return chain
	}
	entry := func(name string) relay.ChainEntry { return relay.ChainEntry{Name: name} }
	older := plugins(entry("hide@1"), entry("enrich@1"))
	for about, c := range map[string]struct {
		current []relay.ResolvedPlugin
		want    bool
	}{
		"the same chain":             {older, false},
		"another version":            {plugins(entry("hide@1"), entry("enrich@2")), true},
		"another config":             {plugins(entry("hide@1"), relay.ChainEntry{Name: "enrich@1", Config: []byte(`{"a":1}`)}), true},
		"another version of another": {plugins(entry("hide@2"), entry("enrich@1")), false},
		"one plugin was removed":     {plugins(entry("enrich@2")), false},
		"the plugin was removed":     {plugins(entry("hide@1")), false},
		"a plugin was added":         {plugins(entry("new@1"), entry("hide@1"), entry("enrich@2")), true},
		"a version is missing":       {[]relay.ResolvedPlugin{{Use: entry("hide")}, {Use: entry("enrich")}}, false},
	} {
		if got := Corrects(c.current, older, 1); got != c.want {
			t.Errorf("%s: %t", about, got)
		}
	}
}

func TestEmptyConfigCorrectsAnUnreadableOne(t *testing.T) {
	plugin := &relay.Plugin{Name: "hide", Version: 1}
	unreadable := []relay.ResolvedPlugin{{Plugin: plugin, Use: relay.ChainEntry{SealedConfig: &relay.Sealed{}}}}

	if !Corrects([]relay.ResolvedPlugin{{Plugin: plugin}}, unreadable, 0) {
		t.Error("an empty config is not a correction")
	}
	if Corrects(unreadable, unreadable, 0) {
		t.Error("an unreadable config corrects itself")
	}
}
