package clustercmd

import (
	"context"
	"fmt"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/health/remedy"
	"github.com/omnisales/edgerelay/sdk/client"
)

// keepConfig warns that --plugin replaces the whole chain.
const keepConfig = "With --plugin, repeat the configuration and all plugins that edgerelay webhooks get shows. The admin UI keeps them"

// scripts reports the scripts that webhooks use with an earlier engine. These are only hints, so errors are ignored.
func (c *tenantCheck) scripts(ctx context.Context) {
	if len(c.plugins) == 0 {
		return
	}
	named := map[string][]int{} // the versions that webhooks name, by plugin
	for ref := range c.plugins {
		if name, version, _ := relay.SplitRef(ref); version > 0 {
			named[name] = append(named[name], version)
		}
	}
	for newest, err := range c.ListPlugins(ctx) {
		if err != nil {
			return
		}
		advice := "To upload it again, run "
		if len(named[newest.Name]) > 0 {
			advice = "Upload it again, and then name the new version in its webhooks. " + keepConfig + ". To upload it, run "
		}
		ref := fmt.Sprintf("%s@%d", newest.Name, newest.Version)
		pull := remedy.Command(c.name, "plugins pull", ref)
		c.script(newest, advice+pull+" && "+remedy.Command(c.name, "plugins push", ref+".js"))

		// The list has only the newest versions. Uploading an earlier one would replace the newest one in all webhooks.
		if slices.ContainsFunc(named[newest.Name], func(version int) bool { return version != newest.Version }) {
			for p, err := range c.ListPluginVersions(ctx, newest.Name) {
				if err == nil && p.Version != newest.Version {
					c.script(p, "Name a version in its webhooks that was uploaded to this release. "+keepConfig)
				}
			}
		}
	}
}

func (c *tenantCheck) script(p *client.Plugin, advice string) {
	if p.OldEngine && len(p.UsedBy) > 0 {
		c.add("plugin "+p.Name, "warning", "%s runs with the JavaScript engine of an earlier release. The current one is faster. %s",
			fmt.Sprintf("%s@%d", p.Name, p.Version), advice)
	}
}
