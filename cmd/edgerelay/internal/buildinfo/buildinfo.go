// Package buildinfo knows the version of this program.
package buildinfo

import (
	"runtime/debug"
	"strings"
)

//go:generate go run ./generate ../../../..

// Number is the version of the program, the HTTP clients and the Helm chart. After a change, run make reference.
const Number = "0.7.0"

// Version returns Number. Unless the build is from the release's tag, its commit follows, as in 1.2.3+31724da4c4dd.
func Version() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return Number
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

func versionOf(info *debug.BuildInfo) string {
	if info.Main.Version == "v"+Number {
		return Number
	}

	settings := settingsOf(info)
	commit := settings["vcs.revision"]
	if commit == "" { // after go install …@main, the module's version ends with the commit
		commit = info.Main.Version[strings.LastIndexByte(info.Main.Version, '-')+1:]
	}

	const shortCommit = 12
	if len(commit) < shortCommit {
		return Number
	}

	version := Number + "+" + commit[:shortCommit]
	if settings["vcs.modified"] == "true" {
		version += ".dirty"
	}
	return version
}
