// Package api implements the HTTP API. It authenticates and validates requests, calls the packages that do the work,
// and writes all responses in the same format. It stores no data itself. Serve blocks until Shutdown is called.
package api

import (
	"cmp"
	"context"
	"net"
	"slices"
	"sync/atomic"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
	"github.com/omnisales/edgerelay/relay/internal/ratelimit"
	"github.com/omnisales/edgerelay/relay/internal/share"
)

// Server serves the API.
type Server struct {
	opt     Options
	http    *fasthttp.Server
	inbound *fasthttp.Server // for ServeInbound
	routes  routeTable
	// basePath is the path of Options.PublicURL, such as /hooks, or "".
	basePath    string
	node        *web.Node
	resources   *resources
	changeRates ratelimit.ByOwner // the changes of each customer
	requests    share.Gate        // in progress, except publishes

	stopping atomic.Bool  // see AnnounceStop
	senders  atomic.Int64 // open connections that have had a verified request to an inbound endpoint
}

// New returns a Server.
func New(opt Options) *Server {
	opt.MaxConns = cmp.Or(opt.MaxConns, maxConns)
	opt.IdleTimeout = cmp.Or(opt.IdleTimeout, idleTime)

	s := &Server{opt: opt, node: newNode(&opt), resources: newResources(&opt)}
	s.basePath, _ = BasePath(opt.PublicURL)

	public := routes(&opt, s.resources)
	s.resources.pages.document = openAPI(public)
	s.routes = newRouteTable(slices.Concat(public, storeRoutes(public), sessionRoutes(s.resources)))

	s.requests = share.Gate{Resource: relay.ResourceRequests, Refusals: opt.Refusals}
	s.http = s.newHTTPServer()
	s.inbound = s.newInboundServer()
	return s
}

func (s *Server) newHTTPServer() *fasthttp.Server {
	return &fasthttp.Server{
		Handler:                      s.handle,
		ErrorHandler:                 s.invalidRequest,
		HeaderReceived:               s.headerReceived,
		ExpectHandler:                s.expectContinue,
		Name:                         "edgerelay",
		ReadTimeout:                  headTime,
		WriteTimeout:                 web.WriteTime,
		IdleTimeout:                  s.opt.IdleTimeout,
		ReadBufferSize:               headBytes,
		Concurrency:                  maxConns,
		NoDefaultContentType:         true,
		DisablePreParseMultipartForm: true,
		SecureErrorLogMessage:        true,
		CloseOnShutdown:              true,
		Logger:                       nullLogger{},

		// The server reads one byte of a body, the least that it can. web.ReadBody reads the rest.
		StreamRequestBody:  true,
		MaxRequestBodySize: 1,
	}
}

// nullLogger discards protocol errors of clients. They are in the responses and not worth a log line.
type nullLogger struct{}

func (nullLogger) Printf(string, ...any) {}

// Serve handles requests until Shutdown is called.
func (s *Server) Serve(l net.Listener) error {
	return s.http.Serve(&drainListener{Listener: l, maxConns: int64(min(s.opt.MaxConns, maxConns-1)), log: s.opt.Logger})
}

// AnnounceStop makes each further response close its connection, so that the client's next request opens a new one,
// which a load balancer sends to another node.
func (s *Server) AnnounceStop() { s.stopping.Store(true) }

// Shutdown stops listening and waits for the requests in progress.
func (s *Server) Shutdown(ctx context.Context) error {
	s.AnnounceStop()
	s.waitForSenders(ctx)

	inbound := make(chan error)
	go func() { inbound <- s.inbound.ShutdownWithContext(ctx) }()

	err := s.http.ShutdownWithContext(ctx)
	return cmp.Or(err, <-inbound)
}
