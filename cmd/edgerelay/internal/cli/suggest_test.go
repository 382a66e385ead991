package cli

import (
	"os/exec"
	"strings"
	"testing"
)

func TestShellReadsJoinedWordsUnchanged(t *testing.T) {
	words := []string{"plain", "", "my shop", "it's", "*", "$HOME", "~", "a;b", `a\b"`, "http://[::1]:80", "a\n", "#"}

	out, err := exec.Command("sh", "-c", "printf '%s|' "+ShellJoin(words...)).Output()
	if want := strings.Join(words, "|") + "|"; err != nil || string(out) != want {
		t.Errorf("the shell has read %q, want %q: %v", out, want, err)
	}
}
