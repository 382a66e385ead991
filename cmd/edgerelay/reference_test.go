package main

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"
)

var rewrite = flag.Bool("rewrite", false, "write the files that are generated from the flags instead of checking them")

// The manual's reference of flags and commands, and the configuration file that packages install, match the program.
func TestReference(t *testing.T) {
	parser, err := newParser(&program{})
	if err != nil {
		t.Fatal(err)
	}
	for path, text := range map[string]string{
		"relay/docs/configuration.md": configurationPage(t, parser.Model.Node),
		"relay/docs/cli.md":           commandPage(parser.Model.Node),
		"cluster/deploy/config.yaml":  installedConfig(parser.Model.Node),
	} {
		if *rewrite {
			if err := os.WriteFile("../../"+path, []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if is, err := os.ReadFile("../../" + path); err != nil || string(is) != text {
			t.Errorf("%s doesn't match the program's flags and commands: run make reference", path)
		}
	}
}

const generated = "<!-- Generated from the program's flags by `make reference`. -->\n"

// installedConfig is the sample configuration with the data directory of packages.
func installedConfig(root *kong.Node) string {
	return strings.Replace(sampleConfig(subcommand(root, "serve")), "#data-dir: ./data\n", "data-dir: /var/lib/edgerelay\n", 1)
}

// configurationPage returns the page with the settings of a node, by group.
func configurationPage(t *testing.T, root *kong.Node) string {
	var b strings.Builder
	b.WriteString(generated + `
# Configuration reference

Every setting of a node is a flag of ` + "`edgerelay serve`" + `, an environment variable, and a key of a YAML file:

| Where | Example |
| --- | --- |
| Flag | ` + "`edgerelay serve --retention 3d`" + ` |
| Environment variable | ` + "`EDGERELAY_RETENTION=3d edgerelay serve`" + ` |
| Configuration file | ` + "`edgerelay serve --config edgerelay.yaml`, or `EDGERELAY_CONFIG=edgerelay.yaml`" + ` |

A key of the file is the flag's name without the dashes in front. An unknown key is an error:

` + "```yaml" + `
data-dir: /var/lib/edgerelay
retention: 3d
join: [10.0.0.1:7070, 10.0.0.2:7070, 10.0.0.3:7070]
` + "```" + `

A flag overrides an environment variable, and both override the file. A setting changes when the node restarts.
On ` + "`SIGHUP`" + ` the node [reloads](operations.md#reloading) some settings without a restart.

| Command | Use |
| --- | --- |
| ` + "`edgerelay config sample`" + ` | prints a configuration file that explains every setting |
| ` + "`edgerelay config check FILE`" + ` | lists every mistake that would keep a node from starting |
| ` + "`edgerelay serve --print-config`" + ` | prints the settings in effect and where each comes from, without passwords |
`)
	group := ""
	for _, f := range settingFlags(subcommand(root, "serve")) {
		if f.Group == nil {
			t.Errorf("--%s belongs to no group: add a group tag", f.Name)
			continue
		}
		if f.Group.Title != group {
			group = f.Group.Title
			fmt.Fprintf(&b, "\n## %s\n\n| Flag | Environment variable | Default | Description |\n| --- | --- | --- | --- |\n", group)
		}
		fmt.Fprintf(&b, "| `--%s` | `%s` | %s | %s |\n", f.Name, f.Envs[0], defaultOf(f), cell(f.Help))
	}
	return b.String()
}

func defaultOf(f *kong.Flag) string {
	switch {
	case f.IsBool():
		return "`false`"
	case f.Default == "":
		return ""
	}
	return "`" + f.Default + "`"
}

// commandPage returns the page with all commands and their help.
func commandPage(root *kong.Node) string {
	var b strings.Builder
	b.WriteString(generated + `
# CLI reference

` + "`edgerelay serve`" + ` runs a node. The other commands are clients of a running node, unless they say otherwise.
` + "`edgerelay COMMAND --help`" + ` shows the same text as this page.

Exit codes: 0 is success, 1 a failure, 2 a mistake in the command line. ` + "`serve`" + ` exits with 3 if the node was removed
from its cluster. ` + "`apply --dry-run`" + ` exits with 4 if the tenant differs from the files.

## Flags of every client command

`)
	flagTable(&b, remoteFlags(root))
	for _, command := range root.Children {
		if !command.Hidden {
			commandSection(&b, command, "##")
		}
	}
	return b.String()
}

// remoteFlags returns the flags with which a command finds its node.
func remoteFlags(root *kong.Node) []*kong.Flag {
	for _, command := range root.Children {
		if flags := slices.DeleteFunc(slices.Clone(command.Flags), func(f *kong.Flag) bool { return !isRemote(f) }); len(flags) > 0 {
			return flags
		}
	}
	return nil
}

func isRemote(f *kong.Flag) bool { return f.Group != nil && f.Group.Key == "connection" }

func commandSection(b *strings.Builder, n *kong.Node, heading string) {
	fmt.Fprintf(b, "\n%s %s\n\n%s\n", heading, n.Path(), wrap(escaped(n.Help), 120))
	if n.Leaf() {
		fmt.Fprintf(b, "\n```\nedgerelay %s\n```\n", strings.Replace(n.Summary(), " (stores)", "", 1))
	}
	if n.Detail != "" {
		b.WriteString("\n" + detailText(n.Detail) + "\n")
	}
	if n.Name == "serve" {
		b.WriteString("\nIts flags are in the [configuration reference](configuration.md).\n")
		return
	}
	if len(n.Positional) > 0 {
		b.WriteString("\n| Argument | Description |\n| --- | --- |\n")
		for _, p := range n.Positional {
			fmt.Fprintf(b, "| `%s` | %s |\n", p.Summary(), cell(p.Help))
		}
	}
	if own := slices.DeleteFunc(slices.Clone(n.Flags), func(f *kong.Flag) bool { return f.Hidden || isRemote(f) }); len(own) > 0 {
		b.WriteString("\n")
		flagTable(b, own)
	}
	for _, child := range n.Children {
		if !child.Hidden {
			commandSection(b, child, heading+"#")
		}
	}
}

func flagTable(b *strings.Builder, flags []*kong.Flag) {
	b.WriteString("| Flag | Description |\n| --- | --- |\n")
	for _, f := range flags {
		name := "--" + f.Name
		if f.Tag.Negatable != "" {
			name = "--[no-]" + f.Name
		}
		if f.Short != 0 {
			name = fmt.Sprintf("-%c, %s", f.Short, name)
		}
		if f.PlaceHolder != "" {
			name += " " + f.PlaceHolder
		}
		help := cell(f.Help)
		if f.Default != "" && !strings.Contains(f.Help, f.Default) && !strings.Contains(f.Help, "Default:") {
			help += " Default: `" + f.Default + "`."
		}
		if len(f.Envs) > 0 {
			help += " Environment variable: `" + f.Envs[0] + "`."
		}
		fmt.Fprintf(b, "| `%s` | %s |\n", strings.ReplaceAll(name, "|", `\|`), help)
	}
}

// literal matches the words of a help text that users type.
var literal = regexp.MustCompile(`--[a-z][a-z0-9-]*|EDGERELAY_[A-Z_]+|[a-z.]*\*`)

// escaped returns a help text as Markdown.
func escaped(help string) string {
	return strings.ReplaceAll(literal.ReplaceAllString(help, "`$0`"), "<", `\<`)
}

func cell(help string) string { return strings.ReplaceAll(escaped(help), "|", `\|`) }

// detailText returns the longer help of a command as Markdown. Indented lines are examples.
func detailText(detail string) string {
	var blocks []string
	for block := range strings.SplitSeq(strings.TrimSpace(detail), "\n\n") {
		if strings.HasPrefix(block, "    ") {
			block = "```\n" + strings.ReplaceAll(block[4:], "\n    ", "\n") + "\n```"
		} else {
			block = wrap(escaped(strings.Join(strings.Fields(block), " ")), 120)
		}
		blocks = append(blocks, block)
	}
	return strings.Join(blocks, "\n\n")
}
