package tracing

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/url"
	"time"

	"go.opentelemetry.io/otel"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	collectorpb "go.opentelemetry.io/proto/slim/otlp/collector/trace/v1"
	"google.golang.org/protobuf/proto"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
	"github.com/omnisales/edgerelay/relay/webhooks/retry"
)

// exporter sends spans by OTLP over HTTP. OpenTelemetry's own exporter would add gRPC to the program, and it drops the
// query and the password of a URL. It implements sdktrace.SpanExporter, whose methods are not called concurrently.
type exporter struct {
	url      string
	shownURL string // without secrets
	headers  http.Header
	gzip     bool
	client   http.Client
	masker   destination.Masker // for the collector's messages
	rejected errorLog
	closing  chan struct{} // closed when nothing may wait any more

	askedUntil time.Time // the collector has asked for a pause until then
}

var backoff = relay.Retry{InitialDelayMS: 1000, Multiplier: 2, MaxDelayMS: 8000, Jitter: 0.2}

// ExportSpans sends spans. After a temporary failure, it tries again until ctx ends, which OTEL_BSP_EXPORT_TIMEOUT
// decides. If it returns an error, the spans are lost.
func (e *exporter) ExportSpans(ctx context.Context, spans []sdktrace.ReadOnlySpan) error {
	body, err := proto.Marshal(encode(spans))
	if err != nil {
		return err
	}
	if e.gzip {
		var compressed bytes.Buffer
		w := gzip.NewWriter(&compressed)
		_, _ = w.Write(body) // a buffer takes everything
		_ = w.Close()
		body = compressed.Bytes()
	}
	for attempt, wait := 1, time.Duration(0); ; attempt++ {
		last := false
		select {
		case <-time.After(max(wait, time.Until(e.askedUntil))):
		case <-ctx.Done():
			return fmt.Errorf("%s did not take %d spans in time", e.shownURL, len(spans))
		case <-e.closing:
			if last = true; time.Now().Before(e.askedUntil) {
				return fmt.Errorf("%s has asked to wait, but the node stops", e.shownURL)
			}
		}
		temporary, err := e.post(ctx, body)
		if !temporary || last {
			return err
		}
		otel.Handle(fmt.Errorf("%w; trying again", err))
		wait = retry.Backoff(backoff, attempt, rand.Float64())
	}
}

// post makes one request. temporary means that OTLP wants it to be repeated.
func (e *exporter) post(ctx context.Context, body []byte) (temporary bool, err error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, e.url, bytes.NewReader(body))
	if err != nil {
		return false, err
	}
	req.Header = e.headers
	resp, err := e.client.Do(req)
	if withURL, ok := errors.AsType[*url.Error](err); ok {
		return true, fmt.Errorf("%s: %s", e.shownURL, e.masker.Text(withURL.Err.Error()))
	}
	defer resp.Body.Close()
	answer, _ := io.ReadAll(io.LimitReader(resp.Body, 64<<10)) // without it, the status still counts
	switch resp.StatusCode {
	case http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		after := retry.RelativeRetryAfter(resp.Header.Get("Retry-After"), resp.Header.Get("Date"))
		wait, _ := retry.ParseRetryAfter(after, time.Now())
		temporary, e.askedUntil = true, time.Now().Add(wait)
	}
	if resp.StatusCode/100 != 2 {
		var status collectorpb.ExportTracePartialSuccess // has its message in the same field as google.rpc.Status
		_ = proto.Unmarshal(answer, &status)             // proxies send other bodies
		return temporary, fmt.Errorf("%s responded with %s%s", e.shownURL, resp.Status, e.quote(status.ErrorMessage))
	}
	var result collectorpb.ExportTraceServiceResponse
	_ = proto.Unmarshal(answer, &result)
	if p := result.PartialSuccess; p.GetRejectedSpans() > 0 || p.GetErrorMessage() != "" {
		e.rejected.Handle(fmt.Errorf("%s rejected %d spans%s", e.shownURL, p.RejectedSpans, e.quote(p.ErrorMessage)))
	}
	return false, nil
}

// quote returns a message of the collector as the end of an error.
func (e *exporter) quote(message string) string {
	if message == "" {
		return ""
	}
	return fmt.Sprintf(": %.300s", e.masker.Text(message))
}

// keepPOST follows only redirects that keep the spans. After the others, a page would answer a GET with success.
func keepPOST(next *http.Request, via []*http.Request) error {
	if next.Method != http.MethodPost || len(via) >= 10 {
		return http.ErrUseLastResponse
	}
	return nil
}

// Shutdown closes the connection to the collector.
func (e *exporter) Shutdown(context.Context) error {
	e.client.CloseIdleConnections()
	return nil
}
