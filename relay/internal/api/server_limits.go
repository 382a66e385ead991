package api

import (
	"errors"
	"net"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
)

// Limits for clients. A connection needs a goroutine and a buffer for the headers, and a request needs memory for its
// body, at most for these times.
const (
	headBytes = 16 << 10 // request line and headers; more gets 431
	headTime  = 10 * time.Second
	bodyTime  = 30 * time.Second
	idleTime  = 75 * time.Second // between requests
	maxConns  = 16 << 10
)

// bodyLimits returns the limits for a request's body before it is read. They depend on the route. If the sender may not
// use the route, the limit is low.
func (s *Server) bodyLimits(h *fasthttp.RequestHeader) (c fasthttp.RequestConfig) {
	c.MaxRequestBodySize = web.SmallBody
	length := h.ContentLength()
	if length == 0 || length > 0 && length <= headBytes {
		return c
	}
	c.ReadTimeout = bodyTime
	var u fasthttp.URI
	if u.Parse(h.Host(), h.RequestURI()) != nil {
		return c
	}
	method := string(h.Method())
	methods, _ := s.routes.findURI(method, &u)
	to := methods[method]
	if to == nil || to.body <= web.SmallBody {
		return c
	}

	sender, err := s.opt.Authenticator.Authenticate(web.AccessOf(h, u.QueryArgs(), s.opt.Now()))
	if to.public || err == nil && to.permits(sender.Role) {
		c.MaxRequestBodySize = to.body
	}
	return c
}

// expectContinue handles Expect: 100-continue. It responds with 100 or, if the request would fail, with the error, so
// that the client does not send the body.
func (s *Server) expectContinue(ctx *fasthttp.RequestCtx) int {
	err := s.newCall(ctx).admit()
	if length := ctx.Request.Header.ContentLength(); err == nil && length > s.bodyLimits(&ctx.Request.Header).MaxRequestBodySize {
		err = s.tooLarge(ctx)
	}
	if err == nil {
		return fasthttp.StatusContinue
	}
	s.reject(ctx, err)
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
	switch {
	case errors.Is(err, fasthttp.ErrBodyTooLarge):
		err = s.tooLarge(ctx)
	case errors.As(err, &small):
		err = &relay.Error{
			Code: web.CodeHeaders,
			Message: "the request line and headers, or the trailers, are larger than 16 KiB; " +
				"send fewer or shorter headers",
		}
	case errors.As(err, &timeout) && timeout.Timeout():
		err = &relay.Error{
			Code: web.CodeSlow,
			Message: "the request took too long to arrive; its headers and a body of up to 16 KiB " +
				"must arrive within 10 s, a larger body within 30 s",
		}
	default:
		err = relay.Invalid("", "the request is not valid HTTP/1.1; check its request line, headers and body length")
	}
	s.reject(ctx, err)
}

// tooLarge returns the 413 error, or a more important one if there is one.
func (s *Server) tooLarge(ctx *fasthttp.RequestCtx) error {
	if len(ctx.Request.Header.Host()) == 0 { // after a chunked body, the server has discarded the headers
		return &relay.Error{Code: relay.CodeTooLarge, Message: "the request body is too large; send less data per request"}
	}
	r := s.newCall(ctx)
	if err := r.admit(); err != nil {
		return err
	}
	return web.TooLarge(max(r.route.body, web.SmallBody))
}
