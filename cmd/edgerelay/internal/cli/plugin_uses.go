package cli

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/input/userinput"
	"github.com/omnisales/edgerelay/sdk/client"
)

// CompletePlugins gives the plugins that were named without a config the settings that they have now.
func CompletePlugins(current, given []client.PluginUse) error {
	for i, use := range given {
		stored := usesOf(current, use.Name)
		if use.Config != nil || len(stored) == 0 {
			continue
		}

		differs := func(u client.PluginUse) bool { return !bytes.Equal(u.Config, stored[0].Config) }
		if slices.ContainsFunc(stored, differs) {
			return userinput.Mistake("this plugin is used with several configurations: write " + use.Name +
				"=CONFIG, or ={} for none")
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

// AddPlugins adds the plugins of an owner that the list of a flag leaves out, and the values of on_error that it resets.
func (l *Losses) AddPlugins(owner, flag string, stored, given []client.PluginUse) {
	if len(given) == 0 {
		return
	}

	for i, use := range stored {
		kept := usesOf(given, use.Name)
		occurrence := len(usesOf(stored[:i], use.Name))
		switch {
		case occurrence >= len(kept):
			l.Add(owner, []string{"the plugin " + use.Name}, flag+" replaces the whole list")
		case kept[occurrence].OnError == "" && use.OnError != "retry":
			l.Add("the plugin "+use.Name, []string{"on_error=" + use.OnError}, "append it to "+flag+" to keep it")
		}
	}
}
