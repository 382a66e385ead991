package api

import (
	"strings"
	"unicode/utf8"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/relay"
)

// Manual is the user manual, which is served at /docs. docs.Manual implements it.
type Manual interface {
	// File returns a page or one of the files that pages load. If the path is unknown, found is false and text is a
	// page that says so.
	File(path string) (text []byte, mediaType, tag string, found bool)
	// Search returns an HTML page with the sections that have all words of a query.
	Search(query string) (text []byte, tag string, err error)
}

// manualPolicy also allows the form of the search.
var manualPolicy = strings.Replace(uiPolicy, "form-action 'none'", "form-action 'self'", 1)

func (h pageHandler) showManual() (err error) {
	text, mediaType, tag, found := h.manual.File(string(h.Path()))
	if query := string(h.QueryArgs().Peek("q")); utf8.RuneCountInString(query) > 200 {
		return relay.Invalid("q", "must have at most 200 characters; search for fewer words")
	} else if strings.TrimSpace(query) != "" {
		if text, tag, err = h.manual.Search(query); err != nil {
			return err
		}
	}
	if !found {
		h.Header().Del("If-None-Match") // the response is 404, not 304
	}
	h.sendFile(text, mediaType, tag, false)
	h.Response.Header.Set("Content-Security-Policy", manualPolicy)
	if !found {
		h.SetStatusCode(fasthttp.StatusNotFound)
	}
	return nil
}
