package main

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/plugincmd"
)

func TestCompilerMustBeTheSameBuild(t *testing.T) {
	t.Parallel()
	command, err := plugincmd.CompileCommand()
	if err != nil {
		t.Fatal(err)
	}
	compile := func(args ...string) (string, error) {
		c := exec.Command(command[0], args...)
		c.Dir, c.Stdin = t.TempDir(), strings.NewReader("\x00asm\x01\x00\x00\x00")
		out, err := c.CombinedOutput()
		return string(out), err
	}
	if out, err := compile(command[1:]...); err != nil {
		t.Errorf("%v: %s", err, out)
	}
	if out, err := compile(command[1], "another build"); err == nil || !strings.Contains(out, "restart the node") {
		t.Errorf("a replaced program compiles: %v, %q", err, out)
	}
}
