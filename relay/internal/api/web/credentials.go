package web

import (
	"bytes"
	"cmp"
	"strings"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/relay/internal/access"
)

// Access returns the properties of the request that the authentication needs.
func (r *Request) Access() access.Request { return AccessOf(r.Header(), r.QueryArgs(), r.Node.Now()) }

// AccessOf is like Request.Access, for a request whose body has not arrived yet.
func AccessOf(h *fasthttp.RequestHeader, query *fasthttp.Args, now time.Time) access.Request {
	named := NamedTenants(h, query)
	all := func(name string) string { return string(bytes.Join(h.PeekAll(name), []byte(", "))) } // a header that is sent twice becomes an invalid value
	a := access.Request{
		Tenant: cmp.Or(named[:]...), Now: now.Unix(), Host: host(h), Origin: all("Origin"),
		SecFetchSite: all("Sec-Fetch-Site"), Authorization: all("Authorization"),
		Session: string(h.Cookie(SessionCookie)), Token: string(h.Peek("X-CSRF-Token")),
		Mutating: !h.IsGet() && !h.IsHead() && !h.IsOptions(),
	}
	// The portal leaves Authorization to a proxy, which may need it for a password or replace it.
	if key := h.Peek("Edgerelay-Portal-Key"); len(key) > 0 {
		a.Authorization = "Bearer " + string(key)
		a.Session = "" // a damaged link must not get the rights of someone who is signed in to the admin UI
	}
	a.Proxy = proxyOf(h)
	return a
}

// proxyOf describes the proxy of which a request shows signs, or returns "".
func proxyOf(h *fasthttp.RequestHeader) string {
	for name := range h.All() {
		is := func(other string) bool { return len(name) == len(other) && strings.EqualFold(string(name), other) }
		hasPrefix := len(name) > 12 && strings.EqualFold(string(name[:12]), "X-Forwarded-")
		if hasPrefix || is("Via") || is("Forwarded") || is("X-Real-IP") {
			return "a proxy"
		}
	}

	// With nothing but proxy_pass, nginx adds no header and replaces Host. But most of its versions use HTTP/1.0.
	if !h.IsHTTP11() {
		return "a proxy, or its client uses HTTP/1.0"
	}
	return ""
}

// NamedTenants returns the values of all headers and parameters that name a tenant. Missing ones are "".
func NamedTenants(h *fasthttp.RequestHeader, query *fasthttp.Args) [3]string {
	return [3]string{
		string(h.Peek("Edgerelay-Tenant")),
		string(h.Peek("Edgerelay-Store")), // the only one that the clients of 0.6.0 send
		string(query.Peek("tenant")),
	}
}

// host returns the host that the request is for. It returns "" if the request line has an absolute URL with a different
// host than the header.
func host(h *fasthttp.RequestHeader) string {
	if target := h.RequestURI(); len(target) > 0 && target[0] != '/' && target[0] != '*' {
		var u fasthttp.URI
		if u.Parse(nil, target) != nil || !bytes.EqualFold(u.Host(), h.Host()) {
			return ""
		}
	}
	return string(h.Host())
}

// SessionCookie is the name of the admin UI's cookie.
const SessionCookie = "edgerelay_session"
