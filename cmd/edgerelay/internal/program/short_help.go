package program

import (
	"cmp"
	_ "embed"
	"fmt"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
)

// mainNames has the subcommands or flags that --help shows of a command. --help-all shows the rest. A command without
// an entry shows all of its own.
var mainNames = map[string]string{
	"": "serve demo publish source inbound events listen webhooks event-types plugins keys portal tenants apply " +
		"import cluster doctor config version",
	"webhooks": "create list get update delete test logs stats failures resend skip rotate-secret",
	"plugins":  "new test push rollback list get pull delete",
	"cluster":  "status backup restore init-ca drain undrain remove pause resume",

	"serve": "config data-dir http-addr public-url admin-key-file tls-cert tls-key retention allow-destinations join",

	"plugins test": "plugin-config webhook cases event data event-id ordering-key customer channels",

	"webhooks create": "name url events customer since filter header rate-limit plugin",
	"webhooks update": "url events active paused filter add-header retry plugin clear dry-run",
	"webhooks list":   "text customer status limit",
	"webhooks resend": "missing failed waiting since until event per-second dry-run wait yes",
	"webhooks skip":   "since until event per-second dry-run wait yes",

	"inbound create":   "provider secret-file secret-later signature topic event-id ordering-key event-time plugin on-error",
	"inbound update":   "secret-file end-previous-secret topic event-id ordering-key event-time plugin on-error clear",
	"source kafka":     "topic group refused-topic event event-from unwrap id-from dsn-file metrics-addr",
	"tenants settings": "customer-plugin customer-filter customer-webhooks retry portal-name portal-logo portal-origins",
	"import svix":      "from token-file dry-run retry signature file",
	"import convoy":    "from project token-file dry-run retry signature",
	"import outpost":   "from tenant token-file dry-run retry signature",
	"bench":            "loads fanout deliveries nodes plugin data-dir output",
}

// examples has a paragraph for each command: "# " and the command, then the lines to show.
//
//go:embed examples.txt
var examples string

// addExamples puts the examples of each command before the rest of its description.
func addExamples(k *kong.Kong) error {
	for paragraph := range strings.SplitSeq(strings.TrimSpace(examples), "\n\n") {
		lines := strings.Split(paragraph, "\n")
		path := strings.Fields(strings.TrimPrefix(lines[0], "# edgerelay"))
		command, rest := findCommand(k.Model.Node, path)
		if len(rest) > 0 { // see cli.OnlyCommand
			continue
		}

		title := cli.Plural(len(lines[1:]), "Example:", "Examples:")
		command.Detail = strings.TrimSpace(title + "\n\n    " + strings.Join(lines[1:], "\n    ") + "\n\n" + command.Detail)
	}
	return nil
}

// printShortHelp prints the help of --help.
func printShortHelp(options kong.HelpOptions, k *kong.Context) error {
	command := cmp.Or(k.Selected(), k.Model.Node)
	hideIrrelevant(k)
	connection := hideAllButMain(command)

	if err := kong.DefaultHelpPrinter(options, k); err != nil {
		return err
	}

	if command.Parent != nil { // kong ends the help of the root with a similar line
		fmt.Fprintln(k.Stdout)
	}
	if len(connection) > 0 {
		fmt.Fprintf(k.Stdout, "Common flags: %s.\n", strings.Join(connection, ", "))
	}
	_, err := fmt.Fprintf(k.Stdout, "Run \"%s --help-all\" for all %sflags.\n",
		cli.CommandLine(command), cli.Unless(command.Leaf(), "commands and "))
	return err
}

// hideAllButMain hides what --help leaves out. It returns the names of the connection's flags, which it hides too.
func hideAllButMain(command *kong.Node) (connection []string) {
	names := strings.Fields(mainNames[strings.Join(cli.CommandPath(command), " ")])
	isMain := func(name string) bool { return len(names) == 0 || slices.Contains(names, name) }

	for _, child := range command.Children {
		child.Hidden = child.Hidden || !isMain(child.Name)
	}

	for _, f := range slices.Concat(command.AllFlags(true)...) {
		connects := f.Group != nil && f.Group.Key == "connection"
		if connects {
			connection = append(connection, "--"+f.Name)
		}

		f.Hidden = connects || !isMain(f.Name) || f.Name == "help" || f.Name == "help-all"
		f.Group = nil // a short list needs no headings
	}
	return connection
}
