package servertest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// ReadFile returns a file of the repository, by its path from the root.
func ReadFile(t testing.TB, path string) string {
	t.Helper()
	root := "."
	for range 8 {
		if _, err := os.Stat(filepath.Join(root, "go.mod")); err != nil {
			root = filepath.Join(root, "..")
		}
	}
	text, err := os.ReadFile(filepath.Join(root, path))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// Guide returns the OmniSales webhooks guide.
func Guide(t testing.TB) string { return ReadFile(t, "testdata/guide.md") }

// GuideBlock returns the n-th fenced block of a language under a heading of the guide.
func GuideBlock(t testing.TB, heading, language string, n int) string {
	t.Helper()
	_, section, ok := strings.Cut(Guide(t), "\n"+heading+"\n")
	for range n + 1 {
		if ok {
			_, section, ok = strings.Cut(section, "```"+language+"\n")
		}
	}
	code, _, end := strings.Cut(section, "\n```")
	if !ok || !end {
		t.Fatalf("the guide has no %s block %d under %s", language, n, heading)
	}
	return code + "\n"
}

// Swap replaces texts in a sample, and fails the test if one is missing.
func Swap(t testing.TB, text string, pairs ...string) string {
	t.Helper()
	for i := 0; i < len(pairs); i += 2 {
		if !strings.Contains(text, pairs[i]) {
			t.Fatalf("the sample has no %q", pairs[i])
		}
		text = strings.ReplaceAll(text, pairs[i], pairs[i+1])
	}
	return text
}
