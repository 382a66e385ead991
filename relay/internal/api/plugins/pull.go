package plugins

import (
	"fmt"
	"strconv"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
)

// Pull responds with the script or module of a plugin version as it was uploaded.
func (h Handler) Pull() error {
	p, err := h.find()
	if err != nil {
		return err
	}
	if dest := string(h.Header().Peek("Sec-Fetch-Dest")); dest != "" && dest != "empty" && dest != "document" {
		return &relay.Error{
			Code:    relay.CodeForbidden,
			Message: "a page may not run a plugin as its own script; download the plugin instead",
		}
	}
	module, err := h.Plugins.Module(p.SHA256)
	if err != nil {
		return err
	}
	mediaType := web.ModuleType
	extension := ".wasm"
	if script, ok := h.Plugins.Unpack(module); ok {
		module = script
		mediaType = "text/javascript"
		extension = ".js"
	}
	h.SetETag(web.PluginTag(p))
	h.SetContentType(mediaType)
	h.Response.Header.Set("Content-Disposition", fmt.Sprintf("attachment; filename=%q", p.Ref()+extension))
	h.Response.Header.Set("Edgerelay-Size", strconv.Itoa(len(module)))
	h.Response.SetBodyRaw(module)
	return nil
}
