package main

import (
	"os"
	"testing"
)

func TestReferenceIsCurrent(t *testing.T) {
	files, err := referenceFiles()
	if err != nil {
		t.Fatal(err)
	}

	for path, want := range files {
		if got, err := os.ReadFile(path); err != nil || string(got) != want {
			t.Errorf("%s doesn't match the program's flags and commands: run make reference", path)
		}
	}
}
