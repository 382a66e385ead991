package commandtest_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

type object = map[string]any

// files has the content of a directory by path.
type files map[string]string

func (f files) write(t testing.TB) (dir string) {
	dir = t.TempDir()
	for name, text := range f {
		must(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o777))
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o666))
	}
	return dir
}

func apply(t testing.TB, n *servertest.Node, f files, flags ...string) clitest.Result {
	t.Helper()
	return clitest.Run(t, n.URL, append([]string{"apply", "-f", f.write(t)}, flags...)...)
}

func export(t *testing.T, n *servertest.Node) files {
	t.Helper()
	dir, f := t.TempDir(), files{}
	clitest.Run(t, n.URL, "export", "--dir", dir).Want(t, 0)
	must(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		text, err := os.ReadFile(filepath.Join(dir, name))
		f[name] = string(text)
		return err
	}))
	return f
}

// writesNothing fails the test if do adds an entry to the log of the metadata group.
func writesNothing(t *testing.T, n *servertest.Node, do func()) {
	t.Helper()
	index := regexp.MustCompile(`group_applied_index{group="0"} \d+`)
	before := index.FindString(n.Metrics(t))
	do()
	if after := index.FindString(n.Metrics(t)); after != before || before == "" {
		t.Errorf("the metadata group went from %s to %s", before, after)
	}
}

// script returns a plugin with the given statements.
func script(statements string) string {
	return "export default function transform(event, ctx) {\n" + statements + "\nreturn event }\n"
}
