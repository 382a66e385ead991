package relay_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// suites lists, by build tag, the names by which the Makefile selects tests.
var suites = map[string][]string{
	"e2e":  {"E2E", "Release", "Torture"},
	"slow": {"Load", "Receivers", "Upgrade", "Interop", "Kubernetes"},
}

func TestEveryTaggedTestBelongsToASuite(t *testing.T) {
	constraint := regexp.MustCompile(`(?m)^//go:build .*\b(e2e|slow)\b`)
	function := regexp.MustCompile(`(?m)^func Test(\w+)\(\w+ \*testing\.T\)`)
	found := 0

	err := filepath.WalkDir("..", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && slices.Contains([]string{"testdata", "node_modules", ".venv", ".git", "bin"}, d.Name()):
			return fs.SkipDir
		case !strings.HasSuffix(name, "_test.go"):
			return nil
		}

		source, err := os.ReadFile(name)
		tag := constraint.FindSubmatch(source)
		if tag == nil {
			return err
		}

		allowed := suites[string(tag[1])]
		for _, test := range function.FindAllSubmatch(source, -1) {
			found++
			if suite, _, named := strings.Cut(string(test[1]), "_"); !named || !slices.Contains(allowed, suite) {
				t.Errorf("%s: no target runs Test%s; name it TestX_%[2]s, where X is one of %v", name, test[1], allowed)
			}
		}
		return nil
	})
	if err != nil || found == 0 {
		t.Fatalf("found %d tagged tests: %v", found, err)
	}
}

func TestNightlyWorkflowRunsEveryPartOfMakeSlow(t *testing.T) {
	makefile, err := os.ReadFile("../Makefile")
	if err != nil {
		t.Fatal(err)
	}
	workflow, err := os.ReadFile("../.github/workflows/nightly.yml")
	if err != nil {
		t.Fatal(err)
	}

	recipe := regexp.MustCompile(`(?s)\nslow:.*?--jobs=1 (.*?)\n\n`).FindSubmatch(makefile)
	if recipe == nil {
		t.Fatal("the target slow has no list of parts")
	}
	for part := range strings.FieldsSeq(strings.ReplaceAll(string(recipe[1]), `\`, "")) {
		if !strings.Contains(string(workflow), "- "+part+"\n") {
			t.Errorf("the workflow lacks %s", part)
		}
	}
}

// The Makefile names the tests that it repeats in a larger size. go test passes if a name matches nothing.
func TestMakefileNamesOnlyTestsThatExist(t *testing.T) {
	makefile, err := os.ReadFile("../Makefile")
	if err != nil {
		t.Fatal(err)
	}

	selection := regexp.MustCompile(`(?m)^\t.* -run '?([\w|]+).*`)
	folder := regexp.MustCompile(` (?:\./|-C )([\w/]+)`)
	commands := selection.FindAllStringSubmatch(strings.ReplaceAll(string(makefile), "\\\n", ""), -1)
	if len(commands) == 0 {
		t.Fatal("no command selects tests")
	}

	for _, command := range commands {
		var sources []byte
		for _, dir := range folder.FindAllStringSubmatch(command[0], -1) {
			sources = append(sources, testSources(t, filepath.Join("..", dir[1]))...)
		}

		for name := range strings.SplitSeq(command[1], "|") {
			if !regexp.MustCompile(`\nfunc (Test\w*)?` + name).Match(sources) {
				t.Errorf("no test matches %s in %s", name, command[0])
			}
		}
	}
}

func testSources(t *testing.T, dir string) (all []byte) {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(dir, "*_test.go"))
	if err != nil {
		t.Fatal(err)
	}

	for _, name := range names {
		source, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, source...)
	}
	return all
}
