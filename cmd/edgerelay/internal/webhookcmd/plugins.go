package webhookcmd

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/cli"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/userinput"
	"github.com/omnisales/edgerelay/sdk/client"
)

type useCurrentPluginsCmd struct {
	ID     string `arg:"" name:"webhook" help:"Name or id of the webhook."`
	DryRun bool   `help:"Change nothing, and show whether deliveries wait with older plugins."`
}

// Run moves the waiting deliveries.
func (c *useCurrentPluginsCmd) Run(ctx context.Context, s *cli.Session) error {
	id, err := s.WebhookID(ctx, c.ID)
	if err != nil {
		return err
	}

	r, err := s.UseCurrentPlugins(ctx, id, c.DryRun)
	if err != nil {
		return err
	}

	return s.Print(r.Answer, func(w io.Writer) {
		waiting := fmt.Sprint(r.Pending, " waiting ", cli.Plural(r.Pending, "delivery", "deliveries"))
		switch {
		case !r.OlderPlugins:
			fmt.Fprintf(w, "%s, none with older plugins\n", waiting)
		case c.DryRun:
			fmt.Fprintf(w, "%s would use the current plugins. Nothing was changed\n", waiting)
		default:
			fmt.Fprintf(w, "%s will use the current plugins. Retries keep their times\n", waiting)
		}
	})
}

// completePlugins gives the plugins that were named without a config the settings that they have in the webhook.
func completePlugins(current, given []client.PluginUse) error {
	for i, use := range given {
		stored := usesOf(current, use.Name)
		if use.Config != nil || len(stored) == 0 {
			continue
		}

		differs := func(u client.PluginUse) bool { return !bytes.Equal(u.Config, stored[0].Config) }
		if slices.ContainsFunc(stored, differs) {
			return userinput.Mistake("the webhook has this plugin with several configurations: write --plugin " +
				use.Name + "=CONFIG, or ={} for none")
		}

		occurrence := min(len(usesOf(given[:i], use.Name)), len(stored)-1)
		given[i].Config = stored[occurrence].Config
		given[i].OnError = cmp.Or(use.OnError, stored[occurrence].OnError)
	}
	return nil
}

// usesOf returns the entries of a chain that have the plugin of ref, in any version.
func usesOf(chain []client.PluginUse, ref string) (uses []client.PluginUse) {
	wanted, _, _ := relay.SplitRef(ref)
	for _, use := range chain {
		if name, _, _ := relay.SplitRef(use.Name); name == wanted {
			uses = append(uses, use)
		}
	}
	return uses
}
