package servecmd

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
	// trailingComment doesn't match in "rack # 2", in a path, or in the name before a mail address.
	trailingComment = regexp.MustCompile(`\s+#\s+(?:\d+\s*)?\pL[^/"'@]*$`)
	onlyVariable    = regexp.MustCompile(`^\$\(?\w+\)?$`)
	unusualVariable = regexp.MustCompile(`\$\{(?:\d|\w*[a-z])`)
	leadingZeros    = regexp.MustCompile(`^0+(\d+)$`)
)

// variableText returns the environment variable of a setting, or "". Docker and systemd leave quotes, comments or
// carriage returns in the values of an environment file.
func variableText(f *kong.Flag) string {
	return cli.Unquote(trailingComment.ReplaceAllString(os.Getenv(cli.Variable(f.Name)), ""))
}

// source returns the text of a setting as it was written, and where it comes from.
func (c *ConfigFile) source(k *kong.Context, f *kong.Flag) (text, source string) {
	if given := givenTexts(k, f); len(given) > 0 {
		if f.IsCumulative() {
			return strings.Join(given, ","), fromFlag
		}
		return given[len(given)-1], fromFlag
	}
	if text := variableText(f); text != "" {
		return text, "environment variable " + cli.Variable(f.Name)
	}
	if text, inFile := c.texts[f.Name]; inFile {
		return text, fmt.Sprintf("%s, line %d", c.path, c.lines[f.Name])
	}
	return defaultText(f), fromDefault
}

// Resolve returns the value of a flag of serve that is not on the command line. It returns nil if kong has read the
// right value from the environment or the default.
func (c *ConfigFile) Resolve(k *kong.Context, at *kong.Path, f *kong.Flag) (any, error) {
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

	variable, isSet := os.LookupEnv(cli.Variable(f.Name))
	value, err := c.meaning(f, text)
	switch {
	case err != nil:
		return nil, err
	case value == "" && (isSet || text != "") && f.Target.CanInt():
		return "0", nil
	case c.used[f.Name], isSet && value != variable:
		return value, nil
	}
	return nil, nil
}

// meaning returns the value that a text from the file or the environment stands for. It leaves paths to
// cli.ExpandPathFlags and chooseDataDir.
func (c *ConfigFile) meaning(f *kong.Flag, text string) (string, error) {
	if c.used[f.Name] && c.nested[f.Name] {
		return "", errors.New("write one value after the colon, and don't indent the keys below it")
	}
	if isPath(f) {
		return text, nil
	}

	text = cli.Unquote(text)
	expand := cli.ExpandVariables
	if needsBraces(f) && !onlyVariable.MatchString(text) {
		expand = cli.ExpandBraced
	}

	value, err := expand(text)
	switch {
	case err != nil && f.Tag.Get("secret") == "whole":
		return "", errors.New("a variable in the secret is empty or not set; set it, or put the secret in a file")
	case err != nil && f.Tag.Has("secret") && unusualVariable.MatchString(text): // the name may be part of a password
		return "", errors.New("a variable in the URL is empty or not set; set it, or percent-encode the password")
	case value == "" && text != "": // as with ${NAME:-}
		value = defaultText(f)
	case f.Target.CanInt():
		value = leadingZeros.ReplaceAllString(value, "$1") // kong would read an octal number
	case f.IsSlice():
		items := kong.SplitEscaped(value, ',')
		for i, item := range items {
			items[i] = cli.Unquote(item)
		}
		value = kong.JoinEscaped(items, ',')
	}
	return value, err
}

// needsBraces reports whether $NAME is only text inside a setting, because a password or a name can have a dollar sign.
func needsBraces(f *kong.Flag) bool {
	return f.Tag.Has("secret") || f.Name == "smtp-from" || f.Name == "oidc-roles"
}

func isPath(f *kong.Flag) bool { return f.Tag.Type == "path" || f.Name == dataDirName }
