package plugincmd

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/sdk/client"
)

type pluginRollbackCmd struct {
	Name string `arg:"" name:"plugin" help:"Name of the plugin."`
	To   int    `placeholder:"VERSION" help:"Version to go back to. Default: the one before the newest."`
	PushFlags
}

// Run pushes an earlier version, and offers to resend the events that have not arrived since it was replaced.
func (c *pluginRollbackCmd) Run(ctx context.Context, s *cli.Session) error {
	if name, version, found := strings.Cut(c.Name, "@"); found {
		return userinput.Mistake(fmt.Sprintf("to go back to %s, write %s --to %s", c.Name, name, version))
	}

	replaced, err := s.GetPlugin(ctx, c.Name)
	if err != nil {
		return err
	}
	target, until, err := c.target(ctx, s, replaced)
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
		s.Warn(fmt.Sprintf("these name %s in their settings, and still use it: %s",
			ref(left), strings.Join(usersOf(left), ", ")))
	}
	s.OfferResends(ctx, p.UsedBy, until)
	return nil
}

// target returns the version of --to, or else the newest that differs from the current one. until is when the version
// after it was uploaded.
func (c *pluginRollbackCmd) target(
	ctx context.Context, s *cli.Session, current *client.Plugin,
) (_ *client.Plugin, until time.Time, _ error) {
	for p, err := range s.ListPluginVersions(ctx, c.Name) {
		if err != nil {
			return nil, until, err
		}

		isPrevious := c.To == 0 && p.Version < current.Version && p.SHA256 != current.SHA256
		if isPrevious || p.Version == c.To {
			return p, until, nil
		}
		until = p.CreatedAt
	}

	if c.To != 0 {
		list := s.Command("plugins", "list", c.Name)
		return nil, until, fmt.Errorf("--to: there is no version %d; %s lists them", c.To, list)
	}
	return nil, until, fmt.Errorf("%s has no earlier version to go back to", ref(current))
}
