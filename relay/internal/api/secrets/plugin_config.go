package secrets

import (
	"encoding/json"

	"github.com/omnisales/edgerelay/relay"
)

// MaskedConfig is relay.MaskedConfig as the value of a field.
var MaskedConfig = json.RawMessage(relay.MaskedConfig)

// IsMasked reports whether a config stands for the stored one.
func IsMasked(config []byte) bool { return string(config) == relay.MaskedConfig }
