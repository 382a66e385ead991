package main

import (
	"os"
	"os/exec"
	"testing"
)

func TestDemo(t *testing.T) {
	t.Parallel()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	if out, err := exec.Command(self, "demo", "--once").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}
