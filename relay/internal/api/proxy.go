package api

import (
	"bytes"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/relay/internal/api/inbounds"
)

// ReservedPaths has the first segments of all routes, except those of the admin UI and of inbound endpoints. A base
// path can't begin with one: with the base path /api, /api/webhooks would be both a page and a route.
var ReservedPaths = []string{"/api", "/docs", "/portal", "/healthz", "/readyz", "/metrics"}

const uiPath = "/webhooks"

// basePathPattern matches paths that need no escaping in HTML, JSON, headers and shell commands.
var basePathPattern = regexp.MustCompile(`^(/[\w~-][\w.~-]*)*$`)

// BasePath returns the path of a public URL without a slash at its end, and whether a node can be served there.
func BasePath(publicURL string) (path string, ok bool) {
	u, err := url.Parse(publicURL)
	if err != nil || u.User != nil || u.RawQuery+u.Fragment != "" {
		return "", false
	}
	path = strings.TrimRight(u.EscapedPath(), "/")
	return path, basePathPattern.MatchString(path) && !isBelow(path, ReservedPaths...)
}

// isBelow reports whether a path is one of the parents, or below one.
func isBelow(path string, parents ...string) bool {
	return slices.ContainsFunc(parents, func(parent string) bool {
		rest, ok := strings.CutPrefix(path, parent)
		return ok && (rest == "" || rest[0] == '/')
	})
}

// headerReceived is the first step of a request. No later step sees the base path.
func (s *Server) headerReceived(h *fasthttp.RequestHeader) fasthttp.RequestConfig {
	s.removeBasePath(h)
	if isInbound(h) {
		return prepareBody(h, s.resources.inbounds.BodyLimit)
	}
	return prepareBody(h, func(h *fasthttp.RequestHeader) int {
		limit, _ := s.bodyLimit(h)
		return limit
	})
}

func (s *Server) removeBasePath(h *fasthttp.RequestHeader) {
	if s.basePath != "" {
		h.SetRequestURI(withoutBasePath(string(h.RequestURI()), s.basePath))
	}
}

// withoutBasePath returns the target of a request as the routes name it. The base path is optional, because some
// proxies remove it and probes don't know it. It is removed only if a route follows, so it may be /webhooks too.
func withoutBasePath(target, base string) string {
	path, _, _ := strings.Cut(target, "?")
	switch rest, ok := strings.CutPrefix(path, base); {
	case ok && (rest == "/" || isBelow(rest, uiPath, inbounds.Path) || isBelow(rest, ReservedPaths...)):
		return target[len(base):]
	case path == base && !isBelow(path, uiPath):
		return "/" + target[len(base):]
	}
	return target
}

// withBasePath returns a file whose links begin with the base path, if it is a page. Text in a page doesn't change,
// because its quotes are escaped.
func (p *pages) withBasePath(file []byte, mediaType string) []byte {
	if p.basePath == "" || !strings.HasPrefix(mediaType, "text/html") {
		return file
	}
	for _, attribute := range []string{` href="`, ` src="`, ` action="`} {
		file = bytes.ReplaceAll(file, []byte(attribute+"/"), []byte(attribute+p.basePath+"/"))
	}
	return file
}
