package api

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/access"
)

// Limits for clients. A connection needs a goroutine and a buffer for the headers, and a request needs memory for its
// body, at most for these times.
const (
	headBytes = 16 << 10 // request line and headers; more gets 431
	headTime  = 10 * time.Second
	bodyTime  = 30 * time.Second
	writeTime = 60 * time.Second
	idleTime  = 75 * time.Second // between requests
	maxConns  = 16 << 10
)

// bodyLimits returns the limits for a request's body before it is read. They depend on the route. If the sender may not
// use the route, the limit is low.
func (s *Server) bodyLimits(h *fasthttp.RequestHeader) (c fasthttp.RequestConfig) {
	c.MaxRequestBodySize = smallBody
	length := h.ContentLength()
	if length == 0 || length > 0 && length <= headBytes {
		return c
	}
	c.ReadTimeout = bodyTime
	var u fasthttp.URI
	if u.Parse(h.Host(), h.RequestURI()) != nil {
		return c
	}
	methods, _ := s.routes.find(string(u.Path()))
	to := methods[string(h.Method())]
	if to == nil || to.body <= smallBody {
		return c
	}
	if sender, err := s.opt.Authenticator.Authenticate(s.accessOf(h, u.QueryArgs())); to.public || err == nil && to.permits(sender.Role) {
		c.MaxRequestBodySize = to.body
	}
	return c
}

// expectContinue handles Expect: 100-continue. It responds with 100 or, if the request would fail, with the error, so
// that the client does not send the body.
func (s *Server) expectContinue(ctx *fasthttp.RequestCtx) int {
	err := (&request{Server: s, RequestCtx: ctx}).admit()
	if length := ctx.Request.Header.ContentLength(); err == nil && length > s.bodyLimits(&ctx.Request.Header).MaxRequestBodySize {
		err = s.tooLarge(ctx)
	}
	if err == nil {
		return fasthttp.StatusContinue
	}
	drain(ctx)
	s.answer(ctx, func(*request) error { return err })
	return ctx.Response.StatusCode()
}

// invalidRequest responds to a request that is invalid or too large.
func (s *Server) invalidRequest(ctx *fasthttp.RequestCtx, err error) {
	if c, ok := ctx.Conn().(*drainConn); ok && !c.received {
		// Some clients open connections in advance. They would take this response for that of their next request.
		_ = c.Close()
		return
	}
	var small *fasthttp.ErrSmallBuffer
	var timeout net.Error
	var fault error
	switch {
	case errors.Is(err, fasthttp.ErrBodyTooLarge):
		fault = s.tooLarge(ctx)
	case errors.As(err, &small):
		fault = &relay.Error{Code: codeHeaders, Message: "the request line and headers, or the trailers, are larger than 16 KiB; send fewer or shorter headers"}
	case errors.As(err, &timeout) && timeout.Timeout():
		fault = &relay.Error{Code: codeSlow, Message: "the request took too long to arrive; its headers and a body of up to 16 KiB must arrive within 10 s, a larger body within 30 s"}
	default:
		fault = relay.Invalid("", "the request is not valid HTTP/1.1; check its request line, headers and body length")
	}
	drain(ctx)
	s.answer(ctx, func(*request) error { return fault })
}

// tooLarge returns the 413 error, or a more important one if there is one.
func (s *Server) tooLarge(ctx *fasthttp.RequestCtx) error {
	if len(ctx.Request.Header.Host()) == 0 { // after a chunked body, the server has discarded the headers
		return &relay.Error{Code: relay.CodeTooLarge, Message: "the request body is too large; send less data per request"}
	}
	r := &request{Server: s, RequestCtx: ctx}
	if err := r.admit(); err != nil {
		return err
	}
	return tooLarge(max(r.route.body, smallBody))
}

func tooLarge(limit int) error {
	return &relay.Error{Code: relay.CodeTooLarge, Message: fmt.Sprintf("the request body is larger than the limit of %d bytes; send less data per request", limit)}
}

// serve checks a request and calls its handler.
func (r *request) serve() error {
	if r.showFile() {
		return nil
	}
	if err := r.admit(); err != nil {
		return err
	}
	if r.route.audit != "" {
		if err := r.checkCustomerRate(&r.changeRates, &customerChanges, "changes"); err != nil {
			return err
		}
	}
	return r.withIdempotencyKey(r.route.handler)
}

// checkAuthFresh returns an error if this node cannot check API keys, because its copy of them may be outdated.
func (r *request) checkAuthFresh() error {
	if r.route != nil && r.route.allowStale {
		return r.opt.Lease.CheckReplayed()
	}
	return r.opt.Lease.CheckLease()
}

// admit finds the route, authenticates the sender and validates everything that the route table describes. So handlers
// only get requests that they can process.
func (r *request) admit() error {
	r.methods, r.variables = r.routes.find(string(r.Path()))
	method := string(r.Method())
	if method == fasthttp.MethodHead {
		method = fasthttp.MethodGet // the server omits the body
	}
	r.route = r.methods[method]
	if r.route == nil || !r.route.public {
		err := r.checkHeaders()
		if err != nil {
			return err
		}
		if err := r.checkAuthFresh(); err != nil {
			return err
		}
		a := r.access()
		if r.principal, err = r.opt.Authenticator.Authenticate(a); err != nil {
			return err
		}
		r.store, r.storeNamed = r.principal.Store.Ordinal, a.Store != ""
	}
	switch {
	case r.methods == nil:
		return relay.NotFound("no such endpoint; see /api/docs")
	case r.route == nil && method == fasthttp.MethodOptions:
		r.route = &route{handler: (*request).options}
	case r.route == nil:
		r.Response.Header.Set("Allow", r.allowed())
		return &relay.Error{Code: codeMethod, Message: "this endpoint supports only " + r.allowed()}
	case !r.route.public && !r.route.permits(r.principal.Role):
		return &relay.Error{Code: relay.CodeForbidden, Message: "this request needs an API key with the role " + r.route.roles() + "; yours has the role " + string(r.principal.Role)}
	}
	if err := r.checkQuery(); err != nil {
		return err
	}
	_, err := r.mediaType()
	return err
}

// roles returns the roles whose keys may use the route, the least powerful first.
func (r *route) roles() string {
	var names []string
	for _, role := range slices.Backward(relay.Roles) {
		if r.permits(role) {
			names = append(names, string(role))
		}
	}
	return strings.Join(names, " or ")
}

// checkHeaders rejects an ambiguous tenant or Idempotency-Key, because a change must not happen in the wrong tenant or
// twice.
func (r *request) checkHeaders() error {
	for _, name := range []string{"Edgerelay-Store", "Idempotency-Key"} {
		switch values := r.Request.Header.PeekAll(name); {
		case len(values) > 1:
			return relay.Invalid(name, "is given twice; send it once")
		case len(values) == 1 && len(values[0]) == 0:
			return relay.Invalid(name, "is empty; give it a value or leave it out")
		}
	}
	tenant, query := r.Request.Header.Peek("Edgerelay-Store"), r.QueryArgs().Peek("store")
	if len(tenant) > 0 && len(query) > 0 && !bytes.Equal(tenant, query) {
		return relay.InvalidBecause("store", "the parameter store and the header Edgerelay-Store name different stores; send only one of them")
	}
	return nil
}

// options responds with the allowed methods. It does not support browsers on other sites: the API sends no CORS
// headers.
func (r *request) options() error {
	r.Response.Header.Set("Allow", r.allowed())
	r.SetStatusCode(fasthttp.StatusNoContent)
	return nil
}

// allowed returns the documented methods of the path.
func (r *request) allowed() string {
	methods := []string{fasthttp.MethodOptions}
	for method, to := range r.methods {
		if to.ofPattern {
			continue
		}
		if methods = append(methods, method); method == fasthttp.MethodGet {
			methods = append(methods, fasthttp.MethodHead)
		}
	}
	slices.Sort(methods)
	return strings.Join(methods, ", ")
}

// mayBeEmpty lists the parameters that have a meaning when they are empty: the first page, a stream from now on, and
// events without an ordering key.
var mayBeEmpty = []string{"cursor", "last_event_id", "ordering_key"}

// checkQuery rejects unknown, repeated and empty parameters. If a misspelled filter were ignored, the response would
// contain everything.
func (r *request) checkQuery() error {
	var seen []string
	for name, value := range r.QueryArgs().All() {
		n := string(name)
		switch {
		case (n != "store" || r.route.public) && !slices.Contains(r.route.query, n):
			return r.unknownParameter(shorten(n))
		case slices.Contains(seen, n):
			return relay.Invalid(n, "is given twice; send it once")
		case len(value) == 0 && !slices.Contains(mayBeEmpty, n):
			return relay.Invalid(n, "is empty; give it a value or leave it out")
		case !utf8.Valid(value):
			return relay.Invalid(n, "is not valid UTF-8; percent-encode its UTF-8 bytes")
		}
		seen = append(seen, n)
	}
	return nil
}

func (r *request) unknownParameter(name string) error {
	known := r.route.query
	if !r.route.public {
		known = append(slices.Clone(known), "store")
	}
	message := fmt.Sprintf("unknown query parameter %q%s; this request takes ", name, relay.DidYouMean(name, slices.Values(known)))
	if len(known) == 0 {
		return relay.InvalidBecause(name, message+"none")
	}
	return relay.InvalidBecause(name, message+strings.Join(known, ", "))
}

func (r *request) access() access.Request {
	return r.accessOf(&r.Request.Header, r.QueryArgs())
}

// accessOf returns the properties of a request that the authentication needs.
func (s *Server) accessOf(h *fasthttp.RequestHeader, query *fasthttp.Args) access.Request {
	tenant := string(h.Peek("Edgerelay-Store"))
	if tenant == "" {
		tenant = string(query.Peek("store"))
	}
	all := func(name string) string { return string(bytes.Join(h.PeekAll(name), []byte(", "))) } // a header that is sent twice becomes an invalid value
	a := access.Request{Store: tenant, Now: s.opt.Now().Unix(), Host: host(h), Origin: all("Origin"), SecFetchSite: all("Sec-Fetch-Site"), Authorization: all("Authorization"),
		Session: string(h.Cookie(sessionCookie)), Token: string(h.Peek("X-CSRF-Token")), Mutating: !h.IsGet() && !h.IsHead() && !h.IsOptions()}
	for name := range h.All() {
		n := len(name)
		switch {
		case n == 3 && strings.EqualFold(string(name), "Via"), n == 9 && strings.EqualFold(string(name), "Forwarded"), n > 12 && strings.EqualFold(string(name[:12]), "X-Forwarded-"):
			a.Forwarded = true
		}
	}
	return a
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
