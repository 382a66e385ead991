package secrets

import (
	"bytes"
	"encoding/json"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/canonical"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
)

// MaskedConfig replaces a whole config. Masking single fields would be ambiguous, because a config may contain "***" as
// text, for example as the replacement for email addresses.
var MaskedConfig = json.RawMessage(`{"` + Mask + `":"` + Mask + `"}`)

// IsMasked reports whether a config stands for the stored one.
func IsMasked(config []byte) bool { return bytes.Equal(config, MaskedConfig) }

// checkMask rejects a config that has the mask and other fields.
func checkMask(config []byte, name string) error {
	if IsMasked(config) {
		return nil
	}
	return canonical.EachMember(config, func(key string, _ []byte) error {
		if key == Mask {
			return relay.Invalid(name, "contains "+Mask+", which stands for the whole stored config; "+
				"send either {\""+Mask+"\":\""+Mask+"\"} or the whole config")
		}
		return nil
	})
}

// ReadConfig reads a plugin's configuration: an object, or null for none.
func ReadConfig(raw []byte, name string) ([]byte, error) {
	if string(raw) == "null" {
		return nil, nil
	}
	out, _, err := decode.Object(raw, name, relay.MaxPluginConfig)
	if err != nil {
		return nil, err
	}
	return out, checkMask(out, name)
}
