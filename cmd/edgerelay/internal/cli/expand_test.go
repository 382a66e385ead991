package cli

import (
	"strings"
	"testing"
)

func FuzzExpandPathChangesOnlyShellSyntax(f *testing.F) {
	for _, text := range []string{"/srv/my data", "a~/b", "${", "${A:-${B}}", `"`, "“a", "%", `\\host\c$\data`} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		path, err := ExpandPath(text)
		isPlain := Unquote(text) == text && !strings.ContainsAny(text, "$%") && !strings.HasPrefix(text, "~")
		if isPlain && (err != nil || path != text) {
			t.Errorf("%q is %q, %v", text, path, err)
		}
	})
}
