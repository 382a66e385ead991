package program_test

import (
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/alecthomas/kong"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/program"
)

// withSubcommands returns a command and all commands below it that are not hidden.
func withSubcommands(command *kong.Node) []*kong.Node {
	all := []*kong.Node{command}
	for _, child := range command.Children {
		if !child.Hidden {
			all = append(all, withSubcommands(child)...)
		}
	}
	return all
}

// helps has the results of helpOf by arguments, because several tests read the help of every command.
var helps sync.Map

func helpOf(t *testing.T, command *kong.Node, flag string) string {
	t.Helper()
	args := append(cli.CommandPath(command), flag)
	if help, ok := helps.Load(strings.Join(args, " ")); ok {
		return help.(string)
	}

	help := clitest.Local(t, args...).Want(t, 0).Out
	helps.Store(strings.Join(args, " "), help)
	return help
}

var flagRow = regexp.MustCompile(`(?m)^  (?:-\w, |    )?--(?:\[no-\])?([\w-]+)`)

// listedIn returns the names of the flags and subcommands that have a row in the help of a command.
func listedIn(help string, command *kong.Node) (names []string) {
	for _, row := range flagRow.FindAllStringSubmatch(help, -1) {
		names = append(names, row[1])
	}
	for _, child := range command.Children {
		if strings.Contains(help, "\n  "+strings.Join(cli.CommandPath(child), " ")+"  ") {
			names = append(names, child.Name)
		}
	}
	return names
}

func TestHelpIsShortAndStartsWithAnExample(t *testing.T) {
	for _, command := range withSubcommands(mustParser(t).Model.Node) {
		name := cli.CommandLine(command)
		help := helpOf(t, command, "--help")
		listed := listedIn(help, command)

		limit := 10
		if command.Parent == nil {
			limit = 20 // under five headings
		} else if !command.Leaf() {
			limit = 12
		}
		if len(listed) > limit {
			t.Errorf("%s lists %v: choose at most %d in mainNames", name, listed, limit)
		}
		for _, f := range command.Flags {
			if f.Required && !slices.Contains(listed, f.Name) {
				t.Errorf("%s hides the required --%s", name, f.Name)
			}
		}

		start := regexp.MustCompile(`^Usage: .*\n\n(.+\n)+\nExamples?:\n\n(.+\n)*\s+` + name)
		if command.Leaf() && !start.MatchString(help) {
			t.Errorf("%s has no example in examples.txt:\n%s", name, help)
		}
		if !regexp.MustCompile(name + ` --help-all.*\n$`).MatchString(help) {
			t.Errorf("the last line of %s does not name --help-all", name)
		}
	}
}

func TestHelpShowsEveryMainName(t *testing.T) {
	root := mustParser(t).Model.Node
	for path, names := range program.MainNames {
		command, rest := program.FindCommand(root, strings.Fields(path))
		listed := listedIn(helpOf(t, command, "--help"), command)

		for name := range strings.FieldsSeq(names) {
			if len(rest) > 0 || !slices.Contains(listed, name) {
				t.Errorf("%q does not show %s", path, name)
			}
		}
	}
}

func TestHelpAllShowsEverything(t *testing.T) {
	for _, command := range withSubcommands(mustParser(t).Model.Node)[1:] {
		listed := listedIn(helpOf(t, command, "--help-all"), command)

		for _, f := range command.Flags {
			if !f.Hidden && !slices.Contains(listed, f.Name) {
				t.Errorf("%s lacks --%s", command.Path(), f.Name)
			}
		}
		for _, child := range command.Children {
			if !child.Hidden && !slices.Contains(listed, child.Name) {
				t.Errorf("%s lacks %s", command.Path(), child.Name)
			}
		}
	}
}

func TestHelpNamesOneWayToSendAgain(t *testing.T) {
	otherWays := regexp.MustCompile(`(?i)replay|unsent|try-now|webhooks give-up`)
	for _, command := range withSubcommands(mustParser(t).Model.Node) {
		if way := otherWays.FindString(helpOf(t, command, "--help")); way != "" && !otherWays.MatchString(command.Path()) {
			t.Errorf("%s names %s", command.Path(), way)
		}
	}
}

func TestExamplesParse(t *testing.T) {
	t.Chdir(t.TempDir())
	for file := range strings.FieldsSeq("admin.key ca.pem cases.json config.yaml edgerelay.backup join.token " +
		"node-1.key node-1.pem orders.js secret.key secret.txt") {
		clitest.WriteFile(t, file, "")
	}

	invocation := regexp.MustCompile(`(?m)^    (?:.*[ (])?edgerelay ((?:'.*?'|[^|>)…\n])*)`)
	word := regexp.MustCompile(`'.*?'|\S+`)
	for _, command := range withSubcommands(mustParser(t).Model.Node) {
		examples := invocation.FindAllStringSubmatch(command.Detail, -1)
		if command.Leaf() && examples == nil {
			t.Errorf("%s has no example", command.Path())
		}

		for _, example := range examples {
			args := word.FindAllString(example[1], -1)
			for i := range args {
				args[i] = strings.Trim(args[i], "'")
			}

			if _, err := mustParser(t, kong.Bind(&cli.Terminal{}), program.OnlyCommand(args)).Parse(args); err != nil {
				t.Errorf("%s: %v", example[0], err)
			}
		}
	}
}
