package tracing

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	collectorpb "go.opentelemetry.io/proto/slim/otlp/collector/trace/v1"
	commonpb "go.opentelemetry.io/proto/slim/otlp/common/v1"
	resourcepb "go.opentelemetry.io/proto/slim/otlp/resource/v1"
	tracepb "go.opentelemetry.io/proto/slim/otlp/trace/v1"
	"google.golang.org/protobuf/proto"
)

// exporter sends spans by OTLP over HTTP. OpenTelemetry's own exporter would add gRPC to the program, which is 7 MB.
// It implements sdktrace.SpanExporter.
type exporter struct {
	url     string
	headers http.Header
	client  http.Client
}

// exportTimeout limits a request to the collector.
const exportTimeout = 10 * time.Second

// newExporter returns an exporter. headers has the form of OTEL_EXPORTER_OTLP_HEADERS: name=value pairs with
// percent-encoded values, separated by commas.
func newExporter(endpoint, headers string) (*exporter, error) {
	e := &exporter{
		url:     strings.TrimSuffix(strings.TrimRight(endpoint, "/"), "/v1/traces") + "/v1/traces",
		headers: http.Header{"Content-Type": {"application/x-protobuf"}},
		client:  http.Client{Timeout: exportTimeout},
	}
	for pair := range strings.SplitSeq(headers, ",") {
		name, encoded, ok := strings.Cut(pair, "=")
		value, err := url.PathUnescape(strings.TrimSpace(encoded))
		if strings.TrimSpace(pair) != "" && (!ok || err != nil) {
			return nil, fmt.Errorf("OTEL_EXPORTER_OTLP_HEADERS must have the form name=value,name=value")
		}
		if ok {
			e.headers.Set(strings.TrimSpace(name), value)
		}
	}
	return e, nil
}

// ExportSpans sends spans. If that fails, they are lost.
func (e *exporter) ExportSpans(ctx context.Context, spans []sdktrace.ReadOnlySpan) error {
	body, err := proto.Marshal(encode(spans))
	if err != nil {
		return err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, e.url, bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header = e.headers
	resp, err := e.client.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	_, _ = io.Copy(io.Discard, io.LimitReader(resp.Body, 64<<10)) // otherwise each request needs a new connection
	if resp.StatusCode/100 != 2 {
		return fmt.Errorf("%s responded with %s", req.URL.Redacted(), resp.Status)
	}
	return nil
}

// Shutdown does nothing.
func (*exporter) Shutdown(context.Context) error { return nil }

// encode returns the request for spans, which all have the same resource and scope.
func encode(spans []sdktrace.ReadOnlySpan) *collectorpb.ExportTraceServiceRequest {
	encoded := make([]*tracepb.Span, len(spans))
	for i, s := range spans {
		id, parent := s.SpanContext(), s.Parent()
		traceID, spanID, parentID := id.TraceID(), id.SpanID(), parent.SpanID()
		encoded[i] = &tracepb.Span{
			TraceId:           traceID[:],
			SpanId:            spanID[:],
			TraceState:        id.TraceState().String(),
			Flags:             uint32(id.TraceFlags()),
			Name:              s.Name(),
			Kind:              tracepb.Span_SpanKind(s.SpanKind()), // the numbers are the same
			StartTimeUnixNano: uint64(s.StartTime().UnixNano()),
			EndTimeUnixNano:   uint64(s.EndTime().UnixNano()),
			Attributes:        encodeAttributes(s.Attributes()),
		}
		if parent.HasSpanID() {
			encoded[i].ParentSpanId = parentID[:]
		}
		if status := s.Status(); status.Code == codes.Error {
			encoded[i].Status = &tracepb.Status{Code: tracepb.Status_STATUS_CODE_ERROR, Message: status.Description}
		}
	}
	return &collectorpb.ExportTraceServiceRequest{ResourceSpans: []*tracepb.ResourceSpans{{
		Resource: &resourcepb.Resource{Attributes: encodeAttributes(spans[0].Resource().Attributes())},
		ScopeSpans: []*tracepb.ScopeSpans{{
			Scope: &commonpb.InstrumentationScope{Name: spans[0].InstrumentationScope().Name},
			Spans: encoded,
		}},
	}}}
}

func encodeAttributes(attributes []attribute.KeyValue) []*commonpb.KeyValue {
	encoded := make([]*commonpb.KeyValue, len(attributes))
	for i, a := range attributes {
		value := &commonpb.AnyValue{}
		switch a.Value.Type() {
		case attribute.INT64:
			value.Value = &commonpb.AnyValue_IntValue{IntValue: a.Value.AsInt64()}
		case attribute.BOOL:
			value.Value = &commonpb.AnyValue_BoolValue{BoolValue: a.Value.AsBool()}
		default:
			value.Value = &commonpb.AnyValue_StringValue{StringValue: a.Value.AsString()}
		}
		encoded[i] = &commonpb.KeyValue{Key: string(a.Key), Value: value}
	}
	return encoded
}
