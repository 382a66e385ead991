package program

import (
	"github.com/alecthomas/kong"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/input/userinput"
)

// groups has the headings in --help, in the order in which the commands first use them.
var groups = []kong.Group{
	{Key: "run", Title: "Run:"},
	{Key: "publish", Title: "Publish and watch:"},
	{Key: "manage", Title: "Manage:"},
	{Key: "operate", Title: "Operate:"},
	{Key: "other", Title: "Other:"},
	{Key: "commands", Title: "Commands:"},
	{Key: "connection", Title: "Connection:"},
}

// helpCmd does the same as --help.
type helpCmd struct {
	Command []string `arg:"" optional:"" help:"The command, such as webhooks create."`
}

// Run prints the help of the command.
func (c *helpCmd) Run(k *kong.Context) error {
	node, rest := findCommand(k.Model.Node, c.Command)
	if len(rest) > 0 && !node.Leaf() {
		_, err := k.Kong.Parse(c.Command)
		return userinput.Mistake(cli.PlainParseError(err.Error()))
	}
	_, _ = k.Kong.Parse(append(cli.CommandPath(node), "--help")) // prints it
	return nil
}

// findCommand follows words from a command to its subcommands. It returns the last command found and the remaining
// words.
func findCommand(node *kong.Node, words []string) (*kong.Node, []string) {
	for i, word := range words {
		child := subcommand(node, word)
		if child == nil {
			return node, words[i:]
		}
		node = child
	}
	return node, nil
}

func subcommand(node *kong.Node, name string) *kong.Node {
	for _, child := range node.Children {
		if child.Name == name {
			return child
		}
	}
	return nil
}

var helpOptions = kong.HelpOptions{
	Compact: true, NoExpandSubcommands: true, FlagsLast: true, ValueFormatter: kong.DefaultHelpValueFormatter,
}

// helpAllFlag is --help-all.
type helpAllFlag bool

// BeforeReset prints the whole help, before the parser can miss a required argument.
func (helpAllFlag) BeforeReset(k *kong.Context) error {
	hideIrrelevant(k)
	if err := kong.DefaultHelpPrinter(helpOptions, k); err != nil {
		return err
	}

	k.Exit(0)
	return nil
}

// hideIrrelevant hides --config and --version for commands on which they have no effect.
func hideIrrelevant(k *kong.Context) {
	selected := k.Selected()
	for _, f := range k.Model.Flags {
		switch f.Name {
		case "config":
			f.Hidden = selected == nil || selected.Name != "serve"
		case "version":
			f.Hidden = selected != nil
		}
	}
}

// arrangeHelp removes subcommands from the group of their parent, and moves hidden commands into an existing group.
func arrangeHelp(k *kong.Kong) error {
	k.Model.HelpFlag.Help = "Show help with the main commands and flags."
	for _, command := range k.Model.Children {
		if command.Hidden {
			command.Group = &groups[4]
		}
		for _, sub := range command.Children {
			sub.Group = &groups[5]
		}
	}
	return nil
}

// needsHelp reports whether the arguments are empty or name only a group of commands, such as webhooks.
func needsHelp(root *kong.Node, args []string) bool {
	node, rest := findCommand(root, args)
	return len(rest) == 0 && !node.Leaf()
}
