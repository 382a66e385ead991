package buildinfo

import (
	"runtime/debug"
	"testing"
)

func TestVersionOfBuilds(t *testing.T) {
	commit := []debug.BuildSetting{{Key: "vcs.revision", Value: "31724da4c4dd0b5a"}, {Key: "vcs.time", Value: "2026-12-21T07:16:02Z"}}
	changed := append(commit[:2:2], debug.BuildSetting{Key: "vcs.modified", Value: "true"})
	for _, c := range []struct {
		module   string
		settings []debug.BuildSetting
		want     string
	}{
		{"v1.2.3", commit, "v1.2.3"},
		{"v1.2.3", nil, "v1.2.3"},
		{"(devel)", commit, "31724da4c4dd (2026-12-21)"},
		{"v0.0.0-20261221071602-31724da4c4dd+dirty", changed, "31724da4c4dd+dirty (2026-12-21)"},
		{"(devel)", nil, "devel"},
	} {
		info := &debug.BuildInfo{Settings: c.settings}
		info.Main.Version = c.module
		if got := versionOf(info); got != c.want {
			t.Errorf("%s %v is %q, want %q", c.module, c.settings, got, c.want)
		}
	}
}
