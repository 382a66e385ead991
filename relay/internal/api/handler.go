package api

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"runtime/debug"
	"strconv"
	"strings"
	"time"

	"github.com/klauspost/compress/gzip"
	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/api/budget"
	"github.com/omnisales/edgerelay/relay/internal/api/decode"
	"github.com/omnisales/edgerelay/relay/internal/api/web"
)

// call is a request on its way through the server. Handlers get only its request.
type call struct {
	*Server
	*web.Request
	route   *route
	methods map[string]*route // of the path, by method
}

func (s *Server) newCall(ctx *fasthttp.RequestCtx) *call {
	return &call{Server: s, Request: &web.Request{RequestCtx: ctx, Node: s.node}}
}

// handle takes a request through all its steps: its body is read, then come begin, dispatch and finish.
func (s *Server) handle(ctx *fasthttp.RequestCtx) {
	if isInbound(&ctx.Request.Header) {
		s.handleInbound(ctx)
		return
	}

	r := s.newCall(ctx)
	defer r.ReleaseBody()
	err := r.ReadBody(s.bodyLimit(&ctx.Request.Header))
	if err != nil && !errors.Is(err, budget.ErrFull) {
		s.invalidRequest(ctx, err)
		return
	}

	r.begin()
	defer r.finish()
	defer r.failOnPanic()
	if err != nil {
		r.refuse(cmp.Or(r.admit(), err))
	} else if err := r.dispatch(); err != nil {
		r.refuse(err)
	}
}

// reject responds with an error to a request that was not read to its end.
func (s *Server) reject(ctx *fasthttp.RequestCtx, err error) {
	web.Drain(ctx)
	r := s.newCall(ctx)
	r.begin()
	r.refuse(err)
	r.finish()
}

// begin gives a request its id and sets the headers that every response has.
func (r *call) begin() {
	r.Began = time.Now()
	r.RequestID = requestID(r.Header().Peek("X-Request-Id"))

	h := &r.Response.Header
	h.Set("X-Request-Id", r.RequestID)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Cache-Control", "no-store")
}

// dispatch serves a file of the UI, or admits the request and calls the handler of its route.
func (r *call) dispatch() error {
	if r.resources.pages.For(r.Request).showFile() {
		return nil
	}
	if err := r.admit(); err != nil {
		return err
	}
	leave, err := r.enter()
	if err != nil {
		return err
	}
	defer leave()
	if r.route.audit != "" {
		if err := r.CheckCustomerRate(&r.changeRates, &customerChanges, "changes"); err != nil {
			return err
		}
	}
	if err := r.PrepareBody(r.route.bodyKind); err != nil {
		return err
	}
	return r.withIdempotencyKey(r.route.handler)
}

// admit finds the route, authenticates the sender and validates everything that the route table describes. So handlers
// only get requests that they can process.
func (r *call) admit() error {
	method := string(r.Method())
	if method == fasthttp.MethodHead {
		method = fasthttp.MethodGet // the server omits the body
	}

	methods, inPath := r.routes.findURI(method, r.URI())
	r.methods = methods
	r.route = methods[method]
	r.PathID = inPath.id
	r.PathName = inPath.name

	if r.route == nil || !r.route.public {
		if err := r.authenticate(); err != nil {
			return err
		}
	}
	switch {
	case r.methods == nil:
		message := "no such route; see " + r.basePath + "/api/docs"
		return &relay.Error{Code: relay.CodeNotFound, Reason: relay.ReasonNoRoute, Message: message}
	case inPath.empty:
		return relay.NotFound("the name or id in the path is empty; add it, or remove the slash")
	case r.route == nil && method == fasthttp.MethodOptions:
		r.route = &route{handler: respondAllowed(r.allowed())}
	case r.route == nil:
		r.Response.Header.Set("Allow", r.allowed())
		return &relay.Error{Code: web.CodeMethod, Message: "this route supports only " + r.allowed()}
	case !r.route.public && !r.route.permits(r.Principal.Role):
		return r.wrongRole()
	}
	if err := r.checkQuery(); err != nil {
		return err
	}

	r.Route = web.Route{Path: r.route.path, MaxBody: r.route.body, MediaTypes: r.route.types, Action: r.route.audit}
	_, err := r.MediaType()
	return err
}

// failOnPanic turns a panic into the response 500, so that a bug in one request does not end others. It must be
// deferred.
func (r *call) failOnPanic() {
	if p := recover(); p != nil {
		r.refuse(fmt.Errorf("panic: %v\n%s", p, debug.Stack()))
	}
}

// finish measures, compresses and logs the response.
func (r *call) finish() {
	if r.route != nil && r.route.role == send {
		r.resources.publishing.For(r.Request).Measure()
	}

	if r.stopping.Load() {
		r.SetConnectionClose()
	}

	r.compress()
	r.Response.SkipBody = r.IsHead()
	r.log()
}

// requestID returns the caller's request id if it is valid, so that the logs of both sides can be matched. Otherwise it
// returns a new one.
func requestID(given []byte) string {
	if len(given) > 0 && len(given) <= 128 {
		plain := true
		for _, c := range given {
			plain = plain && (c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || strings.IndexByte("-_.:+/=@", c) >= 0)
		}
		if plain {
			return string(given)
		}
	}
	b := append(make([]byte, 0, 36), "req_"...)
	b = strconv.AppendUint(b, rand.Uint64()|1<<63, 16) // 16 digits
	return string(strconv.AppendUint(b, rand.Uint64()|1<<63, 16))
}

// log writes one line for the request. It omits query, headers and body, because they may contain secrets.
func (r *call) log() {
	status := r.Response.StatusCode()
	level := slog.LevelDebug
	switch {
	case status == 503 && r.route != nil && r.route.healthCheck: // the node may just be starting
	case status == 503:
		// In an outage, every request ends here. Without details of the request, the log counts the line as repeated.
		r.opt.Logger.Warn("answered a request with 503", "code", r.ErrorCode, "error", r.Cause)
	case status >= 500:
		level = slog.LevelError
	}

	if !r.opt.Logger.Enabled(context.Background(), level) {
		return
	}
	attrs := append(make([]slog.Attr, 0, 10), slog.String("request_id", r.RequestID),
		slog.String("method", decode.Shorten(string(r.Method()))), slog.String("path", decode.Shorten(string(r.Path()))),
		slog.Int("status", status))
	if !r.Response.IsBodyStream() {
		attrs = append(attrs, slog.Int("received_bytes", len(r.PostBody())), slog.Int("sent_bytes", len(r.Response.Body())))
	}
	if began := r.Time(); !began.IsZero() {
		attrs = append(attrs, slog.Float64("duration_ms", web.Milliseconds(time.Since(began).Microseconds())))
	}
	if r.Tenant != 0 {
		attrs = append(attrs, slog.String("store", r.Principal.Tenant.Name))
	}
	if r.ErrorCode != "" {
		attrs = append(attrs, slog.String("code", r.ErrorCode))
	}
	if r.Cause != nil {
		attrs = append(attrs, slog.String("error", r.Cause.Error()))
	}
	r.opt.Logger.LogAttrs(context.Background(), level, "request", attrs...)
}

// gzipFrom is the minimum size of a response that is compressed.
const gzipFrom = 1 << 10

// compress compresses the response if the client accepts that. It runs last, because responses are stored uncompressed
// for idempotent requests.
func (r *call) compress() {
	h := &r.Response.Header
	if r.Response.IsBodyStream() || len(r.Response.Body()) < gzipFrom || len(h.ContentEncoding()) > 0 {
		return
	}
	h.Set("Vary", "Accept-Encoding")
	if takesGzip(r.Header().PeekAll("Accept-Encoding")) {
		h.Set("Content-Encoding", "gzip")
		level := gzip.BestSpeed
		if bytes.Contains(h.Peek("Cache-Control"), []byte("immutable")) { // a browser loads the file once
			level = gzip.BestCompression
		}
		r.Response.SetBodyRaw(gzipped(r.Response.Body(), level))
	}
}

// takesGzip evaluates Accept-Encoding (RFC 9110, 12.5.3). It reports whether gzip is accepted, directly or by *, and
// not ranked below an uncompressed response.
func takesGzip(headers [][]byte) bool {
	gzip := -1.0
	other := -1.0
	plain := -1.0
	for _, header := range headers {
		for member := range strings.SplitSeq(string(header), ",") {
			coding, parameter, _ := strings.Cut(member, ";")
			q := 1.0
			if name, value, ok := strings.Cut(strings.TrimSpace(parameter), "="); ok && strings.EqualFold(name, "q") {
				var err error
				if q, err = strconv.ParseFloat(value, 64); err != nil || !(q >= 0 && q <= 1) {
					q = 0
				}
			}
			switch strings.ToLower(strings.TrimSpace(coding)) {
			case "gzip", "x-gzip":
				gzip = max(gzip, q)
			case "identity":
				plain = q
			case "*":
				other = q
			}
		}
	}
	if gzip < 0 {
		gzip = other
	}
	return gzip > 0 && gzip >= plain
}
