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

var suiteTag = regexp.MustCompile(`(?m)^//go:build .*\b(e2e|slow)\b`)

// testFiles returns the contents of all test files of the repository by their paths.
func testFiles(t *testing.T) map[string][]byte {
	t.Helper()
	files := map[string][]byte{}
	err := filepath.WalkDir("..", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && slices.Contains([]string{"testdata", "node_modules", ".venv", ".git", "bin"}, d.Name()):
			return fs.SkipDir
		case strings.HasSuffix(name, "_test.go"):
			files[name], err = os.ReadFile(name)
		}
		return err
	})
	if err != nil || len(files) == 0 {
		t.Fatalf("found %d test files: %v", len(files), err)
	}
	return files
}

func TestEveryTaggedTestBelongsToASuite(t *testing.T) {
	function := regexp.MustCompile(`(?m)^func Test(\w+)\(\w+ \*testing\.T\)`)
	found := 0

	for name, source := range testFiles(t) {
		tag := suiteTag.FindSubmatch(source)
		if tag == nil {
			continue
		}

		allowed := suites[string(tag[1])]
		for _, test := range function.FindAllSubmatch(source, -1) {
			found++
			if suite, _, named := strings.Cut(string(test[1]), "_"); !named || !slices.Contains(allowed, suite) {
				t.Errorf("%s: no target runs Test%s; name it TestX_%[2]s, where X is one of %v", name, test[1], allowed)
			}
		}
	}
	if found == 0 {
		t.Fatal("no test has a tag")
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

// Each package that starts whole nodes takes seconds to link, and make test must stay short.
func TestOnlyFewPackagesStartWholeNodes(t *testing.T) {
	allowed := []string{
		api + "/routetest", server + "/nodetest", program, program + "/internal/commandtest", // make test-all
		server + "/journeytest", program + "/internal/source", // make test; the readers' loop needs a node's answers
	}
	starts := regexp.MustCompile(`servertest\.(Start|Grow)\w*\(`)

	for name, source := range testFiles(t) {
		dir := strings.TrimPrefix(filepath.ToSlash(filepath.Dir(name)), "../")
		if starts.Match(source) && !suiteTag.Match(source) && !slices.Contains(allowed, dir) {
			t.Errorf("%s starts a node; move the test to one of %v", name, allowed)
		}
	}
}
