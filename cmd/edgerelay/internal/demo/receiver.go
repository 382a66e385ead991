package demo

import (
	"context"
	"crypto/hmac"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/child"
	"github.com/omnisales/edgerelay/sdk/webhook"
)

// exampleReceiver does what every receiver should do: it verifies a request, then responds. The path of the request
// selects the webhook.
type exampleReceiver struct {
	url    string
	server *http.Server
	hits   chan receivedRequest
	done   chan struct{}

	mu       sync.Mutex
	hooks    map[string]*hook
	secrets  map[string]*webhook.Secret
	repaired map[string]bool
	last     map[string]time.Time // by delivery id
	answered map[string]bool      // by delivery id, attempt and status
	first    time.Time

	repeated int // requests that next has skipped; only its caller reads it
}

// receivedRequest is a request that the receiver got.
type receivedRequest struct {
	hook, event string
	body        string
	attempt     int
	status      int
	at          time.Duration // since the first request
	gap         time.Duration // since the previous attempt of the same delivery
	fault       error
	repeated    bool // the same attempt was answered before
}

func (r receivedRequest) String() string {
	signed := "signatures ok"
	if r.fault != nil {
		signed = r.fault.Error()
	}
	after := ""
	if r.gap > 0 {
		after = fmt.Sprintf(", %.3f s after the one before", r.gap.Seconds())
	}
	return fmt.Sprintf("%+7.3f s  %-8s %-22s %s  attempt %d → %d%s", r.at.Seconds(), r.hook, r.event, signed, r.attempt, r.status, after)
}

func startReceiver(hooks []*hook) (*exampleReceiver, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	r := &exampleReceiver{
		url: "http://" + l.Addr().String(), hits: make(chan receivedRequest, 10*eventsPublished), done: make(chan struct{}),
		hooks: map[string]*hook{}, secrets: map[string]*webhook.Secret{}, repaired: map[string]bool{}, last: map[string]time.Time{}, answered: map[string]bool{},
	}
	for _, h := range hooks {
		r.hooks[h.name] = h
	}
	r.server = &http.Server{Handler: r, ReadHeaderTimeout: 5 * time.Second}
	go func() {
		defer close(r.done)
		_ = r.server.Serve(l) // ends with close
	}()
	return r, nil
}

func (r *exampleReceiver) close() {
	_ = r.server.Close()
	<-r.done
}

func (r *exampleReceiver) trust(name, secret string) error {
	s, err := webhook.ParseSecret(secret)
	if err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.secrets[name] = s
	return nil
}

func (r *exampleReceiver) repair(name string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.repaired[name] = true
}

// ServeHTTP verifies the request and responds with the status that the webhook's script returns.
func (r *exampleReceiver) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	body, err := io.ReadAll(req.Body)
	if err != nil {
		return // the sender is gone
	}
	h := r.take(req, body)
	w.WriteHeader(h.status)
	select {
	case r.hits <- h:
	default: // nobody reads the requests any more
	}
}

func (r *exampleReceiver) take(req *http.Request, body []byte) receivedRequest {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now()
	if r.first.IsZero() {
		r.first = now
	}
	h := receivedRequest{hook: strings.Trim(req.URL.Path, "/"), event: req.Header.Get("X-Webhook-Event"), body: string(body), at: now.Sub(r.first)}
	script := r.hooks[h.hook]
	if script == nil {
		h.status, h.fault = http.StatusNotFound, errors.New("unknown path")
		return h
	}
	h.attempt, _ = strconv.Atoi(req.Header.Get("X-Webhook-Attempt"))
	delivery := req.Header.Get("X-Webhook-Delivery")
	if before, ok := r.last[delivery]; ok && h.attempt > 1 {
		h.gap = now.Sub(before)
	}
	r.last[delivery] = now
	if h.fault = verifyBoth(r.secrets[h.hook], req.Header, body); h.fault != nil {
		h.status = http.StatusUnauthorized
		return h
	}
	h.status = script.answers(h.attempt)
	if r.repaired[h.hook] {
		h.status = http.StatusOK
	}
	attempt := fmt.Sprint(delivery, " ", h.attempt, " ", h.status)
	h.repeated = r.answered[attempt]
	r.answered[attempt] = true
	return h
}

// verifyBoth checks both signature schemes. A Verifier checks only webhook-signature.
func verifyBoth(secret *webhook.Secret, h http.Header, body []byte) error {
	v := webhook.Verifier{Secrets: []*webhook.Secret{secret}}
	if err := v.Verify(h, body); err != nil {
		return fmt.Errorf("webhook-signature: %w", err)
	}

	if !hmac.Equal(secret.AppendHex(nil, body), []byte(h.Get("X-Webhook-Signature"))) {
		return fmt.Errorf("X-Webhook-Signature: %w", webhook.ErrSignature)
	}
	return nil
}

// next returns the next request, without repetitions. When a partition gets another leader, attempts whose outcome was
// not recorded are made again.
func (r *exampleReceiver) next(ctx context.Context) (receivedRequest, error) {
	for {
		select {
		case h := <-r.hits:
			if !h.repeated {
				return h, nil
			}
			r.repeated++
		case <-ctx.Done():
			return receivedRequest{}, ctx.Err()
		}
	}
}

// narrate prints the requests until ctx ends or the node stops.
func (r *exampleReceiver) narrate(ctx context.Context, node *child.Process) {
	for {
		select {
		case h := <-r.hits:
			fmt.Println("  " + h.String())
		case <-ctx.Done():
			return
		case <-node.Done:
			return
		}
	}
}
