package main

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/yamlfile"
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
	members, err := readMembers(text)
	if err != nil {
		return nil, err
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

	c := &configuration{texts: map[string]string{}, lines: map[string]int{}, used: map[string]bool{}}
	for _, key := range slices.Sorted(maps.Keys(members)) {
		m := members[key]
		c.lines[key] = m.line

		switch f := flags[key]; {
		case f == nil:
			c.unknown = append(c.unknown, mistake{m.line, "there is no flag " + key + suggestion(model, flags, key)})
		case !yamlfile.IsNull(m.value):
			c.texts[key] = m.flagText(f)
		}
	}
	return c, nil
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
