// Package sdk holds what plugins are written with: an SDK for each language
// and an example that uses it. A new plugin begins as its language's example
// with the SDK copied beside it, so that it builds without any registry that
// serves the SDK.
package sdk

import (
	"embed"
	"io/fs"
	"path"
	"slices"
	"strings"
)

//go:embed plugin/plugin.go plugin/json.go plugin/abi_*.go plugin/example/main.go plugin/example/Makefile plugin/example/cases.json
//go:embed rust/Cargo.toml rust/src rust/example/Cargo.toml rust/example/Makefile rust/example/src rust/example/cases.json
//go:embed assemblyscript/edgerelay.ts assemblyscript/json.ts assemblyscript/example/index.ts assemblyscript/example/package.json assemblyscript/example/Makefile assemblyscript/example/cases.json
//go:embed c/edgerelay.h c/example/plugin.c c/example/Makefile c/example/cases.json
var files embed.FS

// starter says how a language's example becomes a folder of its own.
type starter struct {
	folder string   // of the SDK, with the example in it
	copied string   // where in the new folder the SDK goes
	needs  string   // what builds it
	edits  []string // pairs: what stands in the example, and what in the new folder
}

var starters = map[string]starter{
	"go": {folder: "plugin", copied: "plugin", needs: "Go 1.27 or newer",
		edits: []string{"NAME = enrich", "NAME = {name}", `"github.com/omnisales/edgerelay/sdk/plugin"`, `"example.com/{name}/plugin"`}},
	"rust": {folder: "rust", copied: "edgerelay", needs: "Rust 1.100 or newer",
		edits: []string{"NAME = redact", "NAME = {name}", "plugin-redact", "plugin-{name}", `path = ".."`, `path = "edgerelay"`}},
	"assemblyscript": {folder: "assemblyscript", needs: "node with npm",
		edits: []string{"NAME = slack", "NAME = {name}", `"../edgerelay"`, `"./edgerelay"`}},
	"c": {folder: "c", needs: "clang and lld",
		edits: []string{"NAME = large_orders", "NAME = {name}", "SDK = ..", "SDK = ."}},
}

// File is a file of a new plugin's folder.
type File struct {
	Path string // within the folder, with slashes
	Text string
}

// Needs says what builds a new plugin in a language; nothing for a language
// that New does not know.
func Needs(language string) string { return starters[language].needs }

// New gives the files that a new plugin in a language begins with, by path. The
// name is what edgerelay takes as a plugin's. For JavaScript, see Examples.
func New(language, name string) []File {
	s := starters[language]
	edit := strings.NewReplacer(strings.Split(strings.ReplaceAll(strings.Join(s.edits, "\n"), "{name}", name), "\n")...)
	made := []File{{".gitignore", "*.wasm\nnode_modules/\ntarget/\n"}}
	if language == "go" { // beside the example it would cut it out of this module
		made = append(made, File{"go.mod", "module example.com/" + name + "\n\ngo 1.27\n"})
	}
	err := fs.WalkDir(files, s.folder, func(from string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		text, err := files.ReadFile(from)
		to, isExample := strings.CutPrefix(from, s.folder+"/example/")
		if !isExample {
			to = path.Join(s.copied, strings.TrimPrefix(from, s.folder+"/"))
		}
		made = append(made, File{to, edit.Replace(string(text))})
		return err
	})
	if err != nil {
		panic(err) // embedded files
	}
	slices.SortFunc(made, func(a, b File) int { return strings.Compare(a.Path, b.Path) })
	return made
}
