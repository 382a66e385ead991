package api

import (
	"bytes"
	"net/url"
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/relay/internal/api/web"
)

// pageHandler serves the files for browsers: the admin UI, the portal, the manual and the API reference.
type pageHandler struct {
	*web.Request
	*pages
}

// pages has the files for browsers.
type pages struct {
	ui       UIFiles
	manual   Manual
	basePath string
	document func() ([]byte, error) // the OpenAPI document
}

// For returns the handler of a request.
func (p *pages) For(r *web.Request) pageHandler { return pageHandler{r, p} }

// UIFiles has the files of the admin UI. ui.UI implements it.
type UIFiles interface {
	// File returns the file at a path, or nil if there is none. The path of an immutable file changes with its content.
	File(path string) (text []byte, mediaType, tag string, immutable bool)
}

// uiPolicy lets the pages run scripts and send requests only from and to this node. It forbids inline scripts and
// frames.
const uiPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; " +
	"base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

// showFile responds to a request for a file of the admin UI, and returns false for other requests. The files need no
// authentication. They get all data from the API, with the user's key.
func (h pageHandler) showFile() bool {
	if !h.IsGet() && !h.IsHead() || bytes.HasPrefix(h.URI().PathOriginal(), []byte("/api/")) {
		return false
	}
	header := &h.Response.Header
	if to := map[string]string{"/": "/webhooks/overview", "/docs/": "/docs"}[string(h.Path())]; to != "" {
		header.Set("Location", h.basePath+to)
		h.SetStatusCode(fasthttp.StatusFound)
		return true
	}
	text, mediaType, tag, immutable := h.ui.File(string(h.Path()))
	if text == nil {
		return false
	}
	policy := uiPolicy
	if rest, ok := strings.CutPrefix(string(h.Path()), "/portal/"); ok {
		tenant, _, _ := strings.Cut(rest, "/")
		policy = h.portalPolicy(tenant)
	}
	h.sendFile(text, mediaType, tag, immutable)
	header.Set("Content-Security-Policy", policy)
	return true
}

// portalPolicy returns the policy for the portal of a tenant, which the tenant's sites may show in a frame.
func (h pageHandler) portalPolicy(tenant string) string {
	s, ok := h.Node.KeyStore.TenantByName(tenant)
	if !ok || s.Settings == nil {
		return uiPolicy
	}
	policy := uiPolicy
	if origins := s.Settings.Portal.Origins; len(origins) > 0 {
		policy = strings.Replace(policy, "frame-ancestors 'none'", "frame-ancestors "+strings.Join(origins, " "), 1)
	}
	if logo, err := url.Parse(s.Settings.Portal.Logo); err == nil && logo.Host != "" {
		policy = strings.Replace(policy, "img-src 'self'", "img-src 'self' https://"+logo.Host, 1)
	}
	return policy
}

// sendFile responds with a file, or with 304 if the browser already has it.
func (h pageHandler) sendFile(text []byte, mediaType, tag string, immutable bool) {
	header := &h.Response.Header
	header.Set("Content-Security-Policy", uiPolicy)
	header.Set("Referrer-Policy", "no-referrer")
	tag = strings.TrimSuffix(tag, `"`) + h.basePath + `"` // pages change with the base path
	header.Set("ETag", tag)
	header.Set("Cache-Control", "no-cache") // the browser must check for a new version
	if immutable {
		header.Set("Cache-Control", "public, max-age=31536000, immutable")
	}
	if bytes.Contains(h.Header().Peek("If-None-Match"), []byte(tag)) {
		h.SetStatusCode(fasthttp.StatusNotModified)
		return
	}
	h.SetContentType(mediaType)
	h.Response.SetBodyRaw(h.withBasePath(text, mediaType))
}
