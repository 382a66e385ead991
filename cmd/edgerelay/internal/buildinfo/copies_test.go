package buildinfo

import (
	"bytes"
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

var rewrite = flag.Bool("rewrite", false, "write Number into the clients and the chart instead of checking them")

// copies has the files that repeat Number, each with a pattern for the text before it.
var copies = map[string]string{
	"cluster/deploy/helm/Chart.yaml":   `\nversion: |\nappVersion: `,
	"cluster/deploy/kubernetes.yaml":   `app.kubernetes.io/version: "|image: edgerelay:`,
	"sdk/python/pyproject.toml":        `\nversion = "`,
	"sdk/typescript/package.json":      `"version": "`,
	"sdk/typescript/package-lock.json": `"name": "edgerelay",\s+"version": "`,
	"sdk/typescript/README.md":         `/edgerelay-`,
	"relay/docs/clients.md":            `/edgerelay-`,
}

func TestClientsAndChartHaveTheProgramsVersion(t *testing.T) {
	for name, before := range copies {
		path := filepath.Join("../../../..", name)
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}

		version := regexp.MustCompile(`(` + before + `)\d+\.\d+\.\d+`)
		want := version.ReplaceAll(text, []byte("${1}"+Number))
		switch {
		case !version.Match(text):
			t.Errorf("%s has no version", name)
		case *rewrite:
			if err := os.WriteFile(path, want, 0o644); err != nil {
				t.Fatal(err)
			}
		case !bytes.Equal(text, want):
			t.Errorf("%s doesn't have the version %s: run make reference", name, Number)
		}
	}
}
