package api

import (
	"slices"

	"github.com/omnisales/edgerelay/relay"
)

// asScript has the media types of JavaScript.
var asScript = []string{"text/javascript", "application/javascript"}

// asModule has the media types of an upload.
var asModule = append([]string{"application/wasm"}, asScript...)

// uploadedModule returns the module in a request's body. A script becomes a module.
func (h pluginHandler) uploadedModule() ([]byte, error) {
	body, mediaType, err := h.payload()
	if err != nil {
		return nil, err
	}
	if len(body) == 0 {
		return nil, relay.InvalidBecause("module", "the request body is empty; send the plugin's .wasm or .js file")
	}
	if slices.Contains(asScript, mediaType) {
		return packScript(h.opt.Plugins, body, "module")
	}
	return body, nil
}

// packScript returns the module of a script. field is the one that the script came in.
func packScript(host PluginHost, script []byte, field string) ([]byte, error) {
	module, err := host.Pack(script)
	if err != nil {
		return nil, relay.InvalidBecause(field, err.Error())
	}
	return module, nil
}
