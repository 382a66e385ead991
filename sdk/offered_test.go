package sdk_test

import (
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/omnisales/edgerelay/relay/offeredtest"
)

const (
	module = "github.com/omnisales/edgerelay/"
	record = "testdata/offered.txt"
)

// stable lists the packages that other programs may import. relay/docs/guarantees.md names the same.
var stable = []string{module + "sdk/client", module + "sdk/plugin", module + "sdk/webhook", module + "plugins/tck"}

// The record has one line for each declaration that any release offered: those of the stable packages, and those of
// the types that they expose from other packages of this module. Lines are only added.
func TestPackagesKeepWhatTheyOffered(t *testing.T) {
	current := readAPI(t, "..")
	declared := map[string]bool{}
	present := map[string]bool{}
	for _, line := range current.lines {
		declared[line] = true
		present[current.resolveAliases(line)] = true
	}

	for _, line := range offeredtest.Record(t, record, declared) {
		if !present[current.resolveAliases(line)] {
			t.Errorf("removed or changed: %s", line)
		}
	}
}

// api describes the declarations that a user of the stable packages can reach.
type api struct {
	lines   []string
	seen    map[types.Object]bool
	aliases map[string]string // the type that each alias stands for
}

// readAPI returns the API of the checkout in dir.
func readAPI(t *testing.T, dir string) *api {
	t.Helper()
	a := &api{seen: map[types.Object]bool{}, aliases: map[string]string{}}
	compiled := compile(t, dir)
	load := func(path string) *types.Scope {
		p, err := compiled.Import(path)
		if err != nil {
			t.Fatal(err)
		}
		return p.Scope()
	}
	for _, path := range stable {
		scope := load(path)
		for _, name := range scope.Names() {
			a.add(scope.Lookup(name))
		}
	}
	// A type of another package comes with its constants and aliases.
	var exposed []string
	for o := range a.seen {
		exposed = append(exposed, o.Pkg().Path())
	}
	slices.Sort(exposed)
	for _, path := range slices.Compact(exposed) {
		scope := load(path)
		for _, name := range scope.Names() {
			o := scope.Lookup(name)
			named, ok := types.Unalias(o.Type()).(*types.Named)
			// The values of relay.PluginStep.Decision are untyped.
			if ok && a.seen[named.Obj()] || path == module+"relay" && strings.HasPrefix(name, "Decision") {
				a.add(o)
			}
		}
	}
	return a
}

// compile returns an importer for the stable packages in dir and their dependencies. It reads Go's build cache.
func compile(t *testing.T, dir string) types.Importer {
	t.Helper()
	list := exec.Command("go", "list", "-export", "-deps", "-f", "{{.ImportPath}}\t{{.Export}}\t{{.Dir}}")
	list.Args, list.Dir = append(list.Args, stable...), dir
	var stderr strings.Builder
	list.Stderr = &stderr
	out, err := list.Output()
	if err != nil {
		t.Fatalf("go list: %v\n%s", err, &stderr)
	}
	exports := map[string]string{}
	for line := range strings.Lines(string(out)) {
		columns := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		exports[columns[0]] = columns[1]
		// go test reuses a result until a file changes that the test itself has looked at.
		if _, err := os.ReadDir(columns[2]); err != nil {
			t.Fatal(err)
		}
	}
	return importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) {
		return os.Open(exports[path])
	})
}

var qualifiedName = regexp.MustCompile(`\b[a-z]+\.[A-Z]\w*`)

// resolveAliases replaces the aliases in a line, so that a type may be renamed if its old name remains as an alias.
func (a *api) resolveAliases(line string) string {
	return qualifiedName.ReplaceAllStringFunc(line, func(name string) string {
		if target, ok := a.aliases[name]; ok {
			return target
		}
		return name
	})
}

func (a *api) printf(format string, args ...any) {
	a.lines = append(a.lines, fmt.Sprintf(format, args...))
}

// add describes an exported declaration of this module, and every type that it mentions.
func (a *api) add(o types.Object) {
	if a.seen[o] || !o.Exported() || !strings.HasPrefix(o.Pkg().Path(), module) {
		return
	}
	a.seen[o] = true
	name := o.Pkg().Name() + "." + o.Name()
	switch o := o.(type) {
	case *types.Const:
		a.printf("%s const %s = %s", name, a.show(o.Type()), o.Val().ExactString())
	case *types.Var:
		a.printf("%s var %s", name, a.show(o.Type()))
	case *types.Func:
		a.printf("%s %s", name, a.show(o.Type()))
	case *types.TypeName:
		if o.IsAlias() {
			a.aliases[name] = a.show(types.Unalias(o.Type()))
		}
		a.addType(name, o.Type())
	}
}

func (a *api) addType(name string, t types.Type) {
	if s, ok := t.Underlying().(*types.Struct); ok {
		a.printf("%s type struct", name)
		if types.Comparable(t) {
			a.printf("%s is comparable", name)
		}
		a.addFields(name, s)
	} else {
		// All methods of an interface are in one line, because a new method breaks its implementations.
		a.printf("%s type %s", name, a.show(t.Underlying()))
	}
	for receiver, t := range map[string]types.Type{"value": t, "pointer": types.NewPointer(t)} {
		for m := range types.NewMethodSet(t).Methods() {
			if m.Obj().Exported() {
				a.printf("%s.%s method of %s %s", name, m.Obj().Name(), receiver, a.show(m.Type()))
			}
		}
	}
}

// addFields describes the exported fields of a struct, including promoted ones.
func (a *api) addFields(owner string, s *types.Struct) {
	for f := range s.Fields() {
		if f.Exported() {
			a.printf("%s.%s field %s", owner, f.Name(), a.show(f.Type()))
		}
		t := f.Type()
		if p, ok := t.(*types.Pointer); ok {
			t = p.Elem()
		}
		if inner, ok := t.Underlying().(*types.Struct); ok && f.Embedded() {
			a.addFields(owner, inner)
		}
	}
}

// show returns a type without the names of parameters, and adds the named types in it.
func (a *api) show(t types.Type) string {
	switch t := t.(type) {
	case *types.Pointer:
		return "*" + a.show(t.Elem())
	case *types.Slice:
		return "[]" + a.show(t.Elem())
	case *types.Array:
		return fmt.Sprintf("[%d]%s", t.Len(), a.show(t.Elem()))
	case *types.Map:
		return "map[" + a.show(t.Key()) + "]" + a.show(t.Elem())
	case *types.Chan:
		a.show(t.Elem())
	case *types.Signature:
		params := a.showTuple(t.Params())
		if t.Variadic() {
			params += "..."
		}
		return strings.TrimSuffix("func("+params+") ("+a.showTuple(t.Results())+")", " ()")
	case *types.Interface:
		var methods []string
		for m := range t.Methods() {
			methods = append(methods, m.Name()+" "+a.show(m.Type()))
		}
		return "interface{" + strings.Join(methods, "; ") + "}"
	case *types.Struct:
		for f := range t.Fields() {
			a.show(f.Type())
		}
	case *types.Alias:
		a.add(t.Obj())
	case *types.Named:
		a.add(t.Obj())
		for argument := range t.TypeArgs().Types() {
			a.show(argument)
		}
	}
	return types.TypeString(t, (*types.Package).Name)
}

func (a *api) showTuple(tuple *types.Tuple) string {
	var shown []string
	for v := range tuple.Variables() {
		shown = append(shown, a.show(v.Type()))
	}
	return strings.Join(shown, ", ")
}
