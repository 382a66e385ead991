package plugincmd

import (
	"context"
	"fmt"
	"strings"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/userinput"
	"github.com/omnisales/edgerelay/sdk/client"
)

type pluginRollbackCmd struct {
	Name string `arg:"" name:"plugin" help:"Name of the plugin."`
	To   int    `placeholder:"VERSION" help:"Version to go back to. Default: the one before the newest."`
	PushFlags
}

// Run pushes an earlier version, and offers to resend the events since the version that it replaces.
func (c *pluginRollbackCmd) Run(ctx context.Context, s *cli.Session) error {
	if name, version, found := strings.Cut(c.Name, "@"); found {
		return userinput.Mistake(fmt.Sprintf("to go back to %s, write %s --to %s", c.Name, name, version))
	}

	replaced, err := s.GetPlugin(ctx, c.Name)
	if err != nil {
		return err
	}
	target, err := c.target(ctx, s, replaced)
	if err != nil {
		return err
	}
	module, mediaType, err := s.PullPlugin(ctx, ref(target))
	if err != nil {
		return err
	}

	fmt.Fprintf(s.Err, "Rolling back from %s to the code of %s.\n", ref(replaced), ref(target))
	file := &cli.PluginFile{Name: c.Name, MediaType: mediaType, Content: module}
	p, preview, err := c.push(client.IfMatch(ctx, replaced.ETag), s, file)
	if p == nil {
		return err
	}
	if p.Version == replaced.Version { // a script gets the current engine, so two checksums can stand for one script
		return fmt.Errorf("%s has the same code as %s: choose another version with --to", ref(target), ref(replaced))
	}
	if err := showPushed(s, p, preview); err != nil {
		return err
	}

	if left, err := s.GetPlugin(ctx, ref(replaced)); err == nil && len(usersOf(left)) > 0 {
		s.Warn(fmt.Sprintf("%s is still used where it is named with its version: %s",
			ref(left), strings.Join(usersOf(left), ", ")))
	}
	s.OfferResends(ctx, correctedWebhooks(p, preview), replaced.CreatedAt)
	return nil
}

// target returns the version of --to, or else the newest that differs from the current one.
func (c *pluginRollbackCmd) target(ctx context.Context, s *cli.Session, current *client.Plugin) (*client.Plugin, error) {
	for p, err := range s.ListPluginVersions(ctx, c.Name) {
		if err != nil {
			return nil, err
		}

		isPrevious := c.To == 0 && p.Version < current.Version && p.SHA256 != current.SHA256
		if isPrevious || p.Version == c.To {
			return p, nil
		}
	}

	if c.To != 0 {
		return nil, fmt.Errorf("--to: there is no version %d; %s lists them", c.To, s.Command("plugins", "list", c.Name))
	}
	return nil, fmt.Errorf("%s has no earlier version to go back to", ref(current))
}
