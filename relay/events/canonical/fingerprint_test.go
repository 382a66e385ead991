package canonical

import (
	"bytes"
	"encoding/hex"
	"strings"
	"testing"
)

func TestFingerprintIgnoresOnlyFormattingAndTheOrderOfKeys(t *testing.T) {
	deep := func(inner string) string {
		return strings.Repeat(`{"a":`, MaxDepth-1) + inner + strings.Repeat("}", MaxDepth-1)
	}
	// The texts of a group are the same value.
	groups := [][]string{
		{`{"a":1,"b":2}`, ` { "b" : 2.0 , "\u0061" : 1 } `},
		{`{"a":2,"b":1}`}, {`{"a":"1","b":2}`}, {`{"a":1,"b":2,"c":null}`},
		{`[1,[{"a":[1,2],"b":{"c":{},"d":[]}}]]`, `[1,[{"b":{"d":[],"c":{}},"a":[1,2]}]]`},
		{`[1,[{"a":[2,1],"b":{"c":{},"d":[]}}]]`}, {`[1,[{"a":[1,2],"b":{"c":[],"d":{}}}]]`},
		{`[{"a":1},{"b":2}]`}, {`[{"b":2},{"a":1}]`}, {`[{"a":1,"b":2}]`}, {`[{"a":1},{"b":2},{}]`},
		{`{"a":{"b":1},"c":2}`}, {`{"a":{"b":1,"c":2}}`},
		{`{"a":"x,y","}":"\\","[":"\"{"}`, `{"[":"\"{","}":"\\","a":"x,y"}`}, {`{"a":"y,x","}":"\\","[":"\"{"}`},
		{`{"a":"\ud800"}`}, {`{"a":"\ud801"}`}, {`{"n":9007199254740993}`}, {`{"n":9007199254740992}`},
		{deep(`{"x":1,"y":2}`), deep(`{"y":2,"x":1}`)}, {deep(`{"x":2,"y":1}`)},
		{`{}`}, {`[]`}, {`"{}"`}, {`1`},
	}
	seen := map[string]string{}
	for _, group := range groups {
		first := Fingerprint([]byte(group[0]))
		if other, ok := seen[string(first)]; ok || first == nil {
			t.Errorf("%s has the fingerprint %x, as %s", group[0], first, other)
		}
		seen[string(first)] = group[0]
		for _, same := range group[1:] {
			if !bytes.Equal(Fingerprint([]byte(same)), first) {
				t.Errorf("%s differs from %s", same, group[0])
			}
		}
	}
}

func TestInvalidJSONHasNoFingerprint(t *testing.T) {
	for _, text := range []string{``, `{`, `{"a":1,"a":1}`, "\x00asm"} {
		if got := Fingerprint([]byte(text)); got != nil {
			t.Errorf("%q: %x", text, got)
		}
	}
}

func TestFingerprintDoesNotChange(t *testing.T) {
	const want = "d0cc3a8e54371f3e6eaf6714cb934298843a030761cf7ecc0f979d0a782562d3"
	text := `[{"b":[1,2],"a":{"b":0,"a":"` + strings.Repeat("x", 128) + `"}}]`
	if got := hex.EncodeToString(Fingerprint([]byte(text))); got != want {
		t.Error(got)
	}
}
