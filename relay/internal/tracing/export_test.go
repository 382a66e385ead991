package tracing

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.opentelemetry.io/otel/sdk/trace/tracetest"
)

var oneSpan = tracetest.SpanStubs{{Name: "publish"}}.Snapshots()

// newExporter returns the exporter for a flag and variables, and its log.
func newExporter(t *testing.T, flag string, variables ...string) (*exporter, *strings.Builder) {
	t.Helper()
	log := &strings.Builder{}
	e, err := configure(Options{Endpoint: flag, Environment: variables, Logger: slog.New(slog.NewTextHandler(log, nil))})
	if err != nil {
		t.Fatal(err)
	}
	return e, log
}

// collector is a collector without a network. It gives the first requests its response, and later ones 200.
type collector struct {
	first, status    int // with status 0, the connection fails
	retryAfter, body string
	requests         int
}

func (c *collector) RoundTrip(*http.Request) (*http.Response, error) {
	if c.requests++; c.requests > c.first {
		return &http.Response{StatusCode: 200, Body: http.NoBody}, nil
	}
	if c.status == 0 {
		return nil, errors.New("connection refused")
	}
	return &http.Response{
		StatusCode: c.status,
		Status:     http.StatusText(c.status),
		Header:     http.Header{"Retry-After": {c.retryAfter}, "Location": {"/login"}},
		Body:       io.NopCloser(bytes.NewBufferString(c.body)),
	}, nil
}

func (c *collector) exporter(t *testing.T) (*exporter, *strings.Builder) {
	e, log := newExporter(t, "http://me:passw0rd@collector.example?key=s3cret", general+"HEADERS=key=made-up-key")
	e.client.Transport = c
	return e, log
}

func export(e *exporter) error {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	return e.ExportSpans(ctx, oneSpan)
}

const shownURL = "http://collector.example/v1/traces?***"

func TestTemporaryFailuresAreRetried(t *testing.T) {
	for _, c := range []struct {
		collector
		seconds float64
	}{
		{collector{first: 1, status: 429, retryAfter: "20"}, 20},
		{collector{first: 1, status: 503, retryAfter: "Sat, 01 Jan 2000 00:00:10 GMT"}, 10},
		{collector{first: 1, status: 502}, 1},
		{collector{first: 2, status: 504, retryAfter: "0"}, 1 + 2},
		{collector{first: 3}, 1 + 2 + 4},
	} {
		synctest.Test(t, func(t *testing.T) {
			e, _ := c.exporter(t)
			began, err := time.Now(), export(e)
			took := time.Since(began).Seconds()
			if err != nil || c.requests != c.first+1 || took < 0.8*c.seconds || took > 1.2*c.seconds {
				t.Errorf("%+v ended after %v s with %v", c, took, err)
			}
		})
	}
}

func TestOtherFailuresAreNotRetried(t *testing.T) {
	for want, c := range map[string]collector{
		"Bad Request: not ***":  {first: 1, status: 400, body: "\x08\x03\x12\x0fnot made-up-key"}, // google.rpc.Status
		"Internal Server Error": {first: 1, status: 500, retryAfter: "1", body: "<html>"},
		"Found":                 {first: 1, status: 302},
	} {
		e, _ := c.exporter(t)
		if err := export(e); err == nil || err.Error() != shownURL+" responded with "+want || c.requests != 1 {
			t.Errorf("%d requests ended with %v, not %s", c.requests, err, want)
		}
	}
}

func TestPartialSuccessIsLogged(t *testing.T) {
	c := collector{first: 1, status: 200, body: "\x0a\x0b\x08\x02\x12\x07too old"}
	e, log := c.exporter(t)
	if err := export(e); err != nil || c.requests != 1 || !strings.Contains(log.String(), "rejected 2 spans: too old") {
		t.Errorf("%d requests ended with %v: %s", c.requests, err, log)
	}
}

func TestRetryAfterAlsoHoldsForLaterSpans(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := collector{first: 1, status: 429, retryAfter: "50"}
		e, _ := c.exporter(t)
		began, first, second := time.Now(), export(e), export(e)
		if first == nil || second != nil || c.requests != 2 || time.Since(began) != 50*time.Second {
			t.Errorf("%d requests in %v ended with %v and %v", c.requests, time.Since(began), first, second)
		}
	})
}

func TestRetriesEndWhenTheNodeStops(t *testing.T) {
	for requests, c := range map[int]collector{1: {first: 9, status: 503, retryAfter: "20"}, 2: {first: 9}} {
		synctest.Test(t, func(t *testing.T) {
			e, _ := c.exporter(t)
			time.AfterFunc(time.Millisecond, func() { close(e.closing) })
			began, err := time.Now(), export(e)
			if time.Since(began) != time.Millisecond || c.requests != requests || !strings.HasPrefix(err.Error(), shownURL) {
				t.Errorf("%d requests ended after %v with %v", c.requests, time.Since(began), err)
			}
		})
	}
}
