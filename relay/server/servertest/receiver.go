package servertest

import (
	"bytes"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/sdk/webhook"
)

// NewServer does the same as httptest.NewServer on the network of the nodes. The server stops when the test ends.
func NewServer(t testing.TB, h http.Handler) *httptest.Server {
	s := NewUnstartedServer(t, "127.0.0.1:0", h)
	s.Start()
	return s
}

// NewUnstartedServer does the same as NewServer at a given address. The caller calls Start or StartTLS.
func NewUnstartedServer(t testing.TB, address string, h http.Handler) *httptest.Server {
	s := &httptest.Server{Listener: Listen(t, address), Config: &http.Server{Handler: h}}
	t.Cleanup(s.Close)
	return s
}

// Checked returns the URL of a proxy to a node, so that Contract also checks clients with a transport of their own. If
// nothing listens at the node's address, it returns that address.
func Checked(t testing.TB, node string) string {
	t.Helper()
	to, err := url.Parse(node)
	if err != nil {
		return node
	}
	conn, err := Dial(t.Context(), "tcp", to.Host)
	if err != nil {
		return node
	}
	conn.Close()
	// Director would add X-Forwarded-For, which the API refuses without a key.
	rewrite := func(r *httputil.ProxyRequest) {
		sent, err := io.ReadAll(r.In.Body)
		if err != nil {
			panic(http.ErrAbortHandler) // the client went away
		}
		r.Out.Body = io.NopCloser(bytes.NewReader(sent))
		r.Out.GetBody = func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(sent)), nil }
		r.SetURL(to)
	}
	quiet := log.New(io.Discard, "", 0)
	redate := func(r *http.Response) error {
		if r.Header.Get("X-Request-Id") != "" { // a node's date is in real time; the proxy adds the time of the test
			r.Header.Del("Date")
		}
		return nil
	}
	return NewServer(t, &httputil.ReverseProxy{
		Transport:     http.DefaultClient.Transport, // Contract, except in tests with nodes of another release
		FlushInterval: -1, ErrorLog: quiet, Rewrite: rewrite, ModifyResponse: redate,
	}).URL
}

// Delivery is a request that a receiver got.
type Delivery struct {
	Header http.Header
	Body   []byte
}

// Verify checks both signatures. A webhook.Verifier checks only webhook-signature.
func (d Delivery) Verify(secret *webhook.Secret) error {
	want := string(secret.AppendHex(nil, d.Body))
	if d.Header.Get("X-Webhook-Signature") != want && d.Header.Get("X-Webhook-Signature-Next") != want {
		return errors.New("X-Webhook-Signature does not match")
	}
	if d.Header.Get("X-Webhook-Timestamp") != d.Header.Get("webhook-timestamp") {
		return errors.New("X-Webhook-Timestamp differs from webhook-timestamp")
	}

	v := webhook.Verifier{Secrets: []*webhook.Secret{secret}}
	return v.Verify(d.Header, d.Body)
}

// Receiver records requests, and responds as the test determines.
type Receiver struct {
	*httptest.Server
	mu   sync.Mutex
	got  []Delivery
	came chan struct{}
}

// Wait waits until n requests have arrived in total.
func (rc *Receiver) Wait(t testing.TB, n int) []Delivery {
	t.Helper()
	limit := time.After(Timeout)
	for {
		rc.mu.Lock()
		got := rc.got
		rc.mu.Unlock()
		if len(got) >= n {
			return got
		}
		select {
		case <-rc.came:
		case <-limit:
			t.Fatalf("%d requests came, not %d", len(got), n)
		}
	}
}

// Receive starts a receiver. It stops when the test ends.
func Receive(t testing.TB, status func(r *http.Request) int) *Receiver {
	return ReceiveAt(t, "127.0.0.1:0", status)
}

// ReceiveAt does the same as Receive, at a given address.
func ReceiveAt(t testing.TB, address string, status func(r *http.Request) int) *Receiver {
	rc := &Receiver{came: make(chan struct{}, 1)}
	rc.Server = NewUnstartedServer(t, address, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		rc.mu.Lock()
		rc.got = append(rc.got, Delivery{r.Header, body})
		rc.mu.Unlock()
		w.WriteHeader(status(r))
		select {
		case rc.came <- struct{}{}:
		default: // a waiting test checks the count anyway
		}
	}))
	rc.Start()
	return rc
}

// OK responds with 200.
func OK(*http.Request) int { return 200 }

// Respond starts a receiver that always gives the same response.
func Respond(t testing.TB, status int, text string) string {
	return NewServer(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		_, _ = io.WriteString(w, text)
	})).URL
}

// BrokenReceiver is a receiver that fails until it is repaired, and counts the requests afterwards. It always accepts
// completed orders, and doesn't count them.
type BrokenReceiver struct {
	*Receiver
	Repaired atomic.Bool
	mu       sync.Mutex
	came     map[string]int
}

// ReceiveOnceRepaired starts a BrokenReceiver.
func ReceiveOnceRepaired(t testing.TB) *BrokenReceiver {
	b := &BrokenReceiver{came: map[string]int{}}
	b.Receiver = Receive(t, func(r *http.Request) int {
		if r.Header.Get("X-Webhook-Event") == "order.completed" {
			return 200
		}
		if !b.Repaired.Load() {
			return 500
		}
		b.mu.Lock()
		defer b.mu.Unlock()
		b.came[r.Header.Get("webhook-id")]++
		return 200
	})
	return b
}

// Counts returns how many events have arrived since the repair, and in how many requests.
func (b *BrokenReceiver) Counts() (events, requests int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, n := range b.came {
		requests += n
	}
	return len(b.came), requests
}
