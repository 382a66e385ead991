package typescript

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"unicode/utf8"

	"github.com/evanw/esbuild/pkg/api"

	"github.com/omnisales/edgerelay/plugins/javascript"
	"github.com/omnisales/edgerelay/relay/input/userinput"
)

// Compile returns the script to upload for the JavaScript or TypeScript file at path, whose text is source.
//
// If the file imports others, the script is a bundle of them all, with comments that name the source of its lines.
// Otherwise, JavaScript is returned unchanged, and TypeScript without its types.
func Compile(path string, source []byte) ([]byte, error) {
	b, err := newBundler(path, source)
	if err != nil {
		return nil, err
	}

	options := b.options()
	result := api.Build(options)
	needsBundle := b.hasStatements.Load() || b.hasImports.Load() && len(result.Errors) == 0
	if !needsBundle {
		if b.loader == api.LoaderTS {
			return Strip(filepath.Base(path), source)
		}
		return source, nil
	}

	bundle, err := b.bundleOf(result)
	if err != nil || len(bundle) <= largeBundle {
		return bundle, err
	}

	options.MinifyIdentifiers = true
	return b.bundleOf(api.Build(options))
}

// largeBundle is the size above which a bundle gets short names. They save memory, but make errors harder to read.
const largeBundle = 1 << 20

// bundler gives a script to esbuild, and observes what it imports.
type bundler struct {
	path   string // absolute and without links, as esbuild reports it
	source string
	loader api.Loader

	// esbuild's goroutines set these. Without an import statement, a build that fails is ignored, because libraries that
	// were copied into a script often call require() in a branch for Node.js.
	hasImports, hasStatements atomic.Bool
}

func newBundler(path string, source []byte) (*bundler, error) {
	b := &bundler{source: string(source), loader: api.LoaderJS}
	if strings.HasSuffix(strings.ToLower(path), "ts") {
		b.loader = api.LoaderTS
	}

	absolute, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}
	b.path, err = filepath.EvalSymlinks(absolute)
	return b, err
}

const bundleName = "edgerelay.bundle.js"

func (b *bundler) options() api.BuildOptions {
	return api.BuildOptions{
		EntryPoints:   []string{b.path},
		AbsWorkingDir: filepath.Dir(b.path), // so that the bundle is the same in every checkout
		Outfile:       bundleName,           // not written
		TsconfigRaw:   "{}",                 // as for a script without imports
		Metafile:      true,
		Plugins:       []api.Plugin{{Name: "edgerelay", Setup: b.setup}},

		Bundle:     true,
		Format:     api.FormatESModule,
		Target:     api.ES2023,
		Platform:   api.PlatformBrowser,
		Conditions: []string{"worker", "module"}, // a script has no DOM
		Define:     map[string]string{"process.env.NODE_ENV": `"production"`},

		MinifyWhitespace: true,
		KeepNames:        true, // error.name is often the name of a class
		Charset:          api.CharsetUTF8,
		LegalComments:    api.LegalCommentsEndOfFile,
		Sourcemap:        api.SourceMapExternal,
		SourcesContent:   api.SourcesContentExclude,
	}
}

func (b *bundler) setup(build api.PluginBuild) {
	build.OnResolve(api.OnResolveOptions{Filter: "."}, b.resolve)
	build.OnLoad(api.OnLoadOptions{Filter: ".", Namespace: "file"}, b.load)
}

// resolve leaves the search for imports to esbuild.
func (b *bundler) resolve(args api.OnResolveArgs) (api.OnResolveResult, error) {
	if args.Kind == api.ResolveJSImportStatement {
		b.hasStatements.Store(true)
	}
	return api.OnResolveResult{}, nil
}

var errEncoding = errors.New("the script is not valid UTF-8; save the file as UTF-8")

// load supplies the script and its imports. It decodes the author's files, because esbuild would replace invalid bytes.
func (b *bundler) load(args api.OnLoadArgs) (api.OnLoadResult, error) {
	if args.Path == b.path {
		if !utf8.ValidString(b.source) {
			return api.OnLoadResult{}, errEncoding
		}
		return api.OnLoadResult{Contents: &b.source, Loader: b.loader}, nil
	}

	b.hasImports.Store(true)
	asText := isText(args.Path) || args.With["type"] == "text"
	if javascript.IsLibrary(args.Path) && !asText {
		code, err := os.ReadFile(args.Path)
		return withoutSourceMap(code), err
	}

	text, err := userinput.ReadUntrimmed(args.Path)
	if err != nil {
		return api.OnLoadResult{}, err
	}
	if asText {
		return api.OnLoadResult{Contents: new(lineEnds.Replace(string(text))), Loader: api.LoaderText}, nil
	}
	return api.OnLoadResult{Contents: new(string(text)), Loader: api.LoaderDefault}, nil
}

// isText reports whether a file is imported as a string.
func isText(file string) bool {
	ending := strings.ToLower(filepath.Ext(file))
	return ending == ".csv" || ending == ".txt"
}

// lineEnds makes a text the same on every system and in every checkout, as JavaScript does with a template.
var lineEnds = strings.NewReplacer("\r\n", "\n", "\r", "\n")

var sourceMapLink = regexp.MustCompile(`\n//# sourceMappingURL=\S+\s*$`)

// withoutSourceMap makes errors name the installed file of a package. Its own source map often has gaps, or names files
// that were not published.
func withoutSourceMap(text []byte) api.OnLoadResult {
	link := sourceMapLink.FindIndex(text)
	if link == nil {
		return api.OnLoadResult{}
	}
	return api.OnLoadResult{Contents: new(string(text[:link[0]])), Loader: api.LoaderDefault}
}

// bundleOf returns the script of a build, or its first error.
func (b *bundler) bundleOf(result api.BuildResult) ([]byte, error) {
	if len(result.Errors) > 0 {
		return nil, errorOf(withRemedy(result.Errors[0]))
	}

	var build metafile
	if err := json.Unmarshal([]byte(result.Metafile), &build); err != nil {
		return nil, err
	}
	if err := checkPatterns(build); err != nil {
		return nil, err
	}

	files := map[string][]byte{}
	for _, file := range result.OutputFiles {
		files[filepath.Base(file.Path)] = file.Contents
	}

	sources, mappings, err := parseSourceMap(files[bundleName+".map"])
	if err != nil {
		return nil, err
	}

	for i, source := range sources {
		sources[i] = b.portableName(source)
	}
	return b.renameModules(align(string(files[bundleName]), mappings, sources), build), nil
}

// metafile is esbuild's list of the files in a bundle, by their path from the script's folder.
type metafile struct {
	Inputs map[string]struct{ Imports []struct{ Path string } }
}

// checkPatterns refuses an import with a computed path in the author's files. esbuild bundles every file that could
// match it, which may be a key.
func checkPatterns(build metafile) error {
	for name, file := range build.Inputs {
		for _, imported := range file.Imports {
			if strings.Contains(imported.Path, "*") && !javascript.IsLibrary(name) {
				return fmt.Errorf("%s would upload every file that matches %s; import each file by name", name, imported.Path)
			}
		}
	}
	return nil
}

// withRemedy adds advice to the error of a failed import. esbuild's own advice is about its options.
func withRemedy(m api.Message) api.Message {
	if strings.HasPrefix(m.Text, "No loader is configured") {
		m.Text += ": a script can import JavaScript, TypeScript, .json, .csv and .txt"
	}

	name, notFound := strings.CutPrefix(m.Text, `Could not resolve "`)
	if !notFound {
		return m
	}

	isOfNode := len(m.Notes) > 0 && strings.Contains(m.Notes[0].Text, "built into node")
	switch {
	case isOfNode, strings.HasPrefix(name, "node:"):
		m.Text += ": scripts don't have the modules of Node.js, so use a global or a package that runs in browsers"
	case strings.HasPrefix(name, "."):
		m.Text += ": check the path, which is relative to the importing file"
	default:
		m.Text += ": check the name, and run npm install for the package in the script's folder or one above it"
	}
	return m
}
