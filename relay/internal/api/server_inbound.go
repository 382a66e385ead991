package api

import (
	"bytes"
	"context"
	"net"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/cluster/sleep"
	"github.com/omnisales/edgerelay/relay/internal/api/inbounds"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
)

// newInboundServer returns the server that has only the inbound endpoints. No request of it reaches the route table.
func (s *Server) newInboundServer() *fasthttp.Server {
	server := s.newHTTPServer()
	server.ReadBufferSize = 8 << 10 // many short headers take twenty times their size in memory
	server.Handler = s.handleInbound
	server.ExpectHandler = s.expectInbound
	server.HeaderReceived = func(h *fasthttp.RequestHeader) fasthttp.RequestConfig {
		s.removeBasePath(h)
		return prepareBody(h, s.resources.inbounds.BodyLimit)
	}
	return server
}

// ServeInbound handles requests to inbound endpoints, and no others, until Shutdown is called.
func (s *Server) ServeInbound(l net.Listener, maxConns int) error {
	room := &web.WaitingRoom{Limit: maxConns * 3 / 4} // the rest is for connections that are being closed
	return s.inbound.Serve(&drainListener{Listener: l, maxConns: int64(maxConns), room: room, log: s.opt.Logger})
}

func isInbound(h *fasthttp.RequestHeader) bool {
	return bytes.HasPrefix(h.RequestURI(), []byte(inbounds.Path+"/"))
}

func (s *Server) handleInbound(ctx *fasthttp.RequestCtx) {
	r := s.newCall(ctx)
	r.begin()
	defer r.ReleaseBody()
	defer r.finish()
	defer r.failOnPanic()

	if !s.resources.inbounds.For(r.Request).Receive() {
		r.route = &unverified
		return
	}
	if conn, ok := ctx.Conn().(*drainConn); ok {
		conn.countAsSender(&s.senders)
	}
}

// senderGrace is how long a stopping node waits for the next request on a sender's connection. If the node closed the
// connection while a request is on its way, that request would be lost. This is unlikely once the connection has been
// idle for so long.
const senderGrace = 2 * time.Second

// waitForSenders waits until responses have closed the connections of senders, or for senderGrace.
func (s *Server) waitForSenders(ctx context.Context) {
	const checkEvery = 20 * time.Millisecond

	ctx, cancel := context.WithTimeout(ctx, senderGrace)
	defer cancel()
	for s.senders.Load() > 0 && sleep.For(ctx, checkEvery) {
	}
}

// unverified keeps requests that anybody can send out of the log while the node is not ready.
var unverified = route{healthCheck: true}

// expectInbound is expectContinue for a request to an inbound endpoint.
func (s *Server) expectInbound(ctx *fasthttp.RequestCtx) int {
	if h := &ctx.Request.Header; h.ContentLength() <= s.resources.inbounds.BodyLimit(h) {
		return fasthttp.StatusContinue
	}

	s.handleInbound(ctx)
	return ctx.Response.StatusCode()
}
