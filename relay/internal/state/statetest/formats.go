package statetest

import (
	"bytes"
	"encoding/hex"
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cluster/testcheck"
	"github.com/omnisales/edgerelay/relay/internal/state"
)

var rewrite = flag.Bool("rewrite", false, "write testdata/formats.txt again; formats that are on disks must not change")

// CheckFormats compares every format with the bytes that earlier releases wrote.
func CheckFormats(t *testing.T, got map[string][]byte) {
	const file = "testdata/formats.txt"
	if *rewrite {
		var b bytes.Buffer
		for _, name := range slices.Sorted(maps.Keys(got)) {
			fmt.Fprintf(&b, "%s: %x\n", name, got[name])
		}
		testcheck.NoError(t, os.WriteFile(file, b.Bytes(), 0o644))
	}

	recorded := ReadFormats(t, file)
	for name, want := range recorded {
		if !bytes.Equal(got[name], want) {
			t.Errorf("%s is %x now and %x on disks", name, got[name], want)
		}
	}
	if len(recorded) != len(got) {
		t.Errorf("%d formats stand in %s, there are %d", len(recorded), file, len(got))
	}
}

// ReadFormats returns the samples in a file formats.txt by name.
func ReadFormats(t *testing.T, file string) map[string][]byte {
	text, err := os.ReadFile(file)
	testcheck.NoError(t, err)

	samples := map[string][]byte{}
	for line := range strings.Lines(string(text)) {
		name, digits, _ := strings.Cut(strings.TrimSpace(line), ": ")
		samples[name], err = hex.DecodeString(digits)
		testcheck.NoError(t, err)
	}
	return samples
}

// Checker is the function Check of a machine.
type Checker = func(command []byte, format int) ([]byte, state.Needs, error)

// CheckKinds checks that each kind of command that a machine knows has a sample, and that those after the last kind of
// format 4 are in introducedIn.
func CheckKinds(t *testing.T, check Checker, samples map[string][]byte, lastOfFormat4 byte, introducedIn map[byte]int) {
	sampled := map[byte]bool{}
	for name, command := range samples {
		if strings.HasPrefix(name, "command ") {
			sampled[command[1]] = true
		}
	}

	for kind := range byte(255) {
		_, _, err := check(state.CommandHeader(kind, 0), state.Format)
		if strings.Contains(fmt.Sprint(err), "is unknown to this program") {
			continue
		}

		if !sampled[kind] {
			t.Errorf("no sample of command kind %d in formats()", kind)
		}

		since := introducedIn[kind]
		isLater := kind > lastOfFormat4 || kind == state.KindCheckpoint
		if isLater && (since <= state.FormatDeleteReplayed || since > state.Format) {
			t.Errorf("command kind %d is in introducedIn with format %d", kind, since)
		}
	}
}
