package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// Each shell can load its script, and gets the candidates from the program.
func TestCompletionScripts(t *testing.T) {
	dir := t.TempDir()
	self, err := filepath.Abs(os.Args[0])
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(self, filepath.Join(dir, "edgerelay")); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	for shell, script := range map[string]string{
		"bash": `eval "$(edgerelay completion bash)"; COMP_WORDS=(edgerelay webhooks ro); COMP_CWORD=2; _edgerelay; echo "${COMPREPLY[@]}"`,
		"zsh":  `compdef() { :; }; _describe() { echo ${candidates%%:*}; }; source <(edgerelay completion zsh); words=(edgerelay webhooks ro); CURRENT=3; _edgerelay`,
		"fish": `edgerelay completion fish | source; complete -C 'edgerelay webhooks ro' | string replace -r '\t.*' ''`,
	} {
		t.Run(shell, func(t *testing.T) {
			path, err := exec.LookPath(shell)
			if err != nil {
				t.Skip(err)
			}
			out, err := exec.CommandContext(t.Context(), path, "-c", script).CombinedOutput()
			if got := strings.TrimSpace(string(out)); err != nil || got != "rotate-secret" {
				t.Errorf("%q, %v", got, err)
			}
		})
	}
}
