package servertest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cluster/testcheck"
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
	testcheck.NoError(t, err)
	return string(text)
}

// CodeBlock returns the n-th fenced block of a language after a heading of a Markdown file, counting from 0.
func CodeBlock(t testing.TB, path, heading, language string, n int) string {
	t.Helper()
	_, section, ok := strings.Cut(ReadFile(t, path), "\n"+heading+"\n")
	for range n + 1 {
		if ok {
			_, section, ok = strings.Cut(section, "```"+language+"\n")
		}
	}
	code, _, end := strings.Cut(section, "\n```")
	if !ok || !end {
		t.Fatalf("%s has no %s block %d under %s", path, language, n, heading)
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
