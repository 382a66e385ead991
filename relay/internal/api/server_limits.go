package api

import (
	"context"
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

// chunked is the ContentLength of a body that comes in chunks.
const chunked = -1

// isSmall reports whether a request declares a body that anybody may send.
func isSmall(h *fasthttp.RequestHeader) bool {
	return h.ContentLength() != chunked && h.ContentLength() <= headBytes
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
	return fasthttp.RequestConfig{ReadTimeout: bodyTime}
}

// bodyLimit returns the limit for a request's body before it is read. It depends on the route. If the sender may not
// use the route, the limit is low.
func (s *Server) bodyLimit(h *fasthttp.RequestHeader) int {
	if isSmall(h) {
		return web.SmallBody
	}

	var u fasthttp.URI
	if u.Parse(h.Host(), h.RequestURI()) != nil {
		return web.SmallBody
	}
	method := string(h.Method())
	methods, _ := s.routes.findURI(method, &u)
	to := methods[method]
	if to == nil || to.body <= web.SmallBody {
		return web.SmallBody
	}

	sender, err := s.opt.Authenticator.Authenticate(web.AccessOf(h, u.QueryArgs(), s.opt.Now()))
	if to.public || err == nil && to.permits(sender.Role) {
		return to.body
	}
	return web.SmallBody
}

// waitToRead waits until the intake wants the body, if a large request publishes one event. The caller must call leave
// after the response.
func (s *Server) waitToRead(ctx *fasthttp.RequestCtx) (leave func()) {
	r := s.newCall(ctx)
	if !r.IsPost() || r.admit() != nil || r.route.path != "/api/events" {
		return func() {}
	}

	leave = s.opt.Intake.WaitToRead(context.Background(), r.Tenant, ctx.Request.Header.ContentLength())
	_ = ctx.Conn().SetReadDeadline(time.Now().Add(bodyTime)) // the wait doesn't count against the sender
	return leave
}

// expectContinue handles Expect: 100-continue. It responds with 100 or, if the request would fail, with the error, so
// that the client does not send the body.
func (s *Server) expectContinue(ctx *fasthttp.RequestCtx) int {
	if isInbound(&ctx.Request.Header) {
		return s.expectInbound(ctx)
	}

	err := s.newCall(ctx).admit()
	if length := ctx.Request.Header.ContentLength(); err == nil && length > s.bodyLimit(&ctx.Request.Header) {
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
				"must arrive within 10 s, a larger body within 30 s",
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
