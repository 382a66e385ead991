package main

import (
	"os"
	"path/filepath"
	"testing"
)

func TestGeneratedFilesAreCurrent(t *testing.T) {
	files, err := generate()
	if err != nil {
		t.Fatal(err)
	}

	for name, want := range files {
		got, err := os.ReadFile(filepath.Join("../../../../..", name))
		if err != nil || string(got) != want {
			t.Errorf("%s doesn't match the OpenAPI document: run make reference", name)
		}
	}
}
