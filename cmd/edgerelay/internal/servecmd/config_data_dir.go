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

// chooseDataDir sets the data directory. If an earlier release has misread the setting and stored data, the node stays
// with that data, because it would otherwise start empty.
func (c *ConfigFile) chooseDataDir(k *kong.Context, f *kong.Flag) error {
	dir, err := c.intendedDataDir(k, f)
	former := cmp.Or(c.formerDataDir(k, f), ".")

	if hasData(former) && (err != nil || !isSameFile(former, dir)) {
		remedy := "Stop the node, move the directory to a plain path, and write that path in the setting"
		if err == nil && hasData(dir) {
			remedy = fmt.Sprintf("%q has data too. Stop the node, and rename the directory that you don't need", dir)
		} else if err == nil {
			remedy = fmt.Sprintf("Stop the node and move the directory to %q", dir)
		}
		c.warn(f, fmt.Sprintf("the node keeps using its data in %q, where an earlier release put it. %s",
			absolute(former), remedy))

		f.Target.SetString(former)
		return nil
	}

	f.Target.SetString(dir)
	return err
}

func (c *ConfigFile) intendedDataDir(k *kong.Context, f *kong.Flag) (string, error) {
	text, _ := c.source(k, f)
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

// formerDataDir returns the directory that earlier releases used. They took the setting literally, and read only the
// first document of the file.
func (c *ConfigFile) formerDataDir(k *kong.Context, f *kong.Flag) string {
	if text, source := c.source(k, f); source == fromFlag {
		return text
	}

	variable, isSet := os.LookupEnv(cli.Variable(f.Name))
	text, inFile := c.firstTexts[f.Name]
	switch {
	case inFile && variable == "":
		return text
	case isSet:
		return variable
	}
	return f.Default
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

// absolute returns a path for a message.
func absolute(path string) string {
	full, _ := filepath.Abs(path)
	return cmp.Or(full, path)
}
