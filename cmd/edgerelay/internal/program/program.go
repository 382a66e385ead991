// Package program is the tree of all commands of edgerelay, with their help and their completion in shells.
package program

import (
	"cmp"
	"context"
	"errors"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/alecthomas/kong"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/applycmd"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/bench"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/clustercmd"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/demo"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/eventcmd"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/importer"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/inboundcmd"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/plugincmd"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/servecmd"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/source"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/tenantcmd"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/webhookcmd"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/relay/server"
)

//go:generate go run ./generate

// commands is the tree of commands.
type commands struct {
	servecmd.FileFlag `embed:""`
	ShowVersion       versionFlag `name:"version" help:"Print the version."`
	HelpAll           helpAllFlag `help:"Show help with all commands and flags."`

	Serve servecmd.Serve `cmd:"" group:"run" help:"Start a node."`
	Demo  demo.Command   `cmd:"" group:"run" help:"Run a guided demo."`

	Publish eventcmd.Publish   `cmd:"" group:"publish" help:"Publish one event or a file of events."`
	Source  source.Command     `cmd:"" group:"publish" help:"Publish events from an outbox table or from Kafka."`
	Inbound inboundcmd.Inbound `cmd:"" group:"publish" help:"Receive the webhooks of Shopify, Stripe and others."`
	Events  eventcmd.Events    `cmd:"" group:"publish" help:"List, show, tail and erase events."`
	Listen  eventcmd.Listen    `cmd:"" group:"publish" help:"Forward live events to a local server."`

	Webhooks   webhookcmd.Webhooks `cmd:"" group:"manage" help:"Manage webhooks, read their logs and resend events."`
	EventTypes eventcmd.Types      `cmd:"" group:"manage" help:"Manage event types."`
	Plugins    plugincmd.Plugins   `cmd:"" group:"manage" help:"Manage plugins that transform deliveries."`
	Jobs       webhookcmd.Jobs     `cmd:"" group:"manage" help:"Watch and cancel resends and skips that run in the background."`
	Keys       tenantcmd.Keys      `cmd:"" group:"manage" help:"Create, list and revoke API keys."`
	Customers  tenantcmd.Customers `cmd:"" group:"manage" help:"List your customers."`
	Portal     tenantcmd.Portal    `cmd:"" group:"manage" help:"Let customers manage their own webhooks."`
	Tenants    tenantcmd.Tenants   `cmd:"" group:"manage" help:"Manage tenants and their settings."`
	Export     applycmd.Export     `cmd:"" group:"manage" help:"Write a tenant's configuration to YAML files."`
	Recipe     applycmd.Recipe     `cmd:"" group:"manage" help:"Write the files for apply that connect a service, such as Elasticsearch."`
	Apply      applycmd.Apply      `cmd:"" group:"manage" help:"Make a tenant match YAML files."`
	Import     importer.Command    `cmd:"" group:"manage" help:"Import event types and webhooks from Svix, Convoy or Outpost."`

	Cluster       clustercmd.Cluster `cmd:"" group:"operate" help:"Manage the cluster: nodes, partitions, backups."`
	Doctor        clustercmd.Doctor  `cmd:"" group:"operate" help:"Check nodes, cluster and webhooks for problems."`
	Configuration servecmd.Config    `cmd:"" name:"config" group:"operate" help:"Check a node's configuration file, or create one."`
	Audit         tenantcmd.Audit    `cmd:"" group:"operate" help:"List who changed what."`
	Bench         bench.Command      `cmd:"" group:"operate" help:"Measure the throughput and latency of this machine."`

	Help       helpCmd       `cmd:"" group:"other" help:"Show the help of a command."`
	Completion completionCmd `cmd:"" group:"other" help:"Print the completion script of a shell."`
	Version    versionCmd    `cmd:"" group:"other" help:"Print the version."`

	Complete             completeCmd       `cmd:"" name:"__complete" hidden:"" passthrough:""`
	CompilePlugin        plugincmd.Compile `cmd:"" hidden:""`
	bench.HiddenCommands `embed:""`
}

// Run runs a command line with the signals and standard streams of this process. It returns the exit code: that of
// cli.Report, or 3 for a node that was removed from its cluster. A service manager should not start such a node again.
func Run(args []string) int {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	// A second signal stops the program immediately. Signals within a second count as one,
	// because a terminal sends them to all processes, which pass them on.
	context.AfterFunc(ctx, func() { time.AfterFunc(time.Second, stop) })

	err := Execute(ctx, args, &cli.Terminal{Out: os.Stdout, Err: os.Stderr})
	code := cli.Report(os.Stderr, err)
	if errors.Is(err, server.ErrRemoved) {
		return 3
	}
	return code
}

// Execute runs a command line until the command ends or ctx does. The options are those of NewParser.
func Execute(ctx context.Context, args []string, t *cli.Terminal, options ...kong.Option) error {
	file, err := servecmd.ReadConfigFile(args)
	if err != nil && slices.Contains(args, "plugins") && slices.Contains(args, "test") {
		return userinput.Mistake(err.Error() + "; --config is for a node's settings, and --plugin-config for a plugin's")
	}
	if err != nil {
		return err
	}

	parser, err := NewParser(append(options,
		cli.OnlyCommand[commands](args), kong.Resolvers(kong.ResolverFunc(file.Resolve)), kong.Bind(file))...)
	if err != nil {
		return err
	}

	if needsHelp(parser.Model.Node, args) {
		args = append(args, "--help")
	}

	allCommands := func() *kong.Node {
		whole, _ := NewParser(options...) // only a mistake in the tags makes it fail
		return cmp.Or(whole, parser).Model.Node
	}
	return cli.Execute(ctx, parser, allCommands, args, t, file.WithLine)
}

// NewParser returns a parser of all commands. The options take precedence over the program's own.
func NewParser(options ...kong.Option) (*kong.Kong, error) {
	own := []kong.Option{
		kong.Name("edgerelay"),
		kong.Description("A self-hosted webhook gateway."),
		kong.PostBuild(arrangeHelp),
		kong.PostBuild(addExamples),
		kong.ExplicitGroups(groups),
		kong.ConfigureHelp(helpOptions),
		kong.Help(printShortHelp),
		cli.Vars,
	}
	return kong.New(&commands{}, slices.Concat(servecmd.ParserOptions(), own, options)...)
}
