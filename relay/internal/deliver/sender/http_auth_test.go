package sender_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/render"
	"github.com/omnisales/edgerelay/relay/internal/deliver/sender"
	"github.com/omnisales/edgerelay/relay/internal/deliver/token"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// receiver records the Authorization headers that it gets. It refuses those that accepts refuses.
type receiver struct {
	*httptest.Server
	accepts func(authorization string) bool

	mu  sync.Mutex
	got []string
}

func newReceiver(t *testing.T, accepts func(authorization string) bool) *receiver {
	r := &receiver{accepts: accepts}
	r.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		body, _ := io.ReadAll(req.Body)
		r.mu.Lock()
		defer r.mu.Unlock()
		r.got = append(r.got, req.Header.Get("Authorization"))
		if string(body) != "{}" || !r.accepts(req.Header.Get("Authorization")) {
			w.WriteHeader(http.StatusUnauthorized)
		}
	}))
	t.Cleanup(r.Close)
	return r
}

// newProvider returns an identity provider. Its n-th token is "token-n".
func newProvider(t *testing.T) *httptest.Server {
	var n atomic.Int64
	p := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"access_token":"token-%d","expires_in":3600}`, n.Add(1))
	}))
	t.Cleanup(p.Close)
	return p
}

// plain are secrets that are not encrypted.
type plain struct{}

func (plain) Open(s relay.Sealed, _ []byte) ([]byte, error) { return s.Ciphertext, nil }

// sending returns a function that sends a delivery of a webhook, with the headers that plugins set.
func sending(t *testing.T, to *receiver, a *relay.Auth) func(headers ...[2]string) sender.Result {
	t.Helper()
	a.Secret = relay.Sealed{Ciphertext: []byte("s3cret")}
	send := sendingTo(t, to.URL, a)
	return func(headers ...[2]string) sender.Result {
		return send(render.Request{Body: []byte("{}"), Headers: headers})
	}
}

// sendingTo returns a function that sends any request of a webhook.
func sendingTo(t *testing.T, url string, a *relay.Auth) func(render.Request) sender.Result {
	t.Helper()
	client := wire.New(wire.Options{Policy: destination.Policy{AllowLoopback: destination.AllowLoopback}})
	t.Cleanup(client.Close)
	p := sender.Preparer{
		Keys:       plain{},
		FieldAAD:   func(uint32, string, string) []byte { return nil },
		TenantName: func(uint32) string { return "" },
		Settings:   func(uint32) *relay.Settings { return &relay.Settings{} },
		Client:     client,
		Tokens:     token.NewCache(client.Do, time.Hour, nil),
	}
	key := relay.Sealed{Ciphertext: []byte("whsec_" + strings.Repeat("a", 32))}
	w, err := p.Prepare(&relay.Webhook{URL: url, Secret: key, TimeoutSeconds: 10, Auth: a})
	if err != nil {
		t.Fatal(err)
	}
	var buffers sender.Buffers
	return func(request render.Request) sender.Result {
		m := sender.Message{Attempt: 1, Time: time.Now(), Request: request}
		return w.Sender.Send(m, &buffers)
	}
}

func expect(t *testing.T, r *receiver, result sender.Result, err string, got ...string) {
	t.Helper()
	r.mu.Lock()
	defer r.mu.Unlock()
	if result.Error.String() != err || !slices.Equal(r.got, got) {
		t.Errorf("error %q, not %q; the receiver got %q, not %q", result.Error, err, r.got, got)
	}
	r.got = nil
}

func anyone(string) bool { return true }

func TestBasicAuthentication(t *testing.T) {
	r := newReceiver(t, anyone)
	send := sending(t, r, &relay.Auth{Type: relay.AuthBasic, User: "Aladdin"})
	expect(t, r, send(), "", "Basic QWxhZGRpbjpzM2NyZXQ=")
	expect(t, r, send([2]string{"authorization", "of a plugin"}), "", "of a plugin")
}

func TestAccessToken(t *testing.T) {
	r := newReceiver(t, anyone)
	send := sending(t, r, &relay.Auth{Type: relay.AuthOAuth2, TokenURL: newProvider(t).URL})
	expect(t, r, send([2]string{"authorization", "of a plugin"}), "", "of a plugin")
	expect(t, r, send(), "", "Bearer token-1")
	expect(t, r, send(), "", "Bearer token-1")
}

// A receiver may refuse a token before it expires, for example after the provider has revoked it.
func TestRefusedTokenIsReplacedOnce(t *testing.T) {
	var valid atomic.Value
	valid.Store("Bearer token-1")
	r := newReceiver(t, func(authorization string) bool { return authorization == valid.Load() })
	send := sending(t, r, &relay.Auth{Type: relay.AuthOAuth2, TokenURL: newProvider(t).URL})
	expect(t, r, send(), "", "Bearer token-1")
	valid.Store("Bearer token-2")
	expect(t, r, send(), "", "Bearer token-1", "Bearer token-2")
}

// If a receiver refuses a token that is new, another one would not help.
func TestNewTokenIsNotReplaced(t *testing.T) {
	r := newReceiver(t, func(string) bool { return false })
	send := sending(t, r, &relay.Auth{Type: relay.AuthOAuth2, TokenURL: newProvider(t).URL})
	expect(t, r, send(), "status_401", "Bearer token-1")
	expect(t, r, send(), "status_401", "Bearer token-1", "Bearer token-2")
}

// A provider that doesn't answer leaves nothing of the last response in the result.
func TestDeliveryWithoutToken(t *testing.T) {
	r, provider := newReceiver(t, anyone), newProvider(t)
	address := provider.URL
	provider.Close()
	send := sending(t, r, &relay.Auth{Type: relay.AuthOAuth2, TokenURL: address})
	result := send()
	expect(t, r, result, "token: "+address+" failed: connection_refused: nothing listens at the address")
	if result.StatusCode != 0 {
		t.Errorf("the status is %d", result.StatusCode)
	}
}
