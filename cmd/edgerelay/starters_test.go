//go:build e2e

package main

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"testing/fstest"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/sdk"
)

const guests = "../../testdata/plugins"

// The new plugin folder of every language can be built, tested and pushed as its instructions say.
func TestE2E_Starters(t *testing.T) {
	modules, err := filepath.Abs(guests + "/node_modules")
	if err != nil {
		t.Fatal(err)
	}
	self, err := filepath.Abs(os.Args[0])
	if err != nil {
		t.Fatal(err)
	}
	bin := t.TempDir()
	if err := os.Symlink(self, filepath.Join(bin, "edgerelay")); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))
	n := startNode(t, t.TempDir())
	for _, language := range []string{"go", "rust", "assemblyscript", "c"} {
		t.Run(language, func(t *testing.T) {
			dir, name := t.TempDir(), "my-"+language
			in := func(dir string, args ...string) {
				t.Helper()
				cmd := exec.CommandContext(t.Context(), args[0], args[1:]...)
				cmd.Dir = dir
				if out, err := cmd.CombinedOutput(); err != nil {
					t.Fatalf("%v: %v\n%s", args, err, out)
				}
			}
			in(dir, "edgerelay", "plugins", "new", "--lang", language, name)
			folder := filepath.Join(dir, name)
			if language == "assemblyscript" {
				if err := os.Symlink(modules, filepath.Join(folder, "node_modules")); err != nil {
					t.Fatal(err)
				}
			}
			in(folder, "make")
			in(folder, "make", "test")
			command(t, n.URL, "plugins", "push", filepath.Join(folder, name+".wasm")).Want(t, 0, name+"@1", "transform", "edgerelay_abi_v1")
		})
	}
}

// The modules in the repository are exactly what their sources compile to.
func TestE2E_Modules(t *testing.T) {
	dir := t.TempDir()
	if out, err := exec.CommandContext(t.Context(), guests+"/build", dir).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	kept, err := filepath.Glob(guests + "/*.wasm")
	if err != nil || len(kept) == 0 {
		t.Fatal(kept, err)
	}
	embedded, _ := filepath.Glob("../../plugins/examples/*.wasm")
	for _, file := range append(kept, embedded...) {
		want, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := os.ReadFile(filepath.Join(dir, filepath.Base(file))); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s is not what its source gives (%v): make plugins", file, err)
		}
	}
}

// With the settings of a new folder, TypeScript accepts the script and each kind of import.
func TestE2E_ScriptStartersPassTheTypeCheck(t *testing.T) {
	tsc, err := filepath.Abs("../../sdk/typescript/node_modules/.bin/tsc")
	if err != nil {
		t.Fatal(err)
	}
	imports := fstest.MapFS{
		"imports.js":                {Data: []byte(`export * from 'a'; export * from './b.ts'; import c from './cases.json';`)},
		"node_modules/a/index.d.ts": {Data: []byte("export const a: number;")},
		"b.ts":                      {Data: []byte("export const b = 1;")},
	}
	for _, e := range sdk.InboundExamples() {
		imports[e.Title+".js"] = &fstest.MapFile{Data: []byte(e.Text)}
	}

	t.Chdir(t.TempDir())
	for language, settings := range map[string]string{"javascript": "jsconfig.json", "typescript": "tsconfig.json"} {
		clitest.Local(t, "plugins", "new", "--lang", language, language).Want(t, 0)
		if err := os.CopyFS(language, imports); err != nil {
			t.Fatal(err)
		}

		out, err := exec.CommandContext(t.Context(), tsc, "-p", filepath.Join(language, settings)).CombinedOutput()
		if err != nil {
			t.Errorf("%s: %v\n%s", language, err, out)
		}
	}
}
