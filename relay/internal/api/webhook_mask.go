package api

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/canonical"
	"github.com/omnisales/edgerelay/relay/destination"
	"github.com/omnisales/edgerelay/relay/internal/access"
)

// mask replaces secret values in responses. Keys that may change webhooks see header values, plugin configs and URLs in
// full; other keys see the mask. If a client sends the mask back, the stored value remains.
const mask = destination.Mask

// maskedConfig replaces a whole config. Masking single fields would be ambiguous, because a config may contain "***" as
// text, for example as the replacement for email addresses.
var maskedConfig = json.RawMessage(`{"` + mask + `":"` + mask + `"}`)

// maskStored masks the details of an attempt if an older release has stored them unmasked. They may be nil. So may the
// webhook, because it was deleted.
func maskStored(keys *access.Keyring, w *relay.Webhook, v *relay.AttemptDetails) {
	if v == nil || v.Masked || w == nil {
		return
	}
	m := newMasker(keys, w)
	m.Response(v)
	v.Plugins, v.Masked = m.Steps(v.Plugins), true
}

func newMasker(keys *access.Keyring, w *relay.Webhook) destination.Masker {
	return destination.NewMasker(w, func(field string, s relay.Sealed) ([]byte, error) {
		return keys.Open(s, access.FieldAAD(w.Store, w.ID, field))
	})
}

// shownHeaders returns a webhook's headers as the request's key may see them.
func (h webhookHandler) shownHeaders(w *relay.Webhook) (map[string]string, error) {
	shown := make(map[string]string, len(w.Headers))
	for name, sealed := range w.Headers {
		if shown[name] = mask; !h.seesSecrets() {
			continue
		}
		value, err := openField(&h.opt, w, "header:"+name, sealed)
		if err != nil {
			return nil, fmt.Errorf("open header: %w", err)
		}
		shown[name] = string(value)
	}
	return shown, nil
}

// storedHeader returns the stored value of a header that was sent masked. The case of its name does not matter.
func (in *webhookInput) storedHeader(name string) (string, error) {
	for was, sealed := range in.webhook.Headers {
		if strings.EqualFold(was, name) {
			value, err := openField(&in.opt, in.webhook, "header:"+was, sealed)
			return string(value), err
		}
	}
	return "", relay.Invalid("headers."+name, "is masked ("+mask+"), but no value is stored for it; send the value itself")
}

// shownConfig returns a plugin's config as the request's key may see it.
func (h webhookHandler) shownConfig(config []byte) json.RawMessage {
	switch {
	case config == nil:
		return null
	case h.seesSecrets() || !hasMembers(config):
		return config
	}
	return maskedConfig
}

func hasMembers(config []byte) bool { return len(config) > len("{}") }

func isMasked(config []byte) bool { return bytes.Equal(config, maskedConfig) }

// checkMask rejects a config that has the mask and other fields.
func checkMask(config []byte, name string) error {
	if isMasked(config) {
		return nil
	}
	return canonical.EachMember(config, func(key string, _ []byte) error {
		if key == mask {
			return relay.Invalid(name, "contains "+mask+", which stands for the whole stored config; "+
				"send either {\""+mask+"\":\""+mask+"\"} or the whole config")
		}
		return nil
	})
}

// sameUse lists criteria to match the plugins in a request with the stored ones, the strictest first.
var sameUse = []func(a, b *relay.ChainEntry) bool{
	func(a, b *relay.ChainEntry) bool { return a.Name == b.Name && a.OnError == b.OnError },
	func(a, b *relay.ChainEntry) bool { return a.Name == b.Name },
	func(a, b *relay.ChainEntry) bool { return pluginOf(a) == pluginOf(b) },
}

func pluginOf(u *relay.ChainEntry) string {
	name, _, _ := relay.SplitRef(u.Name)
	return name
}

// unmaskConfigs replaces the masked configs of a chain by the stored ones, also if the order of the plugins has changed.
// It returns an error if a plugin has several stored configs and the right one is not clear.
func unmaskConfigs(chain, stored []relay.ChainEntry) error {
	left := slices.DeleteFunc(slices.Clone(stored), func(s relay.ChainEntry) bool { return !hasMembers(s.Config) })
	for _, u := range chain { // stored configs that were sent in full are not masked ones
		if i := slices.IndexFunc(left, func(s relay.ChainEntry) bool { return s.Name == u.Name && bytes.Equal(s.Config, u.Config) }); i >= 0 {
			left = slices.Delete(left, i, i+1)
		}
	}
	for _, same := range sameUse {
		for i := range chain {
			if !isMasked(chain[i].Config) {
				continue
			}
			fits := func(u relay.ChainEntry) bool { return same(&u, &chain[i]) }
			found := slices.DeleteFunc(slices.Clone(left), func(u relay.ChainEntry) bool { return !fits(u) })
			if len(found) == 0 {
				continue
			}
			masked := slices.DeleteFunc(slices.Clone(chain), func(u relay.ChainEntry) bool { return !isMasked(u.Config) || !fits(u) })
			differs := func(u relay.ChainEntry) bool { return !bytes.Equal(u.Config, found[0].Config) }
			if len(found) != len(masked) && slices.ContainsFunc(found, differs) {
				return relay.Invalid(fmt.Sprintf("plugins[%d].config", i),
					"is masked ("+mask+"), but several configs are stored for "+pluginOf(&chain[i])+
						"; send the config itself")
			}
			chain[i].Config = found[0].Config
			first := slices.IndexFunc(left, fits)
			left = slices.Delete(left, first, first+1)
		}
	}
	if i := slices.IndexFunc(chain, func(u relay.ChainEntry) bool { return isMasked(u.Config) }); i >= 0 {
		return relay.Invalid(fmt.Sprintf("plugins[%d].config", i), "is masked ("+mask+"), but no config is stored for it; send the config itself")
	}
	return nil
}
