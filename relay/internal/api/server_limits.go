package api

import (
	"errors"
	"net"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/budget"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
)

// Limits for clients. A connection needs a goroutine, and buffers for the headers and a small body, at most for these
// times.
const (
	headBytes = 16 << 10 // request line and headers; more gets 431
	headTime  = 10 * time.Second
	idleTime  = 75 * time.Second // between requests
	maxConns  = 16 << 10
)

// chunked is the ContentLength of a body that comes in chunks.
const chunked = -1

// isSmall reports whether a request declares a body that anybody may send.
func isSmall(h *fasthttp.RequestHeader) bool {
	return h.ContentLength() != chunked && h.ContentLength() <= web.OwnBuffer
}

// prepareBody returns the time limit for a request's body. A body above the limit is refused like one whose sender
// waits for permission, because otherwise the server would wait for its first byte.
func prepareBody(h *fasthttp.RequestHeader, limit func(*fasthttp.RequestHeader) int) fasthttp.RequestConfig {
	if isSmall(h) {
		return fasthttp.RequestConfig{}
	}
	if h.ContentLength() > 0 && h.ContentLength() > limit(h) {
		h.Set("Expect", "100-continue")
	}
	return fasthttp.RequestConfig{ReadTimeout: web.BodyTime}
}

// bodyLimit returns the limit for a request's body before it is read, and whose budget it takes. The limit depends on
// the route. If the sender may not use the route, it is low.
func (s *Server) bodyLimit(h *fasthttp.RequestHeader) (int, budget.Sender) {
	var unknown budget.Sender
	if isSmall(h) {
		return web.SmallBody, unknown
	}

	var u fasthttp.URI
	if u.Parse(h.Host(), h.RequestURI()) != nil {
		return web.SmallBody, unknown
	}
	method := string(h.Method())
	methods, _ := s.routes.findURI(method, &u)
	to := methods[method]
	if to == nil {
		return web.SmallBody, unknown
	}

	sender, err := s.opt.Authenticator.Authenticate(web.AccessOf(h, u.QueryArgs(), s.opt.Now()))
	if err != nil || !to.permits(sender.Role) {
		return web.SmallBody, unknown
	}
	return max(to.body, web.SmallBody), budget.Sender{Tenant: sender.Tenant.Ordinal, Outside: sender.Customer != ""}
}

// expectContinue handles Expect: 100-continue. It responds with 100 or, if the request would fail, with the error, so
// that the client does not send the body.
func (s *Server) expectContinue(ctx *fasthttp.RequestCtx) int {
	if isInbound(&ctx.Request.Header) {
		return s.expectInbound(ctx)
	}

	err := s.newCall(ctx).admit()
	if limit, _ := s.bodyLimit(&ctx.Request.Header); err == nil && ctx.Request.Header.ContentLength() > limit {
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
			Message: "the request line and headers, or the trailers, are larger than 16 KiB, or 8 KiB at " +
				"--inbound-addr; send fewer or shorter headers",
		}
	case errors.As(err, &timeout) && timeout.Timeout():
		err = &relay.Error{
			Code: web.CodeSlow,
			Message: "the request took too long to arrive; its headers and a body of up to 16 KiB " +
				"must arrive within 10 s, a larger body within 30 s, and at 128 KiB/s while others wait",
		}
	default:
		err = relay.Invalid("", "the request is not valid HTTP/1.1; check its request line, headers and body length")
	}
	s.reject(ctx, err)
}

// tooLarge returns the 413 error, or a more important one if there is one.
func (s *Server) tooLarge(ctx *fasthttp.RequestCtx) error {
	r := s.newCall(ctx)
	if err := r.admit(); err != nil {
		return err
	}
	return r.BodyTooLarge()
}
