package tracing

import (
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

var parent = relay.ParseTraceContext([]byte("00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"), []byte("a=1"))

func newTracer(t *testing.T, collector http.HandlerFunc) *Tracer {
	t.Helper()
	server := httptest.NewServer(collector)
	t.Cleanup(server.Close)
	tracer, err := New(Options{Endpoint: server.URL, NodeID: "node-1", Version: "v1", Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	return tracer
}

// The test ends only if spans are dropped while the collector does not answer.
func TestSlowCollectorBlocksNothing(t *testing.T) {
	t.Setenv("OTEL_BSP_MAX_QUEUE_SIZE", "8")
	t.Setenv("OTEL_BSP_MAX_EXPORT_BATCH_SIZE", "4")
	arrived, answer := make(chan struct{}, 1000), make(chan struct{})
	tracer := newTracer(t, func(http.ResponseWriter, *http.Request) {
		arrived <- struct{}{}
		<-answer
	})
	publish := func() {
		events, end := tracer.StartPublish(parent, "/api/events", time.Now())
		if end(202, "", 1); events.TraceID != parent.TraceID || events.SpanID == parent.SpanID || events.State != "a=1" {
			t.Fatalf("the events have the trace %+v", events)
		}
	}
	for range 4 {
		publish()
	}
	<-arrived
	for range 1000 {
		publish()
	}
	close(answer)
	tracer.Close()
	if len(arrived) > 10 {
		t.Errorf("the collector got %d more requests: no span was dropped", len(arrived))
	}
}

func TestUnsampledTraceIsPassedOn(t *testing.T) {
	t.Setenv("OTEL_TRACES_SAMPLER", "always_off")
	tracer := newTracer(t, func(http.ResponseWriter, *http.Request) { t.Error("the collector got spans") })
	defer tracer.Close()
	if events, end := tracer.StartPublish(parent, "/api/events", time.Now()); events != parent {
		t.Errorf("the events have the trace %+v", events)
	} else {
		end(202, "", 1)
	}
	if events, _ := tracer.StartPublish(nil, "/api/events", time.Now()); events != nil {
		t.Errorf("an event without a trace got %+v", events)
	}
	sent, end := tracer.StartAttempt(&relay.TracedAttempt{Trace: parent, Webhook: &relay.Webhook{}})
	if end(&relay.Outcome{}); sent != parent {
		t.Errorf("the receiver gets %+v", sent)
	}
}

// Collectors answer with a short body. The next request uses the same connection.
func TestConnectionToTheCollectorIsKept(t *testing.T) {
	var connections atomic.Int32
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write([]byte{0x0a, 0})
	}))
	server.Config.ConnState = func(_ net.Conn, s http.ConnState) {
		if s == http.StateNew {
			connections.Add(1)
		}
	}
	server.Start()
	defer server.Close()
	e, _ := newExporter(t, server.URL)
	for range 3 {
		if err := e.ExportSpans(t.Context(), oneSpan); err != nil {
			t.Fatal(err)
		}
	}
	if n := connections.Load(); n != 1 {
		t.Errorf("%d connections for 3 requests", n)
	}
}
