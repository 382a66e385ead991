package program_test

import (
	"io"
	"net/http"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/program"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

func mustParser(t *testing.T, options ...kong.Option) *kong.Kong {
	t.Helper()
	parser, err := program.NewParser(options...)
	if err != nil {
		t.Fatal(err)
	}
	return parser
}

// traceFlag parses a command with one flag, without running it.
func traceFlag(parser *kong.Kong, command *kong.Node, flag string) error {
	k, err := kong.Trace(parser, append(cli.CommandPath(command), flag))
	if err != nil {
		return err
	}
	return k.Error
}

func TestEveryClientCommandTakesATenant(t *testing.T) {
	parser := mustParser(t)
	for _, command := range parser.Model.Leaves(true) {
		if traceFlag(parser, command, "--api-key=k") != nil {
			continue
		}

		if err := traceFlag(parser, command, "--tenant=shop"); err != nil {
			t.Errorf("%s: %v", command.Path(), err)
		}
	}
}

func TestEveryFlagForATimeTakesAUnit(t *testing.T) {
	nameOfTime := regexp.MustCompile(`(^|-)(timeout|delay|wait|after|for|grace|since|until|at|in|seconds|ms)$`)
	helpOfTime := regexp.MustCompile(`(?i)in (milli)?seconds|unix seconds|duration|how long`)

	parser := mustParser(t)
	for _, command := range parser.Model.Leaves(false) {
		for _, f := range command.Flags {
			isTime := nameOfTime.MatchString(f.Name) || helpOfTime.MatchString(f.Help)
			if !isTime || f.IsBool() || f.Target.Kind() == reflect.String {
				continue
			}

			if err := traceFlag(parser, command, "--"+f.Name+"=10s"); err != nil {
				t.Errorf("%s: %v", command.Path(), err)
			}
		}
	}
}

func TestHelpCompletionAndErrorsShowNoFormerWords(t *testing.T) {
	former := regexp.MustCompile(`--store|_STORE|\(stores?\)|\b(a|every|all) stores?\b|[^-]dead\b|disabled|breaker_open|` +
		`\b(pending|retrying|queued|filtered|dropped|missed|on.hold|trial|quarantined)\b`)

	var shown strings.Builder
	parser := mustParser(t)
	for _, command := range parser.Model.Leaves(true) {
		shown.Reset()
		path := cli.CommandPath(command)
		shown.WriteString(helpOf(t, command, "--help-all"))
		shown.WriteString(strings.Join(program.CompleteFlags(command), "\n"))
		if statuses, ok := program.CompleteValues(command, "--status"); ok {
			shown.WriteString(strings.Join(statuses, "\n"))

			args := slices.Concat(path, slices.Repeat([]string{"w"}, len(command.Positional)), []string{"--status=x"})
			shown.WriteString(clitest.Local(t, args...).Want(t, 2, "--status must be one of").Err)
		}

		if word := former.FindString(shown.String()); word != "" {
			t.Errorf("%s shows %q", command.Path(), word)
		}
	}
}

// A node gets the tenant in the header that every release knows.
func TestWaysToNameTheTenant(t *testing.T) {
	// The server is both an Outpost without destinations and a node, whose errors repeat the tenant.
	server := servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/topics" || r.URL.Path == "/tenants/acme/destinations" {
			io.WriteString(w, "[]")
			return
		}

		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusForbidden)
		io.WriteString(w, `{"error":{"code":"forbidden","message":"got `+r.Header.Get("Edgerelay-Tenant")+`"}}`)
	}))
	t.Setenv("EDGERELAY_SERVER", server.URL)
	t.Setenv("OUTPOST_TOKEN", "token")

	export := t.TempDir() + "/svix.json"
	clitest.WriteFile(t, export, `{"eventTypes":[{"name":"invoice.paid","description":"Paid"}]}`)
	svix := "import svix --file " + export
	outpost := "import outpost --tenant acme --from " + server.URL

	for _, c := range []struct{ line, variable string }{
		{"webhooks list --tenant shop", "a"},
		{"webhooks list", "shop"},
		{svix + " --tenant shop", "a"},
		{svix, "shop"},
		{outpost + " --into-tenant shop", "a"},
		{outpost, "shop"},
	} {
		t.Setenv("EDGERELAY_TENANT", c.variable)
		if got := clitest.Local(t, strings.Fields(c.line)...); !strings.Contains(got.Err, "got shop") {
			t.Errorf("%+v: %s", c, got.Err)
		}
	}
}

func TestRemovedVariableIsNotIgnored(t *testing.T) {
	t.Setenv("EDGERELAY_SERVER", clitest.NoNode)
	t.Setenv("EDGERELAY_STORE", "shop")

	for _, line := range []string{"webhooks list", "publish order.created", "import svix --from " + clitest.NoNode} {
		clitest.Local(t, strings.Fields(line)...).Want(t, 2, "set EDGERELAY_TENANT")
	}
}

// Every command that replaces a route exists.
func TestCommandsOfRoutes(t *testing.T) {
	parser, err := program.NewParser()
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range cli.RouteCommands {
		if node, _ := program.FindCommand(parser.Model.Node, strings.Fields(r.Command)); !node.Leaf() {
			t.Errorf("%s is not a command", r.Command)
		}
	}
}
