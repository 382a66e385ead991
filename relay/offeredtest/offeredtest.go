// Package offeredtest checks that routes, flags, metrics and Go names of earlier releases still exist.
package offeredtest

import (
	"flag"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cluster/testcheck"
)

var addRelease = flag.Bool("add-release", false, "add what this checkout offers to the record of the releases")

// Record returns the lines of a file that lists what the releases have offered. With -add-release, it first adds the
// lines of now to the file. No line is ever removed.
func Record(t testing.TB, path string, now map[string]bool) []string {
	t.Helper()
	text, err := os.ReadFile(path)
	testcheck.NoError(t, err)

	lines := strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
	if !*addRelease {
		return lines
	}

	lines = slices.AppendSeq(lines, maps.Keys(now))
	slices.Sort(lines)
	lines = slices.Compact(lines)
	testcheck.NoError(t, os.WriteFile(path, []byte(strings.Join(lines, "\n")+"\n"), 0o644))
	return lines
}

// Check fails the test for each line of the Record that now lacks.
func Check(t testing.TB, path string, now map[string]bool) {
	t.Helper()
	for _, line := range Record(t, path, now) {
		if !now[line] {
			t.Errorf("no longer offered: %s", line)
		}
	}
}
