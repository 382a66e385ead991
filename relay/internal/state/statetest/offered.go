package statetest

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cluster/testcheck"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

// offeredFile lists the contents of the released formats. Each line starts with a format.
const offeredFile = "testdata/offered.txt"

var addRelease = flag.Bool("add-release", false, "add the formats of this checkout to "+offeredFile)

// CheckOffered checks that no released format has gained or lost a struct, a field, a value or a kind of command.
// Nodes of a release report that they know its format, so an addition to that format would be sent to them.
func CheckOffered(t *testing.T, stored []any, introducedIn map[byte]int) {
	now := formatContents(t, stored, introducedIn)
	if *addRelease {
		lines := slices.AppendSeq(readLines(t, offeredFile), maps.Keys(now))
		slices.Sort(lines)
		testcheck.NoError(t, os.WriteFile(offeredFile, []byte(strings.Join(slices.Compact(lines), "\n")+"\n"), 0o644))
	}

	released := readLines(t, offeredFile)
	for _, line := range released {
		if !now[line] {
			t.Errorf("stored data has what this release lacks: %s", line)
		}
	}

	next := nextFormat(t)
	for _, line := range slices.Sorted(maps.Keys(now)) {
		format, what := cutFormat(t, line)
		if format < next && !slices.Contains(released, line) {
			t.Errorf("format %d was released without %s: use format %d, and raise state.Format to it", format, what, next)
		}
		if format > state.Format {
			t.Errorf("%s has format %d: raise state.Format", what, format)
		}
	}
}

// formatContents returns the lines of offeredFile for this checkout.
func formatContents(t *testing.T, stored []any, introducedIn map[byte]int) map[string]bool {
	lines := map[string]bool{}
	for format := state.FirstFormat; format <= state.Format; format++ {
		lines[fmt.Sprintf("%d format", format)] = true
	}
	for kind, format := range introducedIn {
		lines[fmt.Sprintf("%d command kind %d", format, kind)] = true
	}

	for _, line := range readLines(t, "testdata/fields.txt") {
		head, firstFields, _ := strings.Cut(line, ":")
		name, format, _ := strings.Cut(head, " ")
		lines[fmt.Sprintf("%s struct %s:%s", format, name, firstFields)] = true
	}

	fields := map[string]reflect.StructField{}
	for _, s := range stored {
		fieldsOf(reflect.TypeOf(s), fields)
	}
	for name, f := range fields {
		if format, _ := state.SinceOf(f); format > state.FirstFormat {
			lines[fmt.Sprintf("%d field %s", format, name)] = true
		}
		for entry := range strings.SplitSeq(f.Tag.Get("values"), ",") {
			value, format, dated := strings.Cut(entry, ":")
			if !dated {
				format = strconv.Itoa(state.FirstFormat)
			}
			if value != "" {
				lines[fmt.Sprintf("%s value %s=%s", format, name, value)] = true
			}
		}
	}
	return lines
}

// nextFormat returns the first format that no release has.
func nextFormat(t *testing.T) int {
	newest := 0
	for _, line := range readLines(t, offeredFile) {
		format, _ := cutFormat(t, line)
		newest = max(newest, format)
	}
	return newest + 1
}

func cutFormat(t *testing.T, line string) (format int, rest string) {
	number, rest, _ := strings.Cut(line, " ")
	format, err := strconv.Atoi(number)
	if err != nil {
		t.Fatalf("%q does not start with a format", line)
	}
	return format, rest
}

func readLines(t *testing.T, file string) []string {
	text, err := os.ReadFile(file)
	testcheck.NoError(t, err)
	return strings.Split(strings.TrimSpace(string(text)), "\n")
}
