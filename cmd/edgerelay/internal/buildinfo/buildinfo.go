// Package buildinfo knows the version of this program.
package buildinfo

import (
	"runtime/debug"
	"strings"
)

// Version returns the version of this build: the release, or the commit and its date.
func Version() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return "unknown"
	}
	return versionOf(info)
}

// Commit returns the commit of this build and its time (RFC 3339). Both are empty if the build doesn't know them, as
// after `go install …@latest`.
func Commit() (revision, time string) {
	if info, ok := debug.ReadBuildInfo(); ok {
		settings := settingsOf(info)
		return settings["vcs.revision"], settings["vcs.time"]
	}
	return "", ""
}

func settingsOf(info *debug.BuildInfo) map[string]string {
	settings := map[string]string{}
	for _, s := range info.Settings {
		settings[s.Key] = s.Value
	}
	return settings
}

// versionOf returns the release, or the commit and its date if the commit is not a release.
func versionOf(info *debug.BuildInfo) string {
	settings := settingsOf(info)
	release, revision := info.Main.Version, settings["vcs.revision"]
	if len(revision) < 12 { // built without version control
		if release == "" || release == "(devel)" {
			return "devel"
		}
		return release
	}
	revision = revision[:12]
	if release != "" && release != "(devel)" && !strings.Contains(release, revision) {
		return release
	}
	if settings["vcs.modified"] == "true" {
		revision += "+dirty"
	}
	date, _, _ := strings.Cut(settings["vcs.time"], "T")
	return revision + " (" + date + ")"
}
