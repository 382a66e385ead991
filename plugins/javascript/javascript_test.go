package javascript

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"os"
	"strings"
	"testing"
)

func TestUnpackReturnsWhatWasPacked(t *testing.T) {
	for _, script := range []string{"export default e => e", strings.Repeat("x", 3<<20)} {
		module, err := Pack([]byte(script))
		if err != nil {
			t.Fatal(err)
		}
		got, engine, ok := Unpack(module)
		if !ok || string(got) != script || engine != sha256.Sum256(Engine()) {
			t.Errorf("a script of %d bytes became one of %d, engine %x, %v", len(script), len(got), engine, ok)
		}
		for _, changed := range [][]byte{module[:len(module)-1], append(bytes.Clone(module), 0), module[1:], nil, Engine()} {
			if _, _, ok := Unpack(changed); ok {
				t.Errorf("%d bytes passed for a script module of %d", len(changed), len(module))
			}
		}
	}
}

func TestPackRefusesWhatIsNotAScript(t *testing.T) {
	for script, want := range map[string]string{
		" \n":                     "empty",
		"caf\xe9":                 "UTF-8",
		"\x00asm\x01\x00\x00\x00": "NUL",
	} {
		if _, err := Pack([]byte(script)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.10q: got %v, want %q", script, err, want)
		}
	}
}

// TestEngineFitsItsSources fails if someone changes the engine's sources without building it: run engine/build.
func TestEngineFitsItsSources(t *testing.T) {
	sums, err := os.ReadFile("engine/SHA256SUMS")
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(strings.TrimSpace(string(sums)), "\n")
	if len(lines) < 8 {
		t.Fatalf("engine/SHA256SUMS lists only %d files", len(lines))
	}
	for _, line := range lines {
		want, file, _ := strings.Cut(line, "  ")
		content, err := os.ReadFile(file)
		if err != nil {
			t.Error(err)
		}
		if sum := sha256.Sum256(content); hex.EncodeToString(sum[:]) != want {
			t.Errorf("%s was changed after engine.wasm was built; run plugins/javascript/engine/build", file)
		}
	}
}
