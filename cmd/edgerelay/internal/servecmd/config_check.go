package servecmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/input/userinput"
)

// Config has the commands that check and create a configuration file.
type Config struct {
	Check  configCheckCmd  `cmd:"" help:"Check whether a node would start with a configuration file."`
	Sample configSampleCmd `cmd:"" help:"Print a configuration file that explains every setting."`
}

type configCheckCmd struct {
	File string `arg:"" optional:"" placeholder:"FILE" help:"Configuration file. Default: the one in EDGERELAY_CONFIG, or none."`
}

// Help explains what is checked.
func (configCheckCmd) Help() string {
	return `Lists every mistake that would keep a node from starting, with its line. Checks names and values of settings, keys and certificates, the data directory, and whether this machine has the addresses. The node may be running. Environment variables such as EDGERELAY_DATA_DIR take precedence over the file, as with serve. Exit code 1 if there are mistakes.

Run it as the user of the node, to find files that this user can't read.`
}

// Run prints the mistakes.
func (c *configCheckCmd) Run(ctx context.Context, k *kong.Context) error {
	path, err := cli.FindPath(c.File)
	if c.File == "" {
		path, err = configPath(k.Args)
	}
	if err != nil {
		return err
	}

	file, name := &ConfigFile{}, "the environment"
	if path != "" {
		name = userinput.Name(path)
		text, err := userinput.ReadUntrimmed(path)
		if err != nil {
			return err
		}
		if file, err = parseConfig(text); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		file.path = path
	}

	found := file.mistakes(ctx)
	file.printWarnings(k.Stderr)
	for _, m := range found {
		fmt.Fprintf(k.Stdout, "%s: %s\n", name, cli.StripControl(m.String()))
	}
	if len(found) > 0 {
		return errors.New("a node would not start with " + name)
	}
	fmt.Fprintln(k.Stdout, name, "is valid")
	return nil
}

// mistakes returns everything in the file that would keep a node from starting, by line. If there are wrong names or
// values, it stops there, because the other checks need the values.
func (c *ConfigFile) mistakes(ctx context.Context) []mistake {
	found := c.unknown
	node, err := c.parse([]string{"serve"})
	for err != nil {
		found = append(found, c.locate(err))
		wrong := c.flagIn(err.Error())
		if wrong == "" { // it is in the environment
			break
		}
		delete(c.texts, wrong) // the parser stops at the first wrong value
		node, err = c.parse([]string{"serve"})
	}
	if len(found) == 0 {
		for _, err := range node.Refusals(ctx) {
			found = append(found, c.locate(err))
		}
	}
	slices.SortStableFunc(found, func(a, b mistake) int { return a.line - b.line })
	return found
}

type configSampleCmd struct{}

// Run prints the file.
func (configSampleCmd) Run(k *kong.Context) error {
	_, err := io.WriteString(k.Stdout, Sample(Settings(k.Model.Node)))
	return err
}

const sampleStart = `# Settings of an edgerelay node. Lines that begin with # show the defaults: remove the # to change one.
# Flags of "edgerelay serve" and environment variables such as EDGERELAY_DATA_DIR take precedence over this file.
# After a change, run "edgerelay config check" with the name of this file.
`

// Sample returns a configuration file that explains every setting and changes none.
func Sample(settings []*kong.Flag) string {
	var b strings.Builder
	b.WriteString(sampleStart)
	group := ""
	for _, f := range settings {
		if f.Group.Title != group {
			group = f.Group.Title
			fmt.Fprintf(&b, "\n\n### %s\n", group)
		}
		help := strings.ReplaceAll(f.Help, "--", "") // the keys are the names without the dashes
		fmt.Fprintf(&b, "\n# %s\n#%s\n", strings.ReplaceAll(cli.Wrap(help, 118), "\n", "\n# "), yamlLine(f, defaultText(f)))
	}
	return b.String()
}
