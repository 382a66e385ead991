package main

import (
	"os"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/program"
)

func TestReferenceIsCurrent(t *testing.T) {
	files, err := referenceFiles()
	if err != nil {
		t.Fatal(err)
	}

	for path, want := range files {
		if got, err := os.ReadFile("../" + repository + path); err != nil || string(got) != want {
			t.Errorf("%s doesn't match the program's flags and commands: run make reference", path)
		}
	}
}

func TestReferenceDescribesSharedFlagsOnce(t *testing.T) {
	parser, err := program.NewParser()
	if err != nil {
		t.Fatal(err)
	}

	page := commandPage(parser.Model.Node)
	if n := strings.Count(page, "| `--batch-events "); n != 1 {
		t.Errorf("--batch-events is described %d times", n)
	}

	_, update, _ := strings.Cut(page, "### webhooks update\n")
	update, _, _ = strings.Cut(update, "\n#")
	for _, want := range []string{"| `--clear ", "(#webhooks-create)", "`--batch-events`"} {
		if !strings.Contains(update, want) {
			t.Errorf("webhooks update lacks %s:\n%s", want, update)
		}
	}
}
