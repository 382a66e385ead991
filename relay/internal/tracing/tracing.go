// Package tracing sends the spans of events to an OpenTelemetry collector. Spans are sent in the background, and dropped
// if the collector is slow or down, so nothing waits for it.
package tracing

import (
	"context"
	"log/slog"
	"os"
	"sync/atomic"
	"time"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/sdk/resource"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
)

// Options configures a Tracer. Environment variables of OpenTelemetry have the rest, such as the sampler.
type Options struct {
	Endpoint string // URL of the collector
	NodeID   string
	Version  string
	Logger   *slog.Logger
}

// New returns a Tracer. Close ends it.
func New(o Options) (*Tracer, error) {
	exporter, err := newExporter(o.Endpoint, os.Getenv("OTEL_EXPORTER_OTLP_HEADERS"))
	if err != nil {
		return nil, err
	}
	otel.SetErrorHandler(&errorLog{logger: o.Logger})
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
	return &Tracer{provider, provider.Tracer("github.com/omnisales/edgerelay")}, nil
}

// closeTimeout limits how long Close waits for the collector.
const closeTimeout = 5 * time.Second

// Close sends the remaining spans.
func (t *Tracer) Close() {
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	if err := t.provider.Shutdown(ctx); err != nil {
		otel.Handle(err)
	}
}

// errorLog logs one error per minute, because a collector that is down causes one for each batch. It implements
// otel.ErrorHandler.
type errorLog struct {
	logger *slog.Logger
	last   atomic.Int64 // unix seconds
}

func (l *errorLog) Handle(err error) {
	last, now := l.last.Load(), time.Now().Unix()
	if now-last >= 60 && l.last.CompareAndSwap(last, now) {
		l.logger.Warn("failed to send traces", "error", err)
	}
}
