package tracing

import (
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	collectorpb "go.opentelemetry.io/proto/slim/otlp/collector/trace/v1"
	commonpb "go.opentelemetry.io/proto/slim/otlp/common/v1"
	resourcepb "go.opentelemetry.io/proto/slim/otlp/resource/v1"
	tracepb "go.opentelemetry.io/proto/slim/otlp/trace/v1"
)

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
