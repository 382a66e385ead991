package webhooks

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/dryrun"
	"github.com/omnisales/edgerelay/relay/internal/api/secrets"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// shownHeaders returns a webhook's headers. It decrypts their values only if the request's key may see them.
func (h Handler) shownHeaders(w *relay.Webhook) (map[string]string, error) {
	shown := make(map[string]string, len(w.Headers))
	for name, sealed := range w.Headers {
		shown[name] = ""
		if !h.SeesSecrets() {
			continue
		}

		value, err := secrets.Open(h.Node, w, "header:"+name, sealed)
		if err != nil {
			return nil, fmt.Errorf("open header: %w", err)
		}
		shown[name] = string(value)
	}
	return shown, nil
}

// storedHeader returns the stored value of a header that was sent masked. The case of its name does not matter.
func (in *Input) storedHeader(name string) (string, error) {
	for was, sealed := range in.Webhook.Headers {
		if strings.EqualFold(was, name) {
			value, err := secrets.Open(in.Node, in.Webhook, "header:"+was, sealed)
			return string(value), err
		}
	}
	return "", errNothingStored("headers." + name)
}

// settingsJSON.maskSecrets calls one of the next three functions for each field with x-secret.

func maskText(string) string { return secrets.Mask }

func maskURL(url string) string {
	if url == "" {
		return ""
	}
	return destination.MaskURL(url)
}

func maskConfig(config json.RawMessage) json.RawMessage {
	if !hasMembers(config) {
		return config
	}
	return secrets.MaskedConfig
}

func hasMembers(config []byte) bool { return len(config) > len("{}") }

// sameUse lists criteria to match the plugins in a request with the stored ones, the strictest first.
var sameUse = []func(a, b *relay.ChainEntry) bool{
	func(a, b *relay.ChainEntry) bool { return a.Name == b.Name && a.OnError == b.OnError },
	func(a, b *relay.ChainEntry) bool { return a.Name == b.Name },
	func(a, b *relay.ChainEntry) bool { return dryrun.PluginOf(a) == dryrun.PluginOf(b) },
}

// unmaskConfigs replaces the masked configs of a chain by the stored ones, also if the order of the plugins has
// changed. It returns an error if a plugin has several stored configs and the right one is not clear.
func unmaskConfigs(chain, stored []relay.ChainEntry) error {
	left := slices.DeleteFunc(slices.Clone(stored), func(s relay.ChainEntry) bool { return !hasMembers(s.Config) })
	for _, u := range chain { // stored configs that were sent in full are not masked ones
		if i := slices.IndexFunc(left, func(s relay.ChainEntry) bool { return s.Name == u.Name && bytes.Equal(s.Config, u.Config) }); i >= 0 {
			left = slices.Delete(left, i, i+1)
		}
	}
	for _, same := range sameUse {
		for i := range chain {
			if !secrets.IsMasked(chain[i].Config) {
				continue
			}
			fits := func(u relay.ChainEntry) bool { return same(&u, &chain[i]) }
			found := slices.DeleteFunc(slices.Clone(left), func(u relay.ChainEntry) bool { return !fits(u) })
			if len(found) == 0 {
				continue
			}
			masked := slices.DeleteFunc(slices.Clone(chain), func(u relay.ChainEntry) bool { return !secrets.IsMasked(u.Config) || !fits(u) })
			differs := func(u relay.ChainEntry) bool { return !bytes.Equal(u.Config, found[0].Config) }
			if len(found) != len(masked) && slices.ContainsFunc(found, differs) {
				return relay.Invalid(fmt.Sprintf("plugins[%d].config", i),
					"is masked ("+secrets.Mask+"), but several configs are stored for "+dryrun.PluginOf(&chain[i])+
						"; send the config itself")
			}
			chain[i].Config = found[0].Config
			first := slices.IndexFunc(left, fits)
			left = slices.Delete(left, first, first+1)
		}
	}
	if i := slices.IndexFunc(chain, func(u relay.ChainEntry) bool { return secrets.IsMasked(u.Config) }); i >= 0 {
		return relay.Invalid(fmt.Sprintf("plugins[%d].config", i), "is masked ("+secrets.Mask+"), but no config is stored for it; send the config itself")
	}
	return nil
}
