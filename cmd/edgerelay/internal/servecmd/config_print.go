package servecmd

import (
	"bytes"
	"fmt"
	"reflect"
	"regexp"
	"strconv"
	"strings"

	"github.com/alecthomas/kong"
)

// printConfigFlag is the flag --print-config of serve. It is not a setting, so it has no environment variable and no key
// in the configuration file.
type printConfigFlag bool

const printConfigName = "print-config"

// AfterApply prints the settings as a configuration file, with the source of each as a comment, and ends the program.
func (p printConfigFlag) AfterApply(k *kong.Context, file *ConfigFile) error {
	if !p {
		return nil
	}
	if err := file.finish(k); err != nil {
		return err
	}
	file.printWarnings(k.Stderr)

	var out bytes.Buffer
	for _, f := range Settings(k.Model.Node) {
		text, source := file.source(k, f)
		if isPath(f) {
			text = f.Target.String()
		} else if source != fromFlag {
			text, _ = file.meaning(f, text) // an error would have ended the parsing
		} else if f.Target.CanInt() && leadingZeros.MatchString(text) { // only a flag is read as an octal number
			text = strconv.FormatInt(f.Target.Int(), 10)
		}
		if f.Tag.Get("secret") == "whole" && text != "" {
			text = "***"
		} else if f.Tag.Has("secret") {
			text = userinfo.ReplaceAllString(text, "$1***@")
		}
		fmt.Fprintf(&out, "%s # %s\n", yamlLine(f, text), source)
	}
	_, err := k.Stdout.Write(out.Bytes())
	k.Exit(0)
	return err
}

// userinfo matches the part of a URL that may have a password. It also matches if the URL is not valid.
var userinfo = regexp.MustCompile(`(?s)^([a-z]+://)?.*@`)

// givenTexts returns the values that the command line has for a flag.
func givenTexts(k *kong.Context, f *kong.Flag) (texts []string) {
	for _, p := range k.Path {
		if p.Flag != f || p.Resolved {
			continue
		}
		last := k.Args[len(k.Args)-len(p.Remainder())-1] // VALUE, --flag=VALUE or --flag
		if last == "--"+f.Name {
			last = "true"
		}
		texts = append(texts, strings.TrimPrefix(last, "--"+f.Name+"="))
	}
	return texts
}

func defaultText(f *kong.Flag) string {
	if f.IsBool() && f.Default == "" {
		return "false"
	}
	return f.Default
}

// yamlLine returns the line of a configuration file that sets a flag. Without a text, the line has no effect.
func yamlLine(f *kong.Flag, text string) string {
	if text == "" {
		return f.Name + ":"
	}
	switch f.Target.Kind() {
	case reflect.String, reflect.Slice, reflect.Struct: // others are numbers, durations and sizes, which need no quotes
		if quoted := strconv.Quote(text); needsQuotes(text) || quoted != `"`+text+`"` {
			text = quoted
		}
	}
	return f.Name + ": " + text
}
