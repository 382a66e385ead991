// Generate copies the program's version into the clients and the chart. Its argument is the root of the repository.
package main

import (
	"bytes"
	"fmt"
	"log"
	"os"
	"path/filepath"
	"regexp"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/buildinfo"
)

// copies has the files that repeat the version, each with a pattern for the text before it.
var copies = map[string]string{
	"cluster/deploy/helm/Chart.yaml":   `\nversion: |\nappVersion: `,
	"cluster/deploy/kubernetes.yaml":   `app.kubernetes.io/version: "|image: edgerelay:`,
	"sdk/python/pyproject.toml":        `\nversion = "`,
	"sdk/typescript/package.json":      `"version": "`,
	"sdk/typescript/package-lock.json": `"name": "edgerelay",\s+"version": "`,
	"sdk/typescript/README.md":         `/edgerelay-`,
	"relay/docs/clients.md":            `/edgerelay-`,
}

func main() {
	log.SetFlags(0)
	if len(os.Args) != 2 {
		log.Fatal("usage: generate REPOSITORY")
	}

	files, err := updates(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}

	for path, text := range files {
		if err := os.WriteFile(path, text, 0o644); err != nil {
			log.Fatal(err)
		}
	}
}

// updates returns the new contents of the files that have another version, by their path.
func updates(root string) (map[string][]byte, error) {
	files := map[string][]byte{}
	for name, before := range copies {
		path := filepath.Join(root, name)
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}

		version := regexp.MustCompile(`(` + before + `)\d+\.\d+\.\d+`)
		if !version.Match(text) {
			return nil, fmt.Errorf("%s has no version", name)
		}

		updated := version.ReplaceAll(text, []byte("${1}"+buildinfo.Number))
		if !bytes.Equal(text, updated) {
			files[path] = updated
		}
	}
	return files, nil
}
