package typescript

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/evanw/esbuild/pkg/api"

	"github.com/omnisales/edgerelay/plugins/javascript"
)

// folder returns a new folder with these files.
func folder(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// compile compiles main.js in a new folder.
func compile(t *testing.T, files map[string]string) (string, error) {
	t.Helper()
	script, err := Compile(filepath.Join(folder(t, files), "main.js"), []byte(files["main.js"]))
	return string(script), err
}

// placeOf returns the place that a node would name for a word in a bundle.
func placeOf(bundle, word string) string {
	before, _, _ := strings.Cut(bundle, word)
	column := len(before) - strings.LastIndex(before, "\n")
	place := fmt.Sprintf("transform.js:%d:%d", strings.Count(before, "\n")+1, column)
	return javascript.ReadSources([]byte(bundle)).Translate(place)
}

var project = map[string]string{
	"main.js": "import old from 'old'\nimport {a} from './my lib/größe'\nimport rates from './rates.json'\n" +
		"export default () => {\n  inMain(old, a, rates)\n}",
	"my lib/größe.ts": "import '../main.js'\ntype A = 1\nexport const a = () => `\n` +\n    inTyped()",
	"rates.json":      `{"EUR": 1}`,
	"node_modules/old/index.js": "module.exports = () => {" + strings.Repeat("\n", 99) + "  inPackage()\n}\n" +
		"//# sourceMappingURL=index.map\n",
	"node_modules/old/index.map": `{"version":3,"sources":["unpublished.ts"],"mappings":"AAAA"}`,
}

func TestBundleNamesItsSources(t *testing.T) {
	bundle, err := compile(t, project)
	if err != nil {
		t.Fatal(err)
	}

	for word, want := range map[string]string{
		"inMain":    "main.js:5:3",
		"inTyped":   "my lib/größe.ts:5:5",
		"inPackage": "node_modules/old/index.js:100",
	} {
		if got := placeOf(bundle, word); got != want {
			t.Errorf("%s is at %s, want %s:\n%s", word, got, want, bundle)
		}
	}

	if elsewhere, _ := compile(t, project); elsewhere != bundle {
		t.Errorf("in another folder, the bundle is\n%s", elsewhere)
	}
}

func TestScriptsWithoutImportsAreUnchanged(t *testing.T) {
	bundle, _ := compile(t, project)
	for _, source := range []string{
		"// import a from 'a'\nexport default e  =>  e",
		"if (typeof require === 'function') require('crypto')\nexport default e => e",
		bundle,
	} {
		if script, err := compile(t, map[string]string{"main.js": source}); err != nil || script != source {
			t.Errorf("%s\nbecame %s, %v", source, script, err)
		}
	}
}

func TestFailedImportsSayWhatToDo(t *testing.T) {
	for name, want := range map[string]string{
		"zod":         `main.js:1:8: Could not resolve "zod": check the name, and run npm install`,
		"fs":          "the modules of Node.js",
		"node:crypto": "the modules of Node.js",
		"./none.js":   "check the path",
		"./broken.ts": "broken.ts:2:9: Unexpected",
		"./latin.js":  "latin.js is not UTF-8: line 1",
		"./latin.csv": "latin.csv is not UTF-8: line 2",
		"./a.xlsx":    "a.xlsx is a ZIP archive or an Excel file",
		"./a.xml":     "a script can import JavaScript",
	} {
		_, err := compile(t, map[string]string{
			"main.js":   "import '" + name + "'",
			"broken.ts": "\nlet a = ;",
			"latin.js":  "f('gr\xfcn')",
			"latin.csv": "color\r\ngr\xfcn",
			"a.xlsx":    "PK\x03\x04",
			"a.xml":     "<a/>",
		})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestTextIsTheSameHoweverItWasSaved(t *testing.T) {
	for _, name := range []string{"a.csv", "A.CSV", "a.txt"} {
		for _, saved := range []string{
			"ü;1\n",
			"\ufeffü;1\r\n",
			"ü;1\r",
			"\xff\xfe\xfc\x00;\x001\x00\r\x00\n\x00",
		} {
			bundle, err := compile(t, map[string]string{"main.js": "import a from './" + name + "'\nf(a)", name: saved})
			if err != nil || !strings.Contains(bundle, `"ü;1\n"`) {
				t.Errorf("%s with %q: got %v and %s", name, saved, err, bundle)
			}
		}
	}
}

func TestLargeBundleGetsShortNames(t *testing.T) {
	name := strings.Repeat("long", 300)
	bundle, err := compile(t, map[string]string{
		"main.js":                 "import 'a'\ninMain()",
		"node_modules/a/index.js": "let " + name + strings.Repeat("\nf("+name+")", 1000),
	})
	if got := placeOf(bundle, "inMain"); err != nil || got != "main.js:2:1" {
		t.Error(got, err)
	}
}

// Line breaks and source comments never change a bundle.
func FuzzBundle(f *testing.F) {
	f.Add(source)
	f.Add("f(String.raw`a\u2028b`,\n1,\n2,\n`c\nlong enough to be hit`)")
	f.Add("module.exports = function* () { yield (\na); return (\nb /\nc) }")
	f.Add("export class A { constructor(\nprivate a = f()) {}\nb = 1 }\nenum E {\nX }\nf(E.X,\nawait g())")
	f.Fuzz(func(t *testing.T, source string) {
		const main = "export * as a from './a.ts'"
		dir := folder(t, map[string]string{"main.js": main, "a.ts": source})
		b, err := newBundler(filepath.Join(dir, "main.js"), []byte(main))
		if err != nil {
			t.Fatal(err)
		}

		result := api.Build(b.options())
		if bundle, err := b.bundleOf(result); err == nil {
			minified := result.OutputFiles[len(result.OutputFiles)-1]
			same(t, string(minified.Contents), string(bundle))
		}
	})
}

func TestComputedImportUploadsNoOtherFiles(t *testing.T) {
	bundle, err := compile(t, map[string]string{
		"main.js":  "export default e => import(`./${e.language}.json`)",
		"key.json": `{"private_key": "secret"}`,
	})
	if err == nil || !strings.Contains(err.Error(), "import each file by name") {
		t.Errorf("got %v and %s", err, bundle)
	}
}

func TestCopiedLibraryMayRequireModulesOfNode(t *testing.T) {
	const source = "if (globalThis.process) { require('buffer'); require('crypto') }\nexport default e => e"
	script, err := compile(t, map[string]string{"main.js": source, "node_modules/buffer/index.js": "exports.a = 1"})
	if script != source {
		t.Errorf("got %v and %s", err, script)
	}
}

func TestBundleDoesNotSayWhereLinksLead(t *testing.T) {
	elsewhere := folder(t, map[string]string{
		"private/money/package.json": `{"name": "@shop/money", "main": "lib/a.js", "browser": {"./lib/node.js": false}}`,
		"private/money/lib/a.js":     "require('dep'); require('./node.js'); require('./built.js')\nexports.a = inLinked()",
		"private/money/lib/node.js":  "",
		"private/money/lib/built.js": "inBuilt()\n//# sourceMappingURL=b.map",
		"private/money/lib/b.map":    `{"version":3,"sources":["/home/private/src/b.ts"],"mappings":"AAAA"}`,

		"private/node_modules/dep/index.js": "/*! license */\nexports.a = inDependency()",
		"private/shared/c.js":               "inShared()",
	})
	const main = "import 'money'\nimport './lib/c.js'"
	dir := folder(t, map[string]string{"main.js": main, "node_modules/.keep": ""})
	for link, target := range map[string]string{"node_modules/money": "money", "lib": "shared"} {
		if err := os.Symlink(filepath.Join(elsewhere, "private", target), filepath.Join(dir, link)); err != nil {
			if runtime.GOOS == "windows" {
				t.Skip("symbolic links need a privilege:", err)
			}
			t.Fatal(err)
		}
	}

	bundle, err := Compile(filepath.Join(dir, "main.js"), []byte(main))
	if err != nil || strings.Contains(string(bundle), "private") {
		t.Fatalf("got %v and %s", err, bundle)
	}

	for word, want := range map[string]string{
		"inLinked":     "@shop/money/lib/a.js:2:13",
		"inDependency": "node_modules/dep/index.js:2",
		"inShared":     "shared/c.js:1:1",
	} {
		if got := placeOf(string(bundle), word); got != want {
			t.Errorf("%s is at %s, want %s", word, got, want)
		}
	}
}
