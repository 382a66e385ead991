package schema

import (
	"encoding/json"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestPatternsMatchLikeThoseOfGo(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	join := func(parts []string) (text string) {
		for range rng.IntN(8) {
			text += parts[rng.IntN(len(parts))]
		}
		return text
	}
	parts := strings.Fields(`a b ü K . ^ $ \b \B \A \z * + ? *? {2} {1,3} | ( ) (a|b) (a*) (^a|b$) () (?i) (?m) (?s) [^a] \pL \W \n [^\s\S]`)
	for range 10_000 {
		source := join(parts)
		want, invalid := regexp.Compile(source)
		got, err := pattern(source)
		if (err == nil) != (invalid == nil) {
			t.Fatalf("%s: %v, want %v", source, err, invalid)
		}
		for i := 0; err == nil && i < 20; i++ {
			if text := join([]string{"a", "a", "b", "A", "ü", "Ü", "k", " ", "\n", "\xff"}); got.MatchString(text) != want.MatchString(text) {
				t.Fatalf("%s matches %q: %v", source, text, got.MatchString(text))
			}
		}
	}
}

// checkAll checks values, which are JSON, against a schema.
func checkAll(t *testing.T, s *Schema, name string, valid, invalid []string) {
	t.Helper()
	for _, data := range slices.Concat(valid, invalid) {
		if fault := s.Check([]byte(data)); (fault == nil) != slices.Contains(valid, data) {
			t.Errorf("%s with %s: %v", name, data, fault)
		}
	}
}

func quoted(text string) string {
	b, _ := json.Marshal(text)
	return string(b)
}

func TestPatternsOfJavaScriptAreChecked(t *testing.T) {
	for _, c := range []struct{ pattern, valid, invalid string }{
		{`^(?!\.)(?!.*\.\.)[a-z.]+$`, "a.b", "a..b"},
		{`^(?=.*\d)(?=.*\p{Lu}).{3}$`, "aÄ1", "aä1"},
		{`^(?:(?!ab).){2,3}$`, "acb", "cab"},
		{`a(?=b(?!c))`, "abcab", "abc"},
		{`a(?=\b)|b(?=^)`, "a b", "ab"},
		{`(?i)^(?!A)`, "b", "a"},
		{`^[\u0020-\u007e]+$`, "tea", "té"},
		{`^\u{1F600}\ud83d\ude00$`, "😀😀", "😀"},
		{`^\\u0041$`, `\u0041`, `\A`},
		{`^(?<$größe>a)(?<ahead>b)c$`, "abc", "ac"},
		{`^\p{Script=Greek}\P{gc=Lu}\p{Letter}$`, "αbc", "abc"},
		{`^\cJ[\b]\é\/$`, "\n\bé/", "cJbé/"},
		{`^[^]*[a]$`, "\na", "\nb"},
		{`^a[]|b`, "b", "a"},
		{`^[(?=\]]+$`, "(?=]", "P"},
		{`^\s[\s]\S[^\s]$`, "\u00a0\ufeffab", "  \u00a0b"},
		{`^[^]]+[[:digit:]]\Q(?=\E$`, "a1(?=", "]1(?="},
		{`^` + strings.Repeat("(?:a)", 200), strings.Repeat("a", 200), "a"},
	} {
		s := compile(t, `{"pattern":`+quoted(c.pattern)+`}`)
		checkAll(t, s, c.pattern, []string{quoted(c.valid)}, []string{quoted(c.invalid)})
		checkAll(t, compile(t, `{"format":"regex"}`), "regex", []string{quoted(c.pattern)}, []string{quoted("(" + c.pattern)})
	}
}

func TestPatternsThatCannotBeCheckedAreNamed(t *testing.T) {
	for text, reason := range map[string]string{
		`(?<=a)b`: "lookbehind", `(?<!a)b`: "lookbehind", `(a)\1`: "backreference", `(?<a>x)\k<a>`: `\k`,
		`^\p{Emoji}$`: `\p{Emoji}`, `[\ud800-\udbff]`: "surrogate", `a{1,5000}`: "too large",
		`(?=a{600})b{600}`: "too large", strings.Repeat("x", 2001): "longer than 2000",
	} {
		s := compile(t, `{"propertyNames":{"pattern":`+quoted(text)+`}}`)
		if len(s.Unchecked) != 1 || s.Unchecked[0].Pattern != text || !strings.Contains(s.Unchecked[0].Reason, reason) {
			t.Errorf("%.50s: %.200v", text, s.Unchecked)
		}
		checkAll(t, s, text, []string{`{"?":1}`}, nil)
		checkAll(t, compile(t, `{"format":"regex"}`), "regex", []string{quoted(text)}, nil)
	}
}

// P stands for a pattern that matches ab and is not checked. The rest of each schema still applies.
func TestUncheckedPatternRefusesNoValidData(t *testing.T) {
	for _, c := range []struct{ schema, valid, invalid string }{
		{`{"type":"string","not":{"pattern":P}}`, `"x"`, `1`},
		{`{"type":"object","not":{"$ref":"#/$defs/a"},"$defs":{"a":{"properties":{"a":{"pattern":P}}}}}`, `{"a":"x"}`, `1`},
		{`{"oneOf":[{"type":"string","pattern":P},{"const":"x"}]}`, `"x" "ab"`, `1`},
		{`{"type":"string","if":{"pattern":P},"then":{"minLength":2},"else":{"maxLength":1}}`, `"x" "ab"`, `1`},
		{`{"if":{"type":"string"},"then":{"pattern":P},"else":false}`, `"ab"`, `1`},
		{`{"contains":{"pattern":P},"maxContains":1}`, `["ab","x"]`, `[]`},
		{`{"properties":{"n":false},"patternProperties":{P:{"type":"string"}},"additionalProperties":false}`, `{"ab":""}`, `{"n":1}`},
		{`{"type":"object","patternProperties":{P:false}}`, `{"x":1}`, `1`},
		{`{"type":"object","allOf":[{"patternProperties":{P:true}}],"unevaluatedProperties":false}`, `{"ab":1}`, `1`},
		{`{"type":"object","not":{"patternProperties":{P:false}}}`, `{"ab":1}`, `1`},
		{`{"properties":{"a":{"pattern":P}},"additionalProperties":false}`, `{"a":"ab"}`, `{"b":1}`},
	} {
		s := compile(t, regexp.MustCompile(`\bP\b`).ReplaceAllString(c.schema, `"(?<=a)b"`))
		checkAll(t, s, c.schema, strings.Fields(c.valid), strings.Fields(c.invalid))
	}
}

func TestLookaheadsCountTowardsTheLimitOfCost(t *testing.T) {
	s := compile(t, `{"pattern":"(?=(?:(?=.*y).|.)*z)"}`)
	if fault := s.Check([]byte(quoted(strings.Repeat("x", 5000)))); fault == nil || !strings.Contains(fault.Reason, "too long") {
		t.Error(fault)
	}
}
