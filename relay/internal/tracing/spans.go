package tracing

import (
	"context"
	"strconv"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// Tracer makes spans. It implements api.Tracer and deliver.Tracer.
type Tracer struct {
	exporter *exporter
	provider *sdktrace.TracerProvider
	spans    trace.Tracer
}

// StartPublish starts the span of a publish request. Its events belong to that span. If the span is not recorded, they
// keep the publisher's trace context.
func (t *Tracer) StartPublish(
	parent *relay.TraceContext, route string, began time.Time,
) (events *relay.TraceContext, end func(status int, code string, accepted int)) {
	_, span := t.spans.Start(contextWith(parent), "publish",
		trace.WithTimestamp(began), trace.WithSpanKind(trace.SpanKindServer))
	if !span.IsRecording() {
		return parent, func(int, string, int) {}
	}
	return contextOf(span), func(status int, code string, accepted int) {
		span.SetAttributes(
			attribute.String("http.request.method", "POST"),
			attribute.String("http.route", route),
			attribute.Int("http.response.status_code", status),
			attribute.Int("edgerelay.accepted", accepted),
		)
		if status >= 500 { // by OpenTelemetry's conventions, other errors are the client's
			setError(span, code)
		}
		span.End()
	}
}

// StartAttempt starts the span of an attempt. It also adds the spans of the time in the queue, if this is the first
// attempt, and of the plugins. If a plugin dropped the delivery, the attempt has no span.
func (t *Tracer) StartAttempt(a *relay.TracedAttempt) (sent *relay.TraceContext, end func(o *relay.Outcome)) {
	parent := contextWith(a.Trace)
	delivery := trace.WithAttributes(
		attribute.String("edgerelay.event.id", a.EventID),
		attribute.String("edgerelay.event.type", a.EventType),
		attribute.String("edgerelay.webhook.id", a.Webhook.ID),
		attribute.String("edgerelay.delivery.id", a.DeliveryID),
		attribute.Int("edgerelay.attempt", a.Attempt),
	)
	_, span := t.spans.Start(parent, "attempt", delivery,
		trace.WithTimestamp(a.StartedAt), trace.WithSpanKind(trace.SpanKindClient))
	if !span.IsRecording() {
		return a.Trace, func(*relay.Outcome) {}
	}
	if !a.AcceptedAt.IsZero() {
		_, queue := t.spans.Start(parent, "queue", delivery, trace.WithTimestamp(a.AcceptedAt))
		queue.End(trace.WithTimestamp(later(a.AcceptedAt, a.TakenAt)))
	}
	t.addPlugins(parent, a, delivery)
	return contextOf(span), func(o *relay.Outcome) {
		if o.State == relay.Filtered || o.State == relay.Backlog {
			return // a span that does not end is not sent
		}

		failure := relay.ParseAttemptError(o.Error)
		if hosts := destination.HostsOf(a.Webhook.URL); len(hosts) > 0 && !failure.AtSender() {
			port, _ := strconv.Atoi(hosts[0].Port) // is a number
			span.SetAttributes(attribute.String("server.address", hosts[0].Host), attribute.Int("server.port", port))
			if destination.KindOf(a.Webhook.URL).Requests {
				span.SetAttributes(attribute.String("http.request.method", a.Method))
			}
		}
		if o.StatusCode != 0 { // for a broker, the status that the log shows
			span.SetAttributes(attribute.Int("http.response.status_code", o.StatusCode))
		}
		if failure.Code == relay.AttemptStatus {
			setError(span, strconv.Itoa(failure.Status))
		} else {
			setError(span, failure.FullCode()) // the rest may contain data of the event
		}
		span.End(trace.WithTimestamp(a.StartedAt.Add(time.Duration(o.DurationUS) * time.Microsecond)))
	}
}

// addPlugins adds a span for each plugin that ran. They ran one after the other, until shortly before the request.
func (t *Tracer) addPlugins(parent context.Context, a *relay.TracedAttempt, delivery trace.SpanStartOption) {
	at := a.StartedAt
	for i := range a.Plugins {
		at = at.Add(-time.Duration(a.Plugins[i].DurationUS) * time.Microsecond)
	}
	for i := range a.Plugins {
		p := &a.Plugins[i]
		_, span := t.spans.Start(parent, "plugin", delivery, trace.WithTimestamp(at), trace.WithAttributes(
			attribute.String("edgerelay.plugin.name", p.Name),
			attribute.Int("edgerelay.plugin.version", p.Version),
			attribute.String("edgerelay.plugin.decision", p.Decision),
		))
		if p.Decision == relay.DecisionError {
			setError(span, "plugin")
		}
		at = at.Add(time.Duration(p.DurationUS) * time.Microsecond)
		span.End(trace.WithTimestamp(at))
	}
}

// setError marks a span as failed, unless code is empty.
func setError(span trace.Span, code string) {
	if code != "" {
		span.SetStatus(codes.Error, "")
		span.SetAttributes(attribute.String("error.type", code))
	}
}

// later returns b, or a if that is later, because the clocks of two nodes may differ slightly.
func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// contextWith returns a context in which new spans are children of parent. Without a parent, they begin a trace.
func contextWith(parent *relay.TraceContext) context.Context {
	if parent == nil {
		return context.Background()
	}
	state, _ := trace.ParseTraceState(parent.State) // an invalid one is left out
	return trace.ContextWithRemoteSpanContext(context.Background(), trace.NewSpanContext(trace.SpanContextConfig{
		TraceID:    parent.TraceID,
		SpanID:     parent.SpanID,
		TraceFlags: trace.TraceFlags(parent.Flags),
		TraceState: state,
	}))
}

func contextOf(span trace.Span) *relay.TraceContext {
	c := span.SpanContext()
	return &relay.TraceContext{
		TraceID: c.TraceID(),
		SpanID:  c.SpanID(),
		Flags:   byte(c.TraceFlags()),
		State:   c.TraceState().String(),
	}
}
