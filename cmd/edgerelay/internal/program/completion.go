package program

import (
	"bytes"
	"context"
	_ "embed"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kong"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/sdk/client"
)

// Completion works as in other programs: a short script for each shell asks the program for the candidates. The
// candidates come from kong's model, so they are always up to date. The existing completion libraries for kong have had
// no release since 2023.

//go:embed completion.bash
var bashCompletion string

//go:embed completion.zsh
var zshCompletion string

//go:embed completion.fish
var fishCompletion string

type completionCmd struct {
	Shell string `arg:"" enum:"bash,zsh,fish" help:"bash, zsh or fish."`
}

// Help shows how to load the script.
func (completionCmd) Help() string {
	return `Each example loads the completions in every new shell of its kind.`
}

// Run prints the script.
func (c *completionCmd) Run(t *cli.Terminal) error {
	_, err := fmt.Fprint(t.Out, map[string]string{"bash": bashCompletion, "zsh": zshCompletion, "fish": fishCompletion}[c.Shell])
	return err
}

// completeCmd prints the candidates for the last word, one per line, with a description after a tab. The candidate
// ":files" tells the shell to complete file names.
type completeCmd struct {
	Words []string `arg:"" optional:""`
}

// Run prints the candidates.
func (c *completeCmd) Run(ctx context.Context, k *kong.Context) error {
	// A shell waits for this: a node that does not respond must not block it.
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	l := typedLine{ctx: ctx, command: k.Model.Node, given: map[string]string{}}
	var out bytes.Buffer
	for _, candidate := range l.complete(c.Words) {
		fmt.Fprintln(&out, candidate)
	}
	_, err := k.Stdout.Write(out.Bytes())
	return err
}

// typedLine is a command line up to the cursor.
type typedLine struct {
	ctx       context.Context
	command   *kong.Node
	arguments int
	flag      *kong.Flag        // the flag whose value is the next word; nil: none
	given     map[string]string // flags with their values
}

const completeFiles = ":files"

func (l *typedLine) complete(words []string) []string {
	if len(words) == 0 {
		words = []string{""}
	}
	last := len(words) - 1
	for _, word := range words[:last] {
		l.read(word)
	}
	word := words[last]
	name, value, assigned := strings.Cut(word, "=")
	switch {
	case l.flag != nil: // bash passes = as a separate word
		return l.values(l.flag.Value, strings.TrimPrefix(word, "="), "")
	case assigned && l.find(name) != nil:
		return l.values(l.find(name).Value, value, name+"=")
	case strings.HasPrefix(word, "-"):
		return l.flags(word)
	case !l.command.Leaf():
		return l.subcommands(word)
	case len(l.command.Positional) == 0:
		return nil
	}
	position := min(l.arguments, len(l.command.Positional)-1)
	if position < l.arguments && !l.command.Positional[position].IsCumulative() {
		return nil
	}
	return l.values(l.command.Positional[position], word, "")
}

func (l *typedLine) read(word string) {
	name, value, assigned := strings.Cut(word, "=")
	switch flag := l.find(name); {
	case word == "=":
	case l.flag != nil:
		l.given[l.flag.Name], l.flag = word, nil
	case flag != nil:
		if l.given[flag.Name] = value; !assigned && !flag.IsBool() {
			l.flag = flag
		}
	case strings.HasPrefix(word, "-"):
	case subcommand(l.command, word) != nil:
		if l.command.Parent != nil || word != "help" { // the words after help are commands
			l.command = subcommand(l.command, word)
		}
	default:
		l.arguments++
	}
}

func (l *typedLine) find(name string) *kong.Flag {
	for _, level := range l.command.AllFlags(false) {
		for _, f := range level {
			if name == "--"+f.Name || f.Short != 0 && name == "-"+string(f.Short) {
				return f
			}
		}
	}
	return nil
}

func (l *typedLine) flags(prefix string) (all []string) {
	for _, level := range l.command.AllFlags(true) {
		for _, f := range level {
			_, given := l.given[f.Name]
			if rootOnly := f.Name == "config" && l.command.Name != "serve" || f.Name == "version" && l.command.Parent != nil; rootOnly || given && !f.IsCumulative() {
				continue
			}
			names := []string{"--" + f.Name}
			if f.Tag.Negatable != "" {
				names = append(names, "--no-"+f.Name)
			}
			for _, name := range names {
				all = appendCandidate(all, prefix, name, f.Help)
			}
		}
	}
	return all
}

func (l *typedLine) subcommands(prefix string) (all []string) {
	for _, child := range l.command.Children {
		if !child.Hidden {
			all = appendCandidate(all, prefix, child.Name, child.Help)
		}
	}
	return all
}

// values returns the candidates for the value of a flag or argument. before is the part of the same word in front of
// the value.
func (l *typedLine) values(v *kong.Value, prefix, before string) (all []string) {
	if at := strings.LastIndex(prefix, ","); at >= 0 && v.IsCumulative() {
		before, prefix = before+prefix[:at+1], prefix[at+1:]
	}
	add := func(name, help string) { all = appendCandidate(all, before+prefix, before+name, help) }
	fromNode := func(list func(*client.Client, func(name, help string))) {
		if c, err := l.client(); err == nil {
			list(c, add)
		}
	}
	switch {
	case v.Enum != "":
		for _, value := range v.EnumSlice() {
			if value != "" {
				add(value, "")
			}
		}
	case v.Name == "webhook":
		fromNode(l.webhooks)
	case v.Name == "endpoint" && v.Flag == nil:
		fromNode(l.inboundEndpoints)
	case v.Name == "event" || v.Name == "events" || v.Name == "event-type":
		fromNode(l.eventTypes)
	case v.Tag.Type != "" || strings.Contains(v.Tag.PlaceHolder, "FILE"):
		return []string{completeFiles}
	}
	return all
}

// plainWord matches words that no shell requires to be quoted.
var plainWord = regexp.MustCompile(`^[\pL\pN][\pL\pN._+-]*$`)

// webhooks adds the names of the webhooks. A webhook whose name isn't a plain word is added by its id.
func (l *typedLine) webhooks(c *client.Client, add func(name, help string)) {
	names := map[string]int{}
	var found []*client.Webhook
	for w, err := range c.ListWebhooks(l.ctx) {
		if err != nil || len(found) == 1000 {
			break
		}
		found = append(found, w)
		names[w.Name]++
	}
	for _, w := range found {
		if names[w.Name] == 1 && plainWord.MatchString(w.Name) {
			add(w.Name, w.URL)
		} else {
			add(w.ID, w.Name)
		}
	}
}

func (l *typedLine) inboundEndpoints(c *client.Client, add func(name, help string)) {
	for in, err := range c.ListInbound(l.ctx) {
		if err == nil {
			add(in.Name, in.Provider)
		}
	}
}

func (l *typedLine) eventTypes(c *client.Client, add func(name, help string)) {
	for t, err := range c.ListEventTypes(l.ctx) {
		if err != nil {
			return
		}
		add(t.Name, t.Description)
	}
}

// client returns a client of the node that the command line selects.
func (l *typedLine) client() (*client.Client, error) {
	value := func(flag string) string {
		if v, ok := l.given[flag]; ok {
			return v
		}
		return os.Getenv(cli.Variable(flag))
	}

	node := cli.NodeFlags{Server: value("server"), ServerCA: value("server-ca"), APIKey: value("api-key")}
	return node.Client(value("tenant"), client.Options{Retries: -1})
}

func appendCandidate(all []string, prefix, name, help string) []string {
	if !strings.HasPrefix(name, prefix) || slices.Contains(all, name) {
		return all
	}
	help, _, _ = strings.Cut(cli.StripControl(help), ". ")
	if help == "" {
		return append(all, name)
	}
	return append(all, name+"\t"+strings.TrimSuffix(help, "."))
}
