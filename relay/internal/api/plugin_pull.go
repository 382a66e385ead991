package api

import (
	"fmt"

	"github.com/omnisales/edgerelay/relay"
)

// pullPlugin responds with the script or module of a plugin version as it was uploaded.
func (r *request) pullPlugin() error {
	p, err := r.findPlugin()
	if err != nil {
		return err
	}
	if dest := string(r.Request.Header.Peek("Sec-Fetch-Dest")); dest != "" && dest != "empty" && dest != "document" {
		return &relay.Error{Code: relay.CodeForbidden, Message: "a page may not run a plugin as its own script; download the plugin instead"}
	}
	module, err := r.opt.Plugins.Module(p.SHA256)
	if err != nil {
		return err
	}
	mediaType, extension := "application/wasm", ".wasm"
	if script, ok := r.opt.Plugins.Unpack(module); ok {
		module, mediaType, extension = script, "text/javascript", ".js"
	}
	r.SetContentType(mediaType)
	r.Response.Header.Set("Content-Disposition", fmt.Sprintf("attachment; filename=%q", p.Ref()+extension))
	r.Response.SetBodyRaw(module)
	return nil
}
