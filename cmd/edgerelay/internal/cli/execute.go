package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"

	"github.com/alecthomas/kong"

	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/relay/webhooks/retry"
	"github.com/omnisales/edgerelay/relay/webhooks/signature"
	"github.com/omnisales/edgerelay/sdk/client"
)

// Vars has the variables that help texts and defaults of the client commands refer to.
var Vars = kong.Vars{
	"server":     client.DefaultServer,
	"presets":    retry.DescribePresets(),
	"signatures": strings.Join(signature.Presets(), ", "),
}.CloneWith(settingVars())

// Execute parses a command line and runs its command, whose Run method may take ctx, the Terminal and the Session as
// arguments. locate adds to an error where its cause is. A command fails if its output could not be written.
// allCommands is called only to complete a suggested command.
func Execute(
	ctx context.Context, parser *kong.Kong, allCommands func() *kong.Node, args []string, t *Terminal,
	locate func(error) error,
) error {
	out := &escaper{to: t.Out}
	t = &Terminal{
		Out:       out,
		Err:       &escaper{to: t.Err},
		Answers:   t.Answers,
		suggester: suggester{commands: sync.OnceValue(allCommands)},
	}
	exited := false // as after --help
	for _, o := range []kong.Option{
		kong.BindTo(ctx, (*context.Context)(nil)), kong.Bind(t), kong.Writers(t.Out, t.Err),
		kong.Exit(func(int) { exited = true }),
	} {
		if err := o.Apply(parser); err != nil {
			return err
		}
	}
	k, err := parser.Parse(args)
	if exited || out.failure() != nil {
		return out.failure()
	}
	if err != nil {
		if parse, ok := errors.AsType[*kong.ParseError](err); ok {
			k = parse.Context
		}
		return withHelpHint(k, locate(userinput.Mistake(PlainParseError(err.Error()))))
	}

	if err := announceTimeRange(t.Err, k); err != nil {
		return withHelpHint(k, err)
	}
	if err := k.Run(); err != nil {
		return t.completeError(Explain(withHelpHint(k, locate(err))))
	}
	return out.failure()
}

// ErrDrift means that a dry run has found differences.
var ErrDrift = errors.New("the tenant differs from the files; nothing was changed")

// Report prints an error, if there is one. It returns the exit code: 0 for success, 1 for a failure, 2 for a mistake in
// the command line, 4 for ErrDrift.
func Report(w io.Writer, err error) int {
	if err == nil {
		return 0
	}
	fmt.Fprintln(w, "edgerelay:", StripControl(strings.ReplaceAll(err.Error(), "\n", "; ")))
	if userinput.IsMistake(err) {
		return 2
	}
	if errors.Is(err, ErrDrift) {
		return 4
	}
	return 1
}

// withHelpHint adds the matching --help command to a mistake in the command line.
func withHelpHint(k *kong.Context, err error) error {
	if !userinput.IsMistake(err) {
		return err
	}
	command := "edgerelay"
	if k != nil && k.Selected() != nil && k.Selected().Name != "help" {
		command = CommandLine(k.Selected())
	}

	message := err.Error() + "; see "
	if strings.HasSuffix(err.Error(), "?") {
		message = err.Error() + " See "
	}
	return userinput.Mistake(message + command + " --help")
}

// CommandPath returns the words that select a command, such as webhooks create.
func CommandPath(node *kong.Node) []string {
	if node.Parent == nil {
		return nil
	}
	return append(CommandPath(node.Parent), node.Name)
}

// CommandLine returns the program's name and the words that select a command.
func CommandLine(node *kong.Node) string {
	return strings.Join(append([]string{"edgerelay"}, CommandPath(node)...), " ")
}
