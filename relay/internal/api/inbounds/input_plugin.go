package inbounds

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/secrets"
	"github.com/omnisales/edgerelay/relay/internal/inbound"
)

const (
	fieldPluginName   = "plugin.name"
	fieldPluginConfig = "plugin.config"
	fieldOnError      = "plugin.on_error"
	maxPluginRef      = relay.MaxPluginName + 20
)

func (in *input) readPlugin(raw []byte) error {
	if string(raw) == "null" {
		in.Plugin = nil
		return nil
	}

	given, err := decodePlugin(raw)
	if err != nil {
		return err
	}
	p := in.node.Registry.Resolve(in.Tenant, given.Name)
	if p == nil {
		return errNoPlugin(fieldPluginName, given.Name)
	}
	config, err := in.sealConfig(p.Name, given.Config)
	if err != nil {
		return err
	}

	if given.Name == p.Name {
		in.warn("plugin_unpinned", fieldPluginName, fmt.Sprintf("the plugin %s has no version number in this endpoint, "+
			"so each upload takes effect at once; to stay on the current version, use %s", p.Name, p.Ref()))
	}
	if given.Config == nil && hasConfigFor(&in.Inbound, p.Name) {
		in.warn("plugin_config_removed", fieldPluginConfig, "this change removes the config of the plugin "+p.Name+
			"; if the plugin needs it, send the config together with the name")
	}

	// A new version of a plugin must not start to store requests that the user has chosen to refuse.
	onError := cmp.Or(given.OnError, onErrorOf(in.Plugin))
	in.Plugin = &relay.InboundPlugin{Name: given.Name, Config: config, OnError: onError}
	return nil
}

// onErrorOf returns the on_error of a plugin, or the default if p is nil.
func onErrorOf(p *relay.InboundPlugin) string {
	if p == nil {
		return relay.OnErrorKeep
	}
	return cmp.Or(p.OnError, relay.OnErrorKeep)
}

func decodePlugin(raw []byte) (p PluginJSON, err error) {
	if raw[0] != '{' {
		return p, relay.Invalid("plugin", `must be an object such as {"name": "split", "config": {}}, or null`)
	}

	err = decode.Members(raw, "plugin", func(key string, raw []byte) (err error) {
		switch key {
		case "name":
			return decode.String(raw, fieldPluginName, &p.Name, maxPluginRef)
		case "config":
			p.Config, err = relay.ParsePluginConfig(raw, fieldPluginConfig)
			return err
		case "on_error":
			return readOnError(raw, &p.OnError)
		}
		return decode.UnknownField("plugin."+key, fieldPluginName, fieldPluginConfig, fieldOnError)
	})
	return p, err
}

func readOnError(raw []byte, to *string) error {
	err := decode.OptionalString(raw, fieldOnError, to, 100)
	if err != nil || !slices.Contains([]string{"", relay.OnErrorRefuse, relay.OnErrorKeep}, *to) {
		return relay.Invalid(fieldOnError,
			"must be keep, which stores the request for a retry, or refuse, which answers 503")
	}
	return nil
}

func (in *input) readOnFailedTrial(raw []byte, key string) error {
	err := decode.OptionalString(raw, key, &in.onFailedTrial, 100)
	if err != nil || !slices.Contains([]string{"", "save", "reject"}, in.onFailedTrial) {
		return relay.Invalid(key, "must be save or reject")
	}
	return nil
}

func errNoPlugin(field, ref string) error {
	return relay.InvalidBecause(field, fmt.Sprintf("no plugin %q; GET /api/plugins lists yours. Write split for the "+
		"newest version, split@3 for version 3", decode.Shorten(ref)))
}

// hasConfigFor reports whether a config is stored for any version of a plugin.
func hasConfigFor(in *relay.Inbound, plugin string) bool {
	if in.Plugin == nil || in.Plugin.Config == nil {
		return false
	}
	stored, _, _ := relay.SplitRef(in.Plugin.Name)
	return stored == plugin
}

// sealConfig returns the stored form of a config. An unchanged one keeps its ciphertext, so that it is no change in
// the audit log or in a plan.
func (in *input) sealConfig(plugin string, config []byte) (*relay.Sealed, error) {
	stored, openErr := inbound.PluginConfig(&in.Inbound, in.node.Keyring)

	switch {
	case len(config) <= len("{}"):
		return nil, nil
	case secrets.IsMasked(config) && !hasConfigFor(&in.Inbound, plugin):
		return nil, relay.Invalid(fieldPluginConfig, "is masked ("+secrets.Mask+"), but no config is stored for this "+
			"plugin; send the config itself")
	case secrets.IsMasked(config), bytes.Equal(config, stored):
		return in.Plugin.Config, openErr
	}

	sealed, err := in.node.Keyring.Seal(in.node.Random, config, inbound.ConfigAAD(&in.Inbound))
	return &sealed, err
}

func (in *input) warn(code, field, message string) {
	in.warnings = append(in.warnings, relay.Warning{Code: code, Field: field, Message: message})
}
