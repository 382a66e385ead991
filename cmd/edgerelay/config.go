package main

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/alecthomas/kong"
	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/parser"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/server"
	"github.com/omnisales/edgerelay/relay/userinput"
)

// configuration is the file of --config. It is empty if there is none.
type configuration struct {
	path    string
	texts   map[string]string // the values that it sets, in the format of the flags
	lines   map[string]int    // where it has a key
	unknown []mistake         // keys that are not settings
	used    map[string]bool   // flags whose value came from the file when a command line was parsed
}

// mistake is a mistake in a configuration file.
type mistake struct {
	line    int // 0: unknown, or not in the file
	message string
}

func (m mistake) String() string {
	if m.line == 0 {
		return m.message
	}
	return fmt.Sprintf("line %d: %s", m.line, m.message)
}

// configFile reads the file of --config before the flags are parsed.
func configFile(args []string) (*configuration, error) {
	path := configPath(args)
	if path == "" || len(args) > 0 && args[0] == "config" { // the commands of `config` report mistakes in the file
		return &configuration{}, nil
	}
	text, err := userinput.ReadLines(path)
	if err != nil {
		return nil, userinput.Mistake("read --config: " + err.Error())
	}
	file, err := parseConfig(text)
	if err != nil {
		return nil, userinput.Mistake("--config " + path + ": " + err.Error())
	}
	if len(file.unknown) > 0 {
		return nil, userinput.Mistake("--config " + path + ": " + file.unknown[0].String())
	}
	file.path = path
	return file, nil
}

// resolve returns the text that the file has for a flag of serve, or nil. Flags and environment variables take
// precedence over it.
func (c *configuration) resolve(k *kong.Context, _ *kong.Path, f *kong.Flag) (any, error) {
	text, ok := c.texts[f.Name]
	if !ok || k.Command() != "serve" || os.Getenv(envar(f.Name)) != "" {
		return nil, nil
	}
	c.used[f.Name] = true
	return text, nil
}

// parse returns the settings of a node that starts with this file and the given command line.
func (c *configuration) parse(args []string) (*serveCmd, error) {
	var parsed program
	c.used = map[string]bool{}
	k, err := newParser(&parsed, kong.Resolvers(kong.ResolverFunc(c.resolve)))
	if err == nil {
		_, err = k.Parse(args)
	}
	return &parsed.Serve, err
}

// configPath returns the path of the configuration file, or "".
func configPath(args []string) string {
	path := os.Getenv("EDGERELAY_CONFIG")
	for i, a := range args {
		if v, ok := strings.CutPrefix(a, "--config="); ok {
			path = v
		} else if a == "--config" && i+1 < len(args) {
			path = args[i+1]
		}
	}
	return path
}

// flagName matches a flag in a message.
var flagName = regexp.MustCompile(`--([a-z][a-z-]*)`)

// flagIn returns the first flag that a message names and whose value comes from the file, or "".
func (c *configuration) flagIn(message string) string {
	for _, match := range flagName.FindAllStringSubmatch(message, -1) {
		if c.used[match[1]] {
			return match[1]
		}
	}
	return ""
}

// locate returns an error about settings with the line of the file that causes it.
func (c *configuration) locate(err error) mistake {
	message := cli.PlainParseError(err.Error())
	return mistake{c.lines[c.flagIn(message)], message}
}

// withLine adds the line of the file that causes an error, if there is one.
func (c *configuration) withLine(err error) error {
	m := c.locate(err)
	if m.line == 0 {
		return err
	}
	if userinput.IsMistake(err) {
		return userinput.Mistake("--config " + c.path + ": " + m.String())
	}
	return fmt.Errorf("--config %s: line %d: %w", c.path, m.line, err)
}

// settingFlags returns the flags of serve that are settings of a node. Each is also an environment variable and a key of
// the configuration file.
func settingFlags(serve *kong.Node) []*kong.Flag {
	return slices.DeleteFunc(slices.Clone(serve.Flags), func(f *kong.Flag) bool { return f.Name == printConfigName })
}

// parseConfig returns what a configuration file sets. It returns an error if the text is not YAML.
func parseConfig(text []byte) (*configuration, error) {
	text = bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n")) // the parser counts some of them as two lines
	values := map[string]any{}
	file, err := parser.ParseBytes(text, 0)
	if err == nil {
		err = yaml.Unmarshal(text, &values)
	}
	var syntax yaml.Error
	if errors.As(err, &syntax) && syntax.GetToken() != nil {
		reason := syntax.GetMessage()
		if strings.Contains(reason, "'\t'") {
			reason = "replace the tab with spaces"
		}
		return nil, fmt.Errorf("line %d is not YAML as in \"http-addr: 127.0.0.1:8080\": %s", syntax.GetToken().Position.Line, reason)
	}
	if err != nil {
		return nil, fmt.Errorf("it is not YAML: %w", err)
	}
	model, err := kong.New(&struct {
		Serve serveCmd `cmd:""`
	}{}, server.FlagVars)
	if err != nil {
		return nil, err
	}
	flags := map[string]*kong.Flag{}
	for _, f := range settingFlags(model.Model.Children[0]) {
		flags[f.Name] = f
	}
	c, written := &configuration{texts: map[string]string{}, lines: map[string]int{}, used: map[string]bool{}}, members(file)
	for _, key := range slices.Sorted(maps.Keys(values)) {
		f, member := flags[key], written[key]
		if member != nil { // else the key comes from a merged map
			c.lines[key] = member.Key.GetToken().Position.Line
		}
		switch {
		case f == nil:
			c.unknown = append(c.unknown, mistake{c.lines[key], "there is no flag " + key + suggestion(model, flags, key)})
		case values[key] != nil: // nil: the key has no value
			c.texts[key] = flagText(f, member, values[key])
		}
	}
	return c, nil
}

// members returns the keys and values of a file with their position in the text.
func members(file *ast.File) map[string]*ast.MappingValueNode {
	all := map[string]*ast.MappingValueNode{}
	for _, document := range file.Docs {
		var found []*ast.MappingValueNode
		switch body := document.Body.(type) {
		case *ast.MappingNode:
			found = body.Values
		case *ast.MappingValueNode:
			found = append(found, body)
		}
		for _, m := range found {
			all[m.Key.GetToken().Value] = m
		}
	}
	return all
}

// suggestion returns a hint with the flag that an unknown key probably means, or "".
func suggestion(model *kong.Kong, flags map[string]*kong.Flag, key string) string {
	name := strings.ReplaceAll(strings.ToLower(strings.TrimLeft(key, "-")), "_", "-")
	if name = strings.TrimPrefix(name, "edgerelay-"); flags[name] != nil {
		return ". Write " + name
	}
	_, err := model.Parse([]string{"serve", "--" + name}) // kong's error names a similar flag
	if err == nil {
		return ""
	}
	_, similar, found := strings.Cut(err.Error(), ", did you mean ")
	if !found {
		return ""
	}
	return ". Did you mean " + strings.ReplaceAll(similar, "--", "")
}

// flagText returns a value of the config file in the format of its flag. The items of a list are joined with commas. A
// number for a text flag keeps its spelling, because node 007 and node 7 are different.
func flagText(f *kong.Flag, member *ast.MappingValueNode, v any) string {
	if list, ok := v.([]any); ok {
		texts := make([]string, len(list))
		for i := range list {
			texts[i] = fmt.Sprint(list[i])
		}
		return strings.Join(texts, ",")
	}
	if member != nil && f.Target.Kind() == reflect.String {
		switch n := member.Value.(type) {
		case *ast.IntegerNode, *ast.FloatNode:
			return n.GetToken().Value
		}
	}
	return fmt.Sprint(v)
}
