package relay

import (
	"bytes"
	"context"
	"encoding/hex"
	"time"
)

// TraceContext is a position in a distributed trace, as the headers traceparent and tracestate carry it (W3C Trace
// Context). It is immutable.
type TraceContext struct {
	TraceID [16]byte
	SpanID  [8]byte
	Flags   byte   // TraceSampled, traceRandom
	State   string // tracestate; "" if there is none
}

// Flags of a TraceContext.
const (
	TraceSampled byte = 1 << iota // the spans of the trace are recorded
	traceRandom                   // the trace id is random
)

const (
	traceParentSize = 55
	// maxTraceState is how much of tracestate is passed on, in bytes. The standard asks for that much.
	maxTraceState = 512
)

// ParseTraceContext reads the headers traceparent and tracestate. It returns nil if parent is missing or invalid. An
// invalid state is ignored.
func ParseTraceContext(parent, state []byte) *TraceContext {
	// Later versions of the header may only append fields.
	if len(parent) < traceParentSize || len(parent) > traceParentSize && (parent[55] != '-' || string(parent[:2]) == "00") {
		return nil
	}
	if parent[2] != '-' || parent[35] != '-' || parent[52] != '-' || bytes.ContainsAny(parent[:traceParentSize], "ABCDEF") {
		return nil
	}
	t := &TraceContext{}
	var version, flags [1]byte
	for _, field := range []struct{ to, from []byte }{
		{version[:], parent[:2]}, {t.TraceID[:], parent[3:35]}, {t.SpanID[:], parent[36:52]}, {flags[:], parent[53:55]},
	} {
		if _, err := hex.Decode(field.to, field.from); err != nil {
			return nil
		}
	}
	if version[0] == 0xff || t.TraceID == [16]byte{} || t.SpanID == [8]byte{} {
		return nil
	}
	t.Flags = flags[0] & (TraceSampled | traceRandom)
	t.State = readTraceState(state)
	return t
}

// readTraceState returns as many entries of a tracestate header as are passed on.
func readTraceState(state []byte) string {
	for len(state) > maxTraceState {
		state = state[:max(bytes.LastIndexByte(state, ','), 0)]
	}
	for _, c := range state {
		if c < ' ' || c > '~' {
			return ""
		}
	}
	return string(bytes.TrimSpace(state))
}

// AppendParent appends the value of the header traceparent.
func (t *TraceContext) AppendParent(b []byte) []byte {
	b = hex.AppendEncode(append(b, "00-"...), t.TraceID[:])
	b = hex.AppendEncode(append(b, '-'), t.SpanID[:])
	return hex.AppendEncode(append(b, '-'), []byte{t.Flags})
}

// Size returns at most how many bytes t takes in a message between nodes. t may be nil.
func (t *TraceContext) Size() int {
	if t == nil {
		return 0
	}
	return 32 + len(t.State)
}

type traceKey struct{}

// WithTrace returns a context with the trace context of a publish request.
func WithTrace(ctx context.Context, t *TraceContext) context.Context {
	return context.WithValue(ctx, traceKey{}, t)
}

// TraceFromContext returns the trace context of a context, or nil.
func TraceFromContext(ctx context.Context) *TraceContext {
	t, _ := ctx.Value(traceKey{}).(*TraceContext)
	return t
}

// TracedAttempt describes an attempt, and what came before it, for the spans of a trace.
type TracedAttempt struct {
	Trace      *TraceContext // of the event
	EventID    string
	EventType  string
	Webhook    *Webhook
	Method     string
	DeliveryID string
	Attempt    int          // from 1
	AcceptedAt time.Time    // when the event was accepted; zero if the delivery was attempted or replayed before
	TakenAt    time.Time    // when a worker took the delivery from its queue
	Plugins    []PluginStep // that ran for this attempt
	StartedAt  time.Time    // when the request starts
}
