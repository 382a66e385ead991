package api

import (
	"bytes"
	"context"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// Tracer makes the spans of publish requests. tracing.Tracer implements it.
type Tracer interface {
	// StartPublish starts the span of a request to a route, which began at the given time. parent is the publisher's
	// trace context, or nil. It returns the trace context for the events, or nil if they belong to no trace. The caller
	// must call end with the response's status and error code, and the number of events that were accepted.
	StartPublish(parent *relay.TraceContext, route string, began time.Time) (events *relay.TraceContext, end EndPublish)
}

// EndPublish ends the span of a publish request.
type EndPublish = func(status int, code string, accepted int)

// traceContext returns the context for publishing the request's events. It has their trace, if they belong to one.
func (h publishHandler) traceContext() context.Context {
	var trace *relay.TraceContext
	if parent := h.Request.Header.Peek("traceparent"); len(parent) > 0 {
		trace = relay.ParseTraceContext(parent, bytes.Join(h.Request.Header.PeekAll("tracestate"), []byte(",")))
	}
	if h.opt.Tracer != nil {
		trace, h.endSpan = h.opt.Tracer.StartPublish(trace, h.route.path, h.Time())
	}
	if trace == nil {
		return context.Background()
	}
	return relay.WithTrace(context.Background(), trace)
}
