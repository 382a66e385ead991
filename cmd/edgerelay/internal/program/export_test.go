package program

import (
	"github.com/alecthomas/kong"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
)

var (
	FindCommand = findCommand
	MainNames   = mainNames
	OnlyCommand = cli.OnlyCommand[commands]
)

// CompleteFlags returns the candidates for a flag of a command.
func CompleteFlags(command *kong.Node) []string {
	line := typedLine{command: command}
	return line.flags("--")
}

// CompleteValues returns the candidates for the value of a flag, and whether the command has this flag.
func CompleteValues(command *kong.Node, name string) ([]string, bool) {
	line := typedLine{command: command}
	f := line.find(name)
	if f == nil {
		return nil, false
	}
	return line.values(f.Value, "", ""), true
}
