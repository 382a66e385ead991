package nodetest_test

import (
	"encoding/hex"
	"io"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"

	tracepb "go.opentelemetry.io/proto/slim/otlp/trace/v1"
	"google.golang.org/protobuf/proto"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

const (
	publisherTrace = "4bf92f3577b34da6a3ce929d0e0e4736"
	publisherSpan  = "00f067aa0ba902b7"
	traceparent    = "00-" + publisherTrace + "-" + publisherSpan + "-01"
)

// The trace of an event is stored with it, so it also reaches receivers after a restart and in a replay.
func TestTraceReachesReceivers(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		n := servertest.Start(t)
		var requests atomic.Int32
		rc := servertest.Receive(t, func(*http.Request) int {
			if requests.Add(1) == 1 {
				return 500
			}
			return 200
		})
		own := servertest.Receive(t, servertest.OK)
		w := n.Subscribe(t, rc.URL, `,"max_retries":1`)
		n.Subscribe(t, own.URL, `,"headers":{"Traceparent":"mine"}`)
		check := func(d servertest.Delivery, parent, state string) {
			t.Helper()
			if got := d.Header; got.Get("traceparent") != parent || got.Get("tracestate") != state {
				t.Errorf("traceparent %q, tracestate %q, want %q and %q", got["Traceparent"], got["Tracestate"], parent, state)
			}
		}
		published := n.Must(t, 202, "POST", "/api/events", servertest.Order, "traceparent: "+traceparent, "tracestate: a=1")
		event := n.Must(t, 200, "GET", "/api/events/"+published.Object(t)["id"].(string), "")
		if got := event.Object(t)["traceparent"]; got != traceparent {
			t.Errorf("the event has the trace %v", got)
		}
		check(rc.Wait(t, 1)[0], traceparent, "a=1")
		if got := own.Wait(t, 1)[0].Header["Traceparent"]; len(got) != 1 || got[0] != "mine" {
			t.Errorf("the webhook's own header became %q", got)
		}
		servertest.Eventually(t, "the failure", func() bool {
			return len(n.Must(t, 200, "GET", "/api/webhooks/"+w.ID+"/replay", "").IDs(t)) == 1
		})
		n.Kill()
		n = n.Restart()
		n.Must(t, 200, "POST", "/api/webhooks/"+w.ID+"/replay", `{"all":true}`)
		check(rc.Wait(t, 2)[1], traceparent, "a=1")
		n.Must(t, 202, "POST", "/api/events/batch", "["+servertest.Order+","+servertest.Order+"]", "traceparent: "+traceparent)
		for _, d := range rc.Wait(t, 4)[2:] {
			check(d, traceparent, "")
		}
		n.Must(t, 202, "POST", "/api/events", servertest.Order, "traceparent: invalid", "tracestate: a=1")
		check(rc.Wait(t, 5)[4], "", "")
	})
}

// spanCollector is an OpenTelemetry collector that keeps what it gets.
type spanCollector struct {
	*httptest.Server
	mu    sync.Mutex
	spans []*tracepb.Span
}

func newSpanCollector(t *testing.T) *spanCollector {
	c := &spanCollector{}
	c.Server = servertest.NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		var got tracepb.TracesData // has the same encoding as a request
		if err != nil || r.URL.Path != "/v1/traces" || proto.Unmarshal(body, &got) != nil {
			t.Errorf("the collector cannot read %s: %v", r.URL, err)
		}
		c.mu.Lock()
		defer c.mu.Unlock()
		for _, node := range got.ResourceSpans {
			for _, scope := range node.ScopeSpans {
				c.spans = append(c.spans, scope.Spans...)
			}
		}
	}))
	t.Cleanup(c.Close)
	return c
}

// named returns the spans of a trace that have a name.
func (c *spanCollector) named(trace, name string) (found []*tracepb.Span) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range c.spans {
		if s.Name == name && hex.EncodeToString(s.TraceId) == trace {
			found = append(found, s)
		}
	}
	return found
}

// The publisher, the node and the receiver have their spans in one trace.
func TestSpansReachTheCollector(t *testing.T) {
	servertest.Run(t, func(t *testing.T) {
		c := newSpanCollector(t)
		n := servertest.Start(t, "--otlp-endpoint", c.URL)
		rc := servertest.Receive(t, servertest.OK)
		n.Pushed(t, "copy", "echo")
		n.Subscribe(t, rc.URL, `,"plugins":[{"name":"copy"}]`)
		n.Must(t, 202, "POST", "/api/events", servertest.Order, "traceparent: "+traceparent)
		sent := rc.Wait(t, 1)[0].Header.Get("traceparent")
		n.Must(t, 202, "POST", "/api/events", servertest.Order)
		untraced := rc.Wait(t, 2)[1].Header.Get("traceparent")
		n.Stop() // it sends the last spans
		published := c.named(publisherTrace, "publish")
		if len(published) != 1 || hex.EncodeToString(published[0].ParentSpanId) != publisherSpan {
			t.Fatalf("the spans of publishing are %v", published)
		}
		for _, name := range []string{"queue", "plugin", "attempt"} {
			spans := c.named(publisherTrace, name)
			if len(spans) != 1 || string(spans[0].ParentSpanId) != string(published[0].SpanId) ||
				spans[0].StartTimeUnixNano > spans[0].EndTimeUnixNano {
				t.Errorf("the spans %s are %v", name, spans)
			} else if want := "00-" + publisherTrace + "-" + hex.EncodeToString(spans[0].SpanId) + "-01"; name == "attempt" && sent != want {
				t.Errorf("the receiver got %s, want %s", sent, want)
			}
		}
		if len(untraced) != len(traceparent) || len(c.named(untraced[3:35], "attempt")) != 1 {
			t.Errorf("an event without a trace got %q", untraced)
		}
	})
}
