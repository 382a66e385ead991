package tracing

import (
	"compress/gzip"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

const general, traces = generalPrefix, tracesPrefix

func TestEndpoint(t *testing.T) {
	for _, c := range []struct{ flag, general, traces, want string }{
		{flag: "http://a:1", want: "http://a:1/v1/traces"},
		{flag: "http://a/v1/traces/", want: "http://a/v1/traces"},
		{flag: "http://[::1]/otlp/?key[]=1/", want: "http://[::1]/otlp/v1/traces?key%5B%5D=1/"},
		{flag: "http://a", general: "http://b", traces: "http://c", want: "http://a/v1/traces"},
		{general: "https://b/otlp?key=1", want: "https://b/otlp/v1/traces?key=1"},
		{general: "http://b", traces: "http://c/v2/trace/otlp/?key=1", want: "http://c/v2/trace/otlp/?key=1"},
		{traces: "http://c", want: "http://c"},
	} {
		if e, _ := newExporter(t, c.flag, general+"ENDPOINT="+c.general, traces+"ENDPOINT="+c.traces); e.url != c.want {
			t.Errorf("%+v: the URL is %s", c, e.url)
		}
	}
}

func TestVariablesWithoutEffectAreLogged(t *testing.T) {
	for variable, want := range map[string]string{
		"OTEL_SDK_DISABLED=TRUE":        "traces are off",
		"OTEL_TRACES_EXPORTER=none":     "traces are off",
		general + "ENDPOINT=":           "traces are off",
		"OTEL_SDK_DISABLED=1":           "name=OTEL_SDK_DISABLED value=1 using=false",
		"OTEL_TRACES_EXPORTER=zipkin":   "value=zipkin using=otlp",
		traces + "PROTOCOL=grpc":        "value=grpc using=http/protobuf",
		general + "COMPRESSION=zstd":    "value=zstd using=none",
		general + "TIMEOUT=5s":          "value=5s using=10000",
		"OTEL_PROPAGATORS=b3":           "names=OTEL_PROPAGATORS\n",
		general + "LOGS_HEADERS=a=made": "names=OTEL_EXPORTER_OTLP_LOGS_HEADERS\n",
	} {
		variables := []string{"OTEL_SERVICE_NAME=shop", variable}
		if !strings.Contains(variable, "ENDPOINT") {
			variables = append(variables, general+"ENDPOINT=http://collector.example")
		}
		e, log := newExporter(t, "", variables...)
		if !strings.Contains(log.String(), want) || (e == nil) != (want == "traces are off") {
			t.Errorf("%s: %s", variable, log)
		}
	}
}

// An invalid variable stops only a node that has the flag. Its value may be a secret.
func TestInvalidVariables(t *testing.T) {
	for _, name := range []string{traces + "HEADERS", general + "CERTIFICATE", traces + "CLIENT_KEY", traces + "ENDPOINT"} {
		var log strings.Builder
		o := Options{Logger: slog.New(slog.NewTextHandler(&log, nil))}
		o.Environment = []string{general + "ENDPOINT=http://collector.example", name + "=s3cret"}
		tracer, err := New(o)
		if tracer != nil || err != nil || !strings.Contains(log.String(), name) || strings.Contains(log.String(), "s3cret") {
			t.Errorf("%s: %v, %s", name, err, &log)
		}
		if o.Endpoint = "http://collector.example"; name != traces+"ENDPOINT" {
			if _, err := New(o); err == nil {
				t.Errorf("%s is accepted with the flag", name)
			}
		}
	}
}

func TestRequestFollowsTheVariables(t *testing.T) {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var body []byte
		if plain, err := gzip.NewReader(r.Body); err == nil && r.Header.Get("Content-Encoding") == "gzip" {
			body, _ = io.ReadAll(plain)
		}
		if !strings.Contains(string(body), "publish") || r.Header.Get("Key") != "a b=" || r.Header.Get("General") != "" {
			t.Errorf("the collector got %q with %v", body, r.Header)
		}
	}))
	server.TLS = &tls.Config{ClientAuth: tls.RequireAnyClientCert}
	server.StartTLS()
	defer server.Close()
	key, _ := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	both := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	both = append(both, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...)
	file := filepath.Join(t.TempDir(), "both.pem")
	if err := os.WriteFile(file, both, 0o600); err != nil {
		t.Fatal(err)
	}
	e, log := newExporter(t, server.URL, general+"HEADERS=general=1", traces+"HEADERS= key = a%20b= ,",
		general+"COMPRESSION=gzip", general+"TIMEOUT=1", traces+"TIMEOUT=60000", general+"PROTOCOL=http/protobuf",
		general+"CERTIFICATE="+file, traces+"CLIENT_CERTIFICATE="+file, general+"CLIENT_KEY="+file)
	if err := export(e); err != nil || e.client.Timeout != time.Minute || strings.Contains(log.String(), "WARN") {
		t.Errorf("%v with the timeout %v: %s", err, e.client.Timeout, log)
	}
}
