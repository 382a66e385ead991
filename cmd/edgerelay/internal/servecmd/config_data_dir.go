package servecmd

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"github.com/alecthomas/kong"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
)

const dataDirName = "data-dir"

// chooseDataDir sets the data directory. If the text of the setting itself names a directory with data, it returns an
// error, because the node would otherwise start empty beside that data.
func (c *ConfigFile) chooseDataDir(k *kong.Context, f *kong.Flag) error {
	text, source := c.source(k, f)
	dir, err := c.expandDataDir(f, text)
	if err != nil {
		return err
	}

	literals := []string{text}
	if variable, isSet := os.LookupEnv(cli.Variable(f.Name)); isSet && source != fromFlag && !c.used[f.Name] {
		literals = append(literals, cmp.Or(variable, ".")) // with its quotes and comments
	}
	for _, literal := range literals {
		if hasData(literal) && !isSameFile(literal, dir) {
			return fmt.Errorf("the setting stands for %q, but the directory %q has data; move or rename it", dir, literal)
		}
	}

	f.Target.SetString(dir)
	return nil
}

func (c *ConfigFile) expandDataDir(f *kong.Flag, text string) (string, error) {
	text, err := c.meaning(f, text)
	if err != nil {
		return "", err
	}

	dir, err := cli.ExpandPath(text)
	switch {
	case err != nil:
		return "", err
	case dir == "":
		return "", errEmptyPath
	case strings.ContainsFunc(dir, unicode.IsControl):
		return "", errors.New("the path has a control character; put a path with backslashes in single quotes")
	case strings.Contains(dir, "{{"):
		return "", errors.New("the path has the {{ of a template; write the value")
	}
	return dir, nil
}

// hasData reports whether a node has run in a directory. A damaged directory may lack some of the files.
// secret.key doesn't count, because operators keep copies of it.
func hasData(dir string) bool {
	return slices.ContainsFunc([]string{"cluster.json", "log/LOCK", "state/LOCK"}, func(name string) bool {
		_, err := os.Stat(filepath.Join(dir, name))
		return err == nil
	})
}

func isSameFile(a, b string) bool {
	first, _ := os.Stat(a)
	second, _ := os.Stat(b)
	return os.SameFile(first, second) // false if one is missing
}
