package api

import (
	"fmt"
	"strconv"

	"github.com/omnisales/edgerelay/relay"
)

// pull responds with the script or module of a plugin version as it was uploaded.
func (h pluginHandler) pull() error {
	p, err := h.find()
	if err != nil {
		return err
	}
	if dest := string(h.Request.Header.Peek("Sec-Fetch-Dest")); dest != "" && dest != "empty" && dest != "document" {
		return &relay.Error{Code: relay.CodeForbidden, Message: "a page may not run a plugin as its own script; download the plugin instead"}
	}
	module, err := h.opt.Plugins.Module(p.SHA256)
	if err != nil {
		return err
	}
	mediaType, extension := "application/wasm", ".wasm"
	if script, ok := h.opt.Plugins.Unpack(module); ok {
		module, mediaType, extension = script, "text/javascript", ".js"
	}
	h.SetContentType(mediaType)
	h.Response.Header.Set("Content-Disposition", fmt.Sprintf("attachment; filename=%q", p.Ref()+extension))
	h.Response.Header.Set("Edgerelay-Size", strconv.Itoa(len(module)))
	h.Response.SetBodyRaw(module)
	return nil
}
