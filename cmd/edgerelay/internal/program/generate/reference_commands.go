package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
)

// commandsIntroduction has single quotes in the place of backticks.
const commandsIntroduction = `
# CLI reference

'edgerelay serve' runs a node. The other commands are clients of a running node, unless they say otherwise.
'edgerelay COMMAND --help-all' shows the same text.

Exit codes: 0 is success, 1 a failure, 2 a mistake in the command line. 'serve' exits with 3 if the node was removed
from its cluster. 'apply --dry-run' exits with 4 if the tenant differs from the files.

A duration has a unit, as in '500ms', '10s', '5m' or '12h'. '<webhook>' is the name or id of a webhook.
[Selecting](reference.md#selecting) explains times and filters. A command fails if it cannot write its output.

## Flags of every client command
`

// webhookArgumentHelp is explained in the introduction, and not at each command.
const webhookArgumentHelp = "Name or id of the webhook."

// minSharedFlags is the number of flags from which a link to an earlier command replaces their descriptions.
const minSharedFlags = 3

// commandPage returns the page with the commands and their help.
func commandPage(root *kong.Node) string {

	var w commandWriter
	w.WriteString(generated + strings.ReplaceAll(commandsIntroduction, "'", "`"))
	w.table(flagRows(remoteFlags(root)))
	w.children(root, "##")
	return w.String()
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

// commandWriter writes the sections of commands.
type commandWriter struct {
	strings.Builder
	earlier []describedFlags
}

// describedFlags are the flags in the table of a command.
type describedFlags struct {
	command string
	rows    []string
}

func (w *commandWriter) children(n *kong.Node, heading string) {
	for _, child := range n.Children {
		if !child.Hidden {
			w.section(child, heading)
			w.children(child, heading+"#")
		}
	}
}

func (w *commandWriter) section(n *kong.Node, heading string) {
	fmt.Fprintf(w, "\n%s %s\n\n%s\n", heading, n.Path(), cli.Wrap(escaped(n.Help), 120))
	if usage := strings.TrimSuffix(n.Summary(), " [flags]"); n.Leaf() && usage != n.Path() {
		fmt.Fprintf(w, "\n```\nedgerelay %s\n```\n", usage)
	}
	if n.Detail != "" {
		w.WriteString("\n" + detailText(n.Detail) + "\n")
	}
	if n.Name == "serve" {
		w.WriteString("\nIts flags are in the [configuration reference](configuration.md).\n")
		return
	}

	var arguments []string
	for _, p := range n.Positional {
		if p.Help != webhookArgumentHelp {
			arguments = append(arguments, fmt.Sprintf("| `%s` | %s |\n", p.Summary(), cell(p.Help)))
		}
	}

	flags := slices.DeleteFunc(slices.Clone(n.Flags), func(f *kong.Flag) bool { return f.Hidden || isRemote(f) })
	own, links := w.withoutShared(flags)
	rows := flagRows(own)
	w.table(slices.Concat(arguments, rows))
	w.WriteString(links)
	w.earlier = append(w.earlier, describedFlags{n.Path(), rows})
}

// withoutShared returns the flags that still need a description, and paragraphs that link to those of the others.
func (w *commandWriter) withoutShared(flags []*kong.Flag) (own []*kong.Flag, links string) {
	for _, e := range w.earlier {
		var shared []string
		var rest []*kong.Flag
		for _, f := range flags {
			if slices.Contains(e.rows, flagRow(f)) {
				shared = append(shared, "`--"+f.Name+"`")
			} else {
				rest = append(rest, f)
			}
		}
		if len(shared) < minSharedFlags {
			continue
		}

		anchor := strings.ReplaceAll(e.command, " ", "-")
		text := fmt.Sprintf("These flags work as in [%s](#%s): %s.", e.command, anchor, strings.Join(shared, ", "))
		links += "\n" + cli.Wrap(text, 120) + "\n"
		flags = rest
	}
	return flags, links
}

func (w *commandWriter) table(rows []string) {
	if len(rows) > 0 {
		w.WriteString("\n| Argument | Description |\n| --- | --- |\n" + strings.Join(rows, ""))
	}
}

func flagRows(flags []*kong.Flag) (rows []string) {
	for _, f := range flags {
		rows = append(rows, flagRow(f))
	}
	return rows
}

func flagRow(f *kong.Flag) string {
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
	return fmt.Sprintf("| `%s` | %s |\n", strings.ReplaceAll(name, "|", `\|`), help)
}

// detailText returns the longer help of a command as Markdown. Indented lines are examples.
func detailText(detail string) string {
	var blocks []string
	for block := range strings.SplitSeq(strings.TrimSpace(detail), "\n\n") {
		if strings.HasPrefix(block, "    ") {
			block = "```\n" + strings.ReplaceAll(block[4:], "\n    ", "\n") + "\n```"
		} else {
			block = cli.Wrap(escaped(strings.Join(strings.Fields(block), " ")), 120)
		}
		blocks = append(blocks, block)
	}
	return strings.Join(blocks, "\n\n")
}
