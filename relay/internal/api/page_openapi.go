package api

import (
	"bytes"
	"embed"

	"github.com/omnisales/edgerelay/relay/internal/api/web"
)

func (h pageHandler) showDocument() error {
	doc, err := h.document()
	if err != nil {
		return err
	}
	if h.basePath != "" {
		doc = bytes.Replace(doc, []byte(`"servers":[{"url":"/`), []byte(`"servers":[{"url":"`+h.basePath), 1)
	}
	h.SetContentType("application/json")
	h.Response.SetBodyRaw(doc)
	return nil
}

//go:embed docs/page.html docs/page.js docs/page.css
var page embed.FS

// pagePolicy lets the page load only files from this node.
const pagePolicy = "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

// showPage returns a handler for one of the files of the page that displays the OpenAPI document.
func (p *pages) showPage(name, mediaType string) handlerFunc {
	return func(r *web.Request) error {
		text, err := page.ReadFile("docs/" + name)
		if err != nil {
			return err
		}
		r.Response.Header.Set("Content-Security-Policy", pagePolicy)
		r.Response.Header.Set("Referrer-Policy", "no-referrer")
		r.SetContentType(mediaType)
		r.Response.SetBodyRaw(p.withBasePath(text, mediaType))
		return nil
	}
}
