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
		{"v" + Number, commit, Number},
		{"v" + Number, nil, Number},
		{"v" + Number + "+dirty", changed, Number + "+31724da4c4dd.dirty"},
		{"(devel)", commit, Number + "+31724da4c4dd"},
		{"v0.0.0-20261221071602-31724da4c4dd", nil, Number + "+31724da4c4dd"},
		{"v0.0.0-20261221071602-31724da4c4dd+dirty", changed, Number + "+31724da4c4dd.dirty"},
		{"(devel)", nil, Number},
	} {
		info := &debug.BuildInfo{Settings: c.settings}
		info.Main.Version = c.module
		if got := versionOf(info); got != c.want {
			t.Errorf("%s %v is %q, want %q", c.module, c.settings, got, c.want)
		}
	}
}
