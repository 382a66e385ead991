package cli

import (
	"regexp"
	"slices"
	"strings"

	"github.com/alecthomas/kong"
)

// suggester makes suggested commands reach the same node and tenant as the command that runs. It never repeats the API
// key. The zero value adds nothing.
type suggester struct {
	commands func() *kong.Node // all of them, because the parser may have only the one that runs
	node     []string          // flags and their values
	tenant   []string
}

// repeatFlags notes which flags of a command line choose the node and the tenant.
func (s *suggester) repeatFlags(k *Parsed, f *NodeFlags, tenant string) {
	given := func(flag string) bool {
		return slices.ContainsFunc(k.Args, func(arg string) bool { return strings.HasPrefix(arg+"=", flag+"=") })
	}

	*s = suggester{commands: s.commands}
	hasPassword := strings.Contains(f.Server, "@")
	if given("--server") && !hasPassword {
		s.node = append(s.node, "--server", Unquote(f.Server))
	}
	if given("--server-ca") {
		s.node = append(s.node, "--server-ca", f.ServerCA)
	}

	if tenant := Unquote(tenant); tenant != "" {
		s.tenant = []string{"--tenant", tenant}
	}
}

// Command returns a command line that a user can paste. args follow the program's name.
func (s *suggester) Command(args ...string) string {
	return ShellJoin(slices.Concat([]string{"edgerelay"}, args, s.tenant, s.node)...)
}

var commandInText = regexp.MustCompile(`\bedgerelay( [a-z][a-z-]*){1,2}`)

// CompleteCommands is Command for the commands in a message. It puts the flags after the name of each command, because
// a sentence doesn't show where its command ends.
func (s *suggester) CompleteCommands(message string) string {
	flags := s.node
	if !strings.Contains(message, " --tenant ") {
		flags = slices.Concat(s.tenant, s.node)
	}
	if len(flags) == 0 {
		return message
	}

	return commandInText.ReplaceAllStringFunc(message, func(text string) string {
		words := strings.Fields(text)
		n := s.clientCommand(words)
		if n == 0 || strings.Contains(message, text+" --help") {
			return text
		}
		if words[1] == "tenants" { // they are suggested because the tenant is wrong
			return ShellJoin(slices.Insert(words, n, s.node...)...)
		}
		return ShellJoin(slices.Insert(words, n, flags...)...)
	})
}

// clientCommand returns how many words, with the program's name, select a command that has a Connection, or 0.
func (s *suggester) clientCommand(words []string) int {
	node := s.commands()
	connects := false
	for i, word := range words[1:] {
		child := slices.IndexFunc(node.Children, func(n *kong.Node) bool { return n.Name == word })
		if child < 0 {
			break
		}

		node = node.Children[child]
		connects = connects || slices.ContainsFunc(node.Flags, func(f *kong.Flag) bool {
			return slices.Contains(f.Envs, Variable("tenant"))
		})
		if node.Leaf() && connects {
			return i + 2
		}
	}
	return 0
}

// completeError applies CompleteCommands to the message of an error.
func (s *suggester) completeError(err error) error {
	if message := s.CompleteCommands(err.Error()); message != err.Error() {
		return &completedError{message, err}
	}
	return err
}

// completedError keeps the error that decides the exit code.
type completedError struct {
	message string
	cause   error
}

func (e *completedError) Error() string { return e.message }
func (e *completedError) Unwrap() error { return e.cause }

var plainWord = regexp.MustCompile(`^[\w@%+:,./-]+$`)

// ShellJoin returns a command line from which a POSIX shell reads these words.
func ShellJoin(words ...string) string {
	quoted := slices.Clone(words)
	for i, word := range words {
		if !plainWord.MatchString(word) {
			quoted[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
	}
	return strings.Join(quoted, " ")
}
