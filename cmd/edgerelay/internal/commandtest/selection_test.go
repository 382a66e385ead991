package commandtest_test

import (
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/alecthomas/kong"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli/clitest"
	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/program"
	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// helpOfSelector recognizes a flag that selects by its help, so that a new flag is tested too.
var helpOfSelector = regexp.MustCompile(`^(Only|Erase|Start|End|Deliveries|Tenant|Time window|Id of an|Name or id)\b`)

// twoValues returns values that the parser accepts for a flag or argument.
func twoValues(v *kong.Value) []string {
	switch {
	case v.Enum != "":
		return v.EnumSlice()
	case v.Tag.Type == "existingfile":
		return []string{"main_test.go", "selection_test.go"}
	case v.Tag.PlaceHolder == "TIME":
		return []string{"1h", "2h"}
	}
	return []string{"500", "502"}
}

// requiredWords returns the shortest command line of a command, or nil if the command has no cli.Session.
func requiredWords(command *kong.Node) []string {
	words := cli.CommandPath(command)
	for _, argument := range command.Positional {
		if argument.Required {
			words = append(words, twoValues(argument)[0])
		}
	}

	has := map[string]bool{}
	for _, f := range slices.Concat(command.AllFlags(true)...) {
		has[f.Name] = true
		if f.Required {
			words = append(words, "--"+f.Name, twoValues(f.Value)[0])
		}
	}
	if !has["server"] || !has["output"] {
		return nil
	}
	return words
}

func TestEverySelectorRefusesEmptyAndRepeatedValues(t *testing.T) {
	parser, err := program.NewParser()
	if err != nil {
		t.Fatal(err)
	}

	tested := map[*kong.Flag]bool{}
	for _, command := range parser.Model.Leaves(true) {
		words := requiredWords(command)
		if command.Name == "leader-zones" {
			words = append(words, "--any")
		}

		for _, f := range slices.Concat(command.AllFlags(true)...) {
			needsTarget := command.Name == "backup" && f.Name != "verify"
			if words == nil || needsTarget || tested[f] || f.IsBool() || !helpOfSelector.MatchString(f.Help) {
				continue
			}
			tested[f] = true

			flag := "--" + f.Name
			refused := func(message string, flags ...string) {
				r := clitest.Local(t, slices.Concat(words, flags)...)
				if r.Code != 2 || !regexp.MustCompile(flag+message).MatchString(r.Err) {
					t.Errorf("%q %q: exit code %d: %s", words, flags, r.Code, r.Err)
				}
			}

			isSetting := words[0] == "webhooks" && (f.Name == "filter" || f.Name == "channels")
			if !isSetting {
				refused(`.*(empty|required|"")`, flag, "")
			}
			if values := twoValues(f.Value); !f.IsCumulative() {
				refused(":? takes one value", flag, values[0], flag+"="+values[1])
			}
		}
	}
	if len(tested) < 50 {
		t.Errorf("only %d flags were tested", len(tested))
	}
}

func TestSelectionIsWhatWasTyped(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		w := n.Subscribe(t, servertest.Respond(t, 422, ""), `,"max_retries":1`)
		clitest.Run(t, n.URL, "publish", "order.created", "-d{}", "--id=e1", "--customer=", "--ordering-key=").Want(t, 0)

		var row []string
		servertest.Eventually(t, "the failure", func() bool {
			out := clitest.Run(t, n.URL, "webhooks", "failures", w.ID).Out
			row = regexp.MustCompile(`(fail_\w+) +failed +(\S+ \S+)`).FindStringSubmatch(out)
			return row != nil
		})
		id := row[1]
		printed := row[2]
		day := printed[:len(time.DateOnly)]

		for _, c := range []struct {
			args []string
			code int
			want string
		}{
			{[]string{"--since", printed, "--until", printed}, 0, "1 delivery"},
			{[]string{"--since", "1737023400", "--until", "1737023400"}, 0, "0 deliveries"},
			{[]string{"--all", "--error", "rule_item_success: no; the item's result is {}"}, 0, "ignores the item's result"},
			{[]string{"--since", day}, 0, "time range: " + day + " 00:00:00 "},
			{[]string{"--until", day}, 0, "to include that day"},
			{[]string{"--since", day, "--until", day}, 2, "--until '" + day + " 23:59:59'"},
			{[]string{"--since=0", "--event=order.*", "--event", "order.*"}, 0, "1 delivery"},
			{[]string{"--all", "--response-code", "0"}, 2, "not an HTTP status"},
			{[]string{"--all", "--event="}, 2, "--event is empty"},
			{[]string{id, ""}, 2, "> is empty"},
			{[]string{id, "e1"}, 2, `"e1" is not an id`},
			{[]string{"--", id, id, "fail_0"}, 0, "ignored 1 of 2 ids"},
		} {
			dismiss := append([]string{"webhooks", "dismiss", w.ID, "--dry-run"}, c.args...)
			clitest.Run(t, n.URL, dismiss...).Want(t, c.code, c.want)

			resend := append([]string{"webhooks", "resend", w.ID, "--failed", "--dry-run"}, c.args...)
			resend = slices.DeleteFunc(resend, func(arg string) bool { return arg == "--all" })
			clitest.Run(t, n.URL, resend...).Want(t, c.code, c.want)
		}

		clitest.Run(t, n.URL, "webhooks", "resend", w.ID, "", "--since", "1h").Want(t, 2, "<id> is empty")
		clitest.Run(t, n.URL, "events", "get", "e1", "--ordering-key", "").Want(t, 0)
		if r := clitest.Run(t, n.URL, "events", "list", "--since", "1h", "-ojson").Want(t, 0); r.Err != "" {
			t.Errorf("JSON comes with %q", r.Err)
		}
	})
}

type fullDisk struct{}

func (fullDisk) Write([]byte) (int, error) { return 0, syscall.ENOSPC }

func TestUnwritableOutputIsAnError(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		for _, line := range []string{
			"events list", "webhooks list -o json", "cluster status", "version", "--version", "--help", "completion bash",
		} {
			var errs strings.Builder
			code := clitest.Execute(t.Context(), n.URL, &cli.Terminal{Out: fullDisk{}, Err: &errs}, strings.Fields(line)...)
			if code != 1 || !strings.Contains(errs.String(), "the output is incomplete") {
				t.Errorf("%s: exit code %d: %s", line, code, &errs)
			}
		}
	})
}

func TestReaderRefusesAnEmptyTenant(t *testing.T) {
	for _, reader := range []string{"postgres", "mysql"} {
		clitest.Run(t, "http://127.0.0.1:9", "source", reader, "--tenant", "").Want(t, 2, "--tenant is empty")
	}
}
