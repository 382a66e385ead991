package servecmd

import (
	"cmp"
	"fmt"
	"os"
	"regexp"
	"strings"

	"github.com/alecthomas/kong"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/yamlfile"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/relay/server"
)

// ConfigFile is the file of --config. It is empty if there is none.
type ConfigFile struct {
	path    string
	texts   map[string]string // the values that it sets, in the format of the flags
	lines   map[string]int    // where it has a key
	unknown []mistake         // keys that are not settings
	used    map[string]bool   // flags whose value came from the file when a command line was parsed

	nested   map[string]bool // keys with a mapping or a list that their flag doesn't take
	warnings []mistake       // probable mistakes, with which the node still starts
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

// ReadConfigFile reads the file of --config before the flags are parsed.
func ReadConfigFile(args []string) (*ConfigFile, error) {
	path, err := configPath(args)
	if err != nil {
		return nil, userinput.Mistake("--config: " + err.Error())
	}
	if path == "" || len(args) > 0 && args[0] == "config" { // the commands of `config` report mistakes in the file
		return &ConfigFile{}, nil
	}
	text, err := userinput.ReadUntrimmed(path)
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

// parse returns the settings of a node that starts with this file and the given command line.
func (c *ConfigFile) parse(args []string) (*Serve, error) {
	var parsed struct {
		FileFlag `embed:""`
		Serve    Serve `cmd:""`
	}
	c.used = map[string]bool{}
	parser, err := kong.New(&parsed, append(ParserOptions(), kong.Resolvers(kong.ResolverFunc(c.Resolve)))...)
	if err != nil {
		return nil, err
	}

	k, err := parser.Parse(args)
	if err != nil {
		return nil, err
	}
	return &parsed.Serve, c.finish(k)
}

// configPath returns the path of the configuration file, or "".
func configPath(args []string) (string, error) {
	path := os.Getenv("EDGERELAY_CONFIG")
	for i, a := range args {
		if v, ok := strings.CutPrefix(a, "--config="); ok {
			path = v
		} else if a == "--config" && i+1 < len(args) {
			path = args[i+1]
		}
	}
	return cli.FindPath(path)
}

// flagName matches a flag in a message.
var flagName = regexp.MustCompile(`--([a-z][a-z-]*)`)

// flagIn returns the first flag that a message names and whose value comes from the file, or "".
func (c *ConfigFile) flagIn(message string) string {
	for _, match := range flagName.FindAllStringSubmatch(message, -1) {
		if c.used[match[1]] {
			return match[1]
		}
	}
	return ""
}

// locate returns an error about settings with the line of the file that causes it.
func (c *ConfigFile) locate(err error) mistake {
	message := cli.PlainParseError(err.Error())
	return mistake{c.lines[c.flagIn(message)], message}
}

// WithLine adds the line of the file that causes an error, if there is one.
func (c *ConfigFile) WithLine(err error) error {
	m := c.locate(err)
	if m.line == 0 {
		return err
	}
	if userinput.IsMistake(err) {
		return userinput.Mistake("--config " + c.path + ": " + m.String())
	}
	return fmt.Errorf("--config %s: line %d: %w", c.path, m.line, err)
}

// serveModel returns a parser that has only the command serve, and the settings by name.
func serveModel() (*kong.Kong, map[string]*kong.Flag, error) {
	model, err := kong.New(&struct {
		Serve Serve `cmd:""`
	}{}, server.FlagVars, kong.NoDefaultHelp(), kong.IgnoreFields(`\.PrintConfig$`))
	if err != nil {
		return nil, nil, err
	}

	flags := map[string]*kong.Flag{}
	for _, f := range model.Model.Children[0].Flags {
		flags[f.Name] = f
	}
	return model, flags, nil
}

// parseConfig returns what a configuration file sets. It returns an error if the text is not YAML.
func parseConfig(text []byte) (*ConfigFile, error) {
	members, err := readMembers(text)
	if err != nil {
		return nil, err
	}
	model, flags, err := serveModel()
	if err != nil {
		return nil, err
	}

	c := &ConfigFile{
		texts: map[string]string{}, lines: map[string]int{}, used: map[string]bool{}, nested: map[string]bool{},
	}
	lines := strings.Split(string(text), "\n")
	for _, m := range members {
		if f := flags[m.key]; f != nil {
			c.set(f, m, lines[min(m.value.Line, len(lines))-1])
			continue
		}

		message := "there is no flag " + m.key + suggestion(model, flags, m.key)
		if m.key == removedSetting {
			message = m.key + removedAdvice
		}
		c.unknown = append(c.unknown, mistake{m.line, message})
	}
	return c, nil
}

// set takes a member as the value of a flag. line is the text of the value's line.
func (c *ConfigFile) set(f *kong.Flag, m member, line string) {
	warn := func(message string) { c.warnings = append(c.warnings, mistake{m.line, m.key + message}) }
	if remedy := cmp.Or(yamlfile.DroppedText(m.value, []rune(line)), yamlfile.PastedCharacter(m.value)); remedy != "" {
		warn(": " + remedy)
	}

	text := m.flagText(f)
	if earlier, isSet := c.texts[m.key]; isSet && earlier != text {
		warn(fmt.Sprintf(" replaces the value in line %d; remove one", c.lines[m.key]))
	}

	c.lines[m.key] = m.line
	c.nested[m.key] = m.isNested(f)
	if !yamlfile.IsNull(m.value) {
		c.texts[m.key] = text
		return
	}

	delete(c.texts, m.key)
	if f.Default != "" {
		warn(" has no value, and its default is " + f.Default + "; write a value, or remove the line")
	}
}

// suggestion returns a hint with the flag that an unknown key probably means, or "".
func suggestion(model *kong.Kong, flags map[string]*kong.Flag, key string) string {
	switch similar := similarFlag(model, flags, key); similar {
	case "":
		return ""
	case spelledAsFlag(key):
		return ". Write " + similar
	default:
		return fmt.Sprintf(". Did you mean %q?", similar)
	}
}

// similarFlag returns the flag that a key or an environment variable probably means, or "".
func similarFlag(model *kong.Kong, flags map[string]*kong.Flag, key string) string {
	name := spelledAsFlag(key)
	if flags[name] != nil {
		return name
	}

	_, err := model.Parse([]string{"serve", "--" + name}) // kong's error names similar flags
	_, similar, _ := strings.Cut(fmt.Sprint(err), ", did you mean ")
	return strings.TrimPrefix(flagName.FindString(similar), "--")
}

func spelledAsFlag(key string) string {
	name := strings.ToLower(strings.TrimLeft(userinput.TrimString(key), "-"))
	return strings.TrimPrefix(strings.ReplaceAll(name, "_", "-"), "edgerelay-")
}
