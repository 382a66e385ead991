package main

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"

	"github.com/alecthomas/kong"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
)

// Sources of a setting, besides a line of the file and an environment variable.
const (
	fromFlag    = "flag"
	fromDefault = "default"
)

var (
	trailingComment = regexp.MustCompile(`\s+#\s[^/"']*$`)
	leadingZeros    = regexp.MustCompile(`^0+(\d+)$`)
)

// variableText returns the environment variable of a setting, or "". Docker and systemd leave quotes, comments or
// carriage returns in the values of an environment file.
func variableText(f *kong.Flag) string {
	return cli.Unquote(trailingComment.ReplaceAllString(os.Getenv(envar(f.Name)), ""))
}

// source returns the text of a setting as it was written, and where it comes from.
func (c *configuration) source(k *kong.Context, f *kong.Flag) (text, source string) {
	if given := givenTexts(k, f); len(given) > 0 {
		if f.IsCumulative() {
			return strings.Join(given, ","), fromFlag
		}
		return given[len(given)-1], fromFlag
	}
	if text := variableText(f); text != "" {
		return text, "environment variable " + envar(f.Name)
	}
	if text, inFile := c.texts[f.Name]; inFile {
		return text, fmt.Sprintf("%s, line %d", c.path, c.lines[f.Name])
	}
	return defaultText(f), fromDefault
}

// resolve returns the value of a flag of serve that is not on the command line. It returns nil if kong has read the
// right value from the environment or the default.
func (c *configuration) resolve(k *kong.Context, at *kong.Path, f *kong.Flag) (any, error) {
	if k.Command() != "serve" || at.Command == nil || f.Name == printConfigName {
		return nil, nil
	}

	text, source := c.source(k, f)
	if source != fromDefault && variableText(f) == "" {
		c.used[f.Name] = true
	}
	if f.Name == dataDirName { // see chooseDataDir
		return nil, nil
	}

	variable, isSet := os.LookupEnv(envar(f.Name))
	value, err := c.meaning(f, text)
	switch {
	case err != nil || c.used[f.Name]:
		return value, err
	case value == "" && isSet && f.Target.CanInt():
		return "0", nil
	case isSet && value != variable:
		return value, nil
	}
	return nil, nil
}

// meaning returns the value that a text from the file or the environment stands for. It leaves paths to
// cli.ExpandPathFlags and chooseDataDir.
func (c *configuration) meaning(f *kong.Flag, text string) (string, error) {
	if c.used[f.Name] && c.nested[f.Name] {
		return "", errors.New("write one value after the colon, and don't indent the keys below it")
	}
	if isPath(f) {
		return text, nil
	}

	text = cli.Unquote(text)
	if f.Tag.Has("secret") && !strings.HasPrefix(text, "$") {
		return cli.ExpandBraced(text)
	}

	text, err := cli.ExpandVariables(text)
	switch {
	case f.Target.CanInt():
		text = leadingZeros.ReplaceAllString(text, "$1") // kong would read an octal number
	case f.IsSlice():
		items := strings.Split(text, ",")
		for i, item := range items {
			items[i] = cli.Unquote(item)
		}
		text = strings.Join(items, ",")
	}
	return text, err
}

func isPath(f *kong.Flag) bool { return f.Tag.Type == "path" || f.Name == dataDirName }
