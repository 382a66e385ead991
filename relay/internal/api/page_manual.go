package api

import "github.com/valyala/fasthttp"

// Manual is the user manual, which is served at /docs. docs.Manual implements it.
type Manual interface {
	// File returns a page or one of the files that pages load. If the path is unknown, found is false and text is a
	// page that says so.
	File(path string) (text []byte, mediaType, tag string, found bool)
}

func (h pageHandler) showManual() error {
	text, mediaType, tag, found := h.opt.Manual.File(string(h.Path()))
	if !found {
		h.Request.Header.Del("If-None-Match") // the response is 404, not 304
	}
	h.sendFile(text, mediaType, tag, false)
	if !found {
		h.SetStatusCode(fasthttp.StatusNotFound)
	}
	return nil
}
