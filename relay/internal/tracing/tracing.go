// Package tracing sends the spans of events to an OpenTelemetry collector. Spans are sent in the background, and dropped
// if the collector is slow or down, so nothing waits for it.
package tracing

import (
	"context"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/sdk/resource"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
)

// Options configures a Tracer. Environment variables of OpenTelemetry have the rest, such as the sampler.
type Options struct {
	Endpoint    string   // base URL of the collector; "": the environment may name one
	Environment []string // as from os.Environ
	NodeID      string
	Version     string
	Logger      *slog.Logger
}

// New returns a Tracer, or nil if traces are off. Close ends it. An invalid variable is an error only with o.Endpoint,
// because otherwise the variables may be meant for other programs.
func New(o Options) (*Tracer, error) {
	exporter, err := configure(o)
	if err != nil && o.Endpoint == "" {
		o.Logger.Error("traces are off", "error", err)
		return nil, nil
	}
	if exporter == nil {
		return nil, err
	}
	otel.SetErrorHandler(&errorLog{logger: o.Logger, message: "invalid OpenTelemetry variable"})
	described, err := resource.New(context.Background(),
		resource.WithTelemetrySDK(),
		resource.WithAttributes(
			attribute.String("service.name", "edgerelay"),
			attribute.String("service.version", o.Version),
			attribute.String("service.instance.id", o.NodeID),
		),
		resource.WithFromEnv(), // last, because it takes precedence
	)
	if err != nil {
		o.Logger.Warn("ignoring a part of OTEL_RESOURCE_ATTRIBUTES", "error", err)
	}
	provider := sdktrace.NewTracerProvider(sdktrace.WithBatcher(exporter), sdktrace.WithResource(described))
	otel.SetErrorHandler(&errorLog{logger: o.Logger, message: "failed to send traces"})
	return &Tracer{exporter, provider, provider.Tracer("github.com/omnisales/edgerelay")}, nil
}

// closeTimeout limits how long Close waits for the collector.
const closeTimeout = 2 * time.Second

// Close makes one more attempt to send the remaining spans.
func (t *Tracer) Close() {
	close(t.exporter.closing)
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	if err := t.provider.Shutdown(ctx); err != nil {
		otel.Handle(fmt.Errorf("%s did not take the last spans: %w", t.exporter.shownURL, err))
	}
}

// errorLog logs one error per minute, because a collector that is down causes one for each batch. It implements
// otel.ErrorHandler.
type errorLog struct {
	logger  *slog.Logger
	message string
	last    atomic.Int64 // unix seconds
}

func (l *errorLog) Handle(err error) {
	last, now := l.last.Load(), time.Now().Unix()
	if now-last >= 60 && l.last.CompareAndSwap(last, now) {
		l.logger.Warn(l.message, "error", err)
	}
}
