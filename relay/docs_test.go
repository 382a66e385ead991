package relay_test

import (
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

var (
	// A file in a code span, and the function or type that may follow in the next one.
	namedFile    = regexp.MustCompile("`([A-Za-z][\\w./-]*/?\\w+\\.(?:go|js|yaml|txt))`(?:[ :(]+`([A-Za-z]\\w*(?:\\.\\w+)?)`)?")
	namedTest    = regexp.MustCompile("`((?:Test|Fuzz)[A-Z]\\w+)`")
	namedMember  = regexp.MustCompile("`[A-Za-z]\\w*\\.([A-Z]\\w*)`")
	namedPackage = regexp.MustCompile("`((?:relay|cluster|plugins|sdk|cmd)(?:/[a-z]+)*)`")
)

// TestDocsNameWhatExists: the pages for developers and the design notes name files, functions, tests and packages.
// When one of them is renamed, its name in the documents has to follow.
func TestDocsNameWhatExists(t *testing.T) {
	documents := []string{"../.github/CONTRIBUTING.md"}
	tests, all := map[string]bool{}, map[string]bool{}
	err := filepath.WalkDir("..", func(name string, d fs.DirEntry, err error) error {
		switch {
		case errors.Is(err, fs.ErrNotExist): // make e2e may be packaging a client
			return nil
		case err != nil:
			return err
		case d.IsDir() && d.Name() == "testdata": // make e2e writes and removes programs there
			return fs.SkipDir
		case d.IsDir() && (d.Name() == "node_modules" || strings.HasPrefix(d.Name(), ".") && len(d.Name()) > 2):
			return fs.SkipDir
		case d.Name() == "DESIGN.md":
			documents = append(documents, name)
		case strings.HasSuffix(name, "_test.go"):
			for function := range declared(t, name) {
				tests[function] = true
			}
		case strings.HasSuffix(name, ".go"):
			maps.Copy(all, declared(t, name))
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, document := range documents {
		text, err := os.ReadFile(document)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range namedFile.FindAllStringSubmatch(string(text), -1) {
			file, name := filepath.Join("..", m[1]), m[2]
			if _, err := os.Stat(file); err != nil { // a design note names the files beside it
				file = filepath.Join(filepath.Dir(document), m[1])
			}
			if _, err := os.Stat(file); err != nil && strings.HasSuffix(file, ".js") { // the scripts of the admin UI are in one place
				file = filepath.Join("ui/assets", m[1])
			}
			if _, err := os.Stat(file); err != nil {
				t.Errorf("%s names the file %s, which does not exist", document, m[1])
			} else if name != "" && strings.HasSuffix(file, ".go") && !declared(t, file)[name] {
				t.Errorf("%s names %s in %s, which does not declare it", document, name, m[1])
			}
		}
		for _, m := range namedTest.FindAllStringSubmatch(string(text), -1) {
			if !tests[m[1]] {
				t.Errorf("%s names %s, which does not exist", document, m[1])
			}
		}
		for _, m := range namedMember.FindAllStringSubmatch(string(text), -1) {
			if !all[m[1]] {
				t.Errorf("%s names %s, which nothing declares", document, m[0])
			}
		}
		for _, m := range namedPackage.FindAllStringSubmatch(string(text), -1) {
			if _, err := os.Stat(filepath.Join("..", m[1])); err != nil {
				t.Errorf("%s names the package %s, which does not exist", document, m[1])
			}
		}
	}
}

// declared returns what a file declares: functions, types, fields, and methods both as Type.method and as method.
func declared(t *testing.T, file string) map[string]bool {
	f, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	names := map[string]bool{}
	for _, d := range f.Decls {
		switch d := d.(type) {
		case *ast.FuncDecl:
			names[d.Name.Name] = true
			if d.Recv != nil {
				of := d.Recv.List[0].Type
				if pointer, ok := of.(*ast.StarExpr); ok {
					of = pointer.X
				}
				if ident, ok := of.(*ast.Ident); ok {
					names[ident.Name+"."+d.Name.Name] = true
				}
			}
		case *ast.GenDecl:
			for _, spec := range d.Specs {
				if s, ok := spec.(*ast.TypeSpec); ok {
					names[s.Name.Name] = true
					if s, ok := s.Type.(*ast.StructType); ok {
						for _, field := range s.Fields.List {
							for _, name := range field.Names {
								names[name.Name] = true
							}
						}
					}
				}
			}
		}
	}
	return names
}
