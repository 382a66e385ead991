package client

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// script responds to one request after the other. It replaces the transport, so waiting takes no real time in a
// synctest bubble.
type script struct {
	t       *testing.T
	answers []func(r *http.Request) (*http.Response, error)
	got     []request
}

type request struct {
	at                              time.Duration
	host, method, path, query, body string
	header                          http.Header
}

func (s *script) RoundTrip(r *http.Request) (*http.Response, error) {
	if err := r.Context().Err(); err != nil {
		return nil, err
	}
	body, _ := io.ReadAll(r.Body)
	r.Body = io.NopCloser(bytes.NewReader(body))
	s.got = append(s.got, request{time.Since(bubble), r.URL.Host, r.Method, r.URL.EscapedPath(), r.URL.RawQuery, string(body), r.Header})
	if len(s.answers) < len(s.got) {
		s.t.Errorf("request %d was one too many: %s %s", len(s.got), r.Method, r.URL)
		return nil, errors.New("the script is over")
	}
	return s.answers[len(s.got)-1](r)
}

// bubble is the time at the start of every synctest bubble.
var bubble = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)

func answer(status int, body string, headers ...string) func(*http.Request) (*http.Response, error) {
	return func(r *http.Request) (*http.Response, error) {
		h := http.Header{}
		for i := 0; i < len(headers); i += 2 {
			h.Set(headers[i], headers[i+1])
		}
		return &http.Response{StatusCode: status, Status: http.StatusText(status), Header: h, Request: r, Body: io.NopCloser(strings.NewReader(body))}, nil
	}
}

func lose(*http.Request) (*http.Response, error) { return nil, errors.New("connection reset by peer") }

func failure(status int, code string, headers ...string) func(*http.Request) (*http.Response, error) {
	return answer(status, `{"success":false,"error":{"code":"`+code+`","message":"try later","id":"evt_1"}}`, headers...)
}

func scripted(t *testing.T, answers ...func(*http.Request) (*http.Response, error)) (*Client, *script) {
	t.Helper()
	return scriptedWith(t, Options{Server: "http://node/", Key: "secret", Tenant: "acme", Retries: 4}, answers...)
}

func scriptedWith(t *testing.T, opt Options, answers ...respond) (*Client, *script) {
	t.Helper()
	s := &script{t: t, answers: answers}
	opt.HTTP = &http.Client{Transport: s}
	c, err := New(opt)
	if err != nil {
		t.Fatal(err)
	}
	return c, s
}

const accepted = `{"success":true,"data":{"id":"evt_1","event":"order.created","created_at":"2025-01-16T10:30:00Z","matched":2,"duplicate":true,"new":1},"warnings":[{"code":"c","message":"m","field":"f"}]}`

var accept = answer(202, accepted)

// A call that fails temporarily is retried with the same id, and not earlier than the node asks.
func TestTemporaryFailuresAreRetried(t *testing.T) {
	for name, c := range map[string]struct {
		answers []func(*http.Request) (*http.Response, error)
		last    time.Duration // the earliest time of the last request
		code    string        // "" is success
	}{
		"at once":          {answers: tries(accept)},
		"connection lost":  {answers: tries(lose, accept), last: 50 * time.Millisecond},
		"outcome unknown":  {answers: tries(failure(503, "outcome_unknown"), accept)},
		"Retry-After":      {answers: tries(failure(429, "overloaded", "Retry-After", "7"), accept), last: 7 * time.Second},
		"a proxy's 502":    {answers: tries(answer(502, "<html>bad gateway</html>"), accept)},
		"too patient":      {answers: tries(failure(503, "unavailable", "Retry-After", "61")), code: "unavailable"},
		"in progress":      {answers: tries(failure(409, "conflict", "Retry-After", "2"), accept), last: 2 * time.Second},
		"refused for good": {answers: tries(failure(409, "id_conflict")), code: "id_conflict"},
		"broken":           {answers: tries(failure(500, "internal")), code: "internal"},
		"five times":       {answers: tries(lose, lose, lose, lose, failure(503, "unavailable")), last: 750 * time.Millisecond, code: "unavailable"},
		"nonsense":         {answers: tries(answer(200, "<html>hello</html>"), accept)},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cl, s := scripted(t, c.answers...)
				r, err := cl.Publish(t.Context(), NewEvent{Event: "order.created", Data: json.RawMessage(`{"a":"<"}`)})
				if e := asError(err); c.code == "" && err != nil || c.code != "" && (e == nil || e.Code != c.code) {
					t.Fatalf("got %v, want %q", err, c.code)
				}
				if c.code == "" && (r.ID != "evt_1" || r.Matched != 2 || !r.Duplicate || len(r.Warnings) != 1 || !strings.Contains(string(r.Raw), `"new":1`)) {
					t.Errorf("receipt %+v", r)
				}
				if len(s.got) != len(c.answers) || s.got[len(s.got)-1].at < c.last {
					t.Errorf("%d requests, the last at %v; want %d, not before %v", len(s.got), s.got[len(s.got)-1].at, len(c.answers), c.last)
				}
				var sent struct{ ID string }
				if json.Unmarshal([]byte(s.got[0].body), &sent) != nil || !strings.HasPrefix(sent.ID, "evt_") || len(sent.ID) != 36 || !strings.Contains(s.got[0].body, `"data":{"a":"<"}`) {
					t.Errorf("sent %s", s.got[0].body)
				}
				for _, g := range s.got {
					if g.body != s.got[0].body || g.header.Get("Authorization") != "Bearer secret" || g.header.Get("Edgerelay-Tenant") != "acme" || g.header.Get("Idempotency-Key") != "" {
						t.Errorf("a try was %s with %v", g.body, g.header)
					}
				}
			})
		})
	}
}

// A change that must wait for an upgrade fails immediately. One that must wait for an election
// is tried again.
func TestChangeThatNeedsAnOperator(t *testing.T) {
	const cluster = `{"success":true,"data":{}}`
	synctest.Test(t, func(t *testing.T) {
		c, s := scripted(t, failure(503, "unavailable", "Retry-After", "30"))
		if _, err := c.PauseDeliveries(t.Context()); asError(err) == nil || time.Since(bubble) != 0 || len(s.got) != 1 {
			t.Errorf("%v after %v and %d requests", err, time.Since(bubble), len(s.got))
		}
		c, _ = scripted(t, failure(503, "unavailable", "Retry-After", "5"), answer(503, "a proxy's page", "Retry-After", "30"), answer(200, cluster))
		if _, err := c.PauseDeliveries(t.Context()); err != nil {
			t.Error(err)
		}
		c, _ = scripted(t, failure(503, "unavailable", "Retry-After", "30"), accept)
		if _, err := c.Publish(t.Context(), NewEvent{Event: "order.created"}); err != nil {
			t.Error(err)
		}
	})
}

func tries(answers ...func(*http.Request) (*http.Response, error)) []func(*http.Request) (*http.Response, error) {
	return answers
}

// The error contains the id with which it is safe to publish the event again.
func TestPublishErrorHasID(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 120*time.Millisecond)
		defer cancel()
		cl, s := scripted(t, lose, lose, lose)
		_, err := cl.Publish(ctx, NewEvent{Event: "order.created", Data: struct{}{}})
		e := asError(err)
		if e == nil || e.Code != CodeUnreachable || !strings.Contains(s.got[0].body, `"id":"`+e.ID+`"`) || !e.Temporary() {
			t.Fatalf("%+v for %s", e, s.got[0].body)
		}
		if len(s.got) > 3 || time.Since(bubble) > 120*time.Millisecond {
			t.Errorf("%d requests, %v: the context did not end it", len(s.got), time.Since(bubble))
		}
	})
}

// Every other POST has its own key, which is the same in each try.
func TestIdempotencyKey(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const hook = `{"success":true,"data":{"id":"w1","secret":"whsec_x","filter":null,"status_reason":null,"retry":{"multiplier":2}}}`
		cl, s := scripted(t, lose, answer(201, hook), answer(201, hook))
		for range 2 {
			w, err := cl.CreateWebhook(t.Context(), WebhookFields{Name: "n", IsActive: new(false), Channels: []string{}, RateLimit: &RateLimit{}})
			if err != nil || w.ID != "w1" || w.Secret != "whsec_x" || w.Retry.Multiplier != 2 {
				t.Fatalf("%+v, %v", w, err)
			}
		}
		keys := []string{s.got[0].header.Get("Idempotency-Key"), s.got[1].header.Get("Idempotency-Key"), s.got[2].header.Get("Idempotency-Key")}
		if len(keys[0]) != 32 || keys[0] != keys[1] || keys[0] == keys[2] {
			t.Errorf("keys %v", keys)
		}
		if want := `{"name":"n","is_active":false,"channels":[],"rate_limit":null}`; s.got[0].body != want {
			t.Errorf("sent %s, want %s", s.got[0].body, want)
		}
	})
}

// If the response to a delete was lost, the repeated delete succeeds.
func TestDeleteIsRetriedAfterALostResponse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cl, _ := scripted(t, lose, failure(404, "not_found"), failure(404, "not_found"))
		if err := cl.DeleteWebhook(t.Context(), "w1"); err != nil {
			t.Error(err)
		}
		if e := asError(cl.DeleteWebhook(t.Context(), "w1")); e == nil || e.Code != CodeNotFound || e.Status != 404 {
			t.Errorf("deleting nothing: %v", e)
		}
	})
}

func TestInvalidOptionsAreRejected(t *testing.T) {
	for _, bad := range []Options{{Server: "localhost:8080"}, {Server: "ftp://x"}, {Server: "http://key@x"}, {Server: "http://x,y"}, {Server: "http://x,http://key@y"}, {Server: "http://x?store=a"}, {Server: "http://x", Key: "a\nb"}} {
		if _, err := New(bad); err == nil {
			t.Errorf("%+v was taken", bad)
		}
	}
	cl, s := scripted(t, failure(503, "unavailable"))
	cl.retries = -1
	if _, err := cl.GetWebhook(t.Context(), "w"); err == nil || len(s.got) != 1 {
		t.Errorf("%v after %d requests", err, len(s.got))
	}
}

// The progress of an upload is reported, and starts again with each try.
func TestPushProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var told []int
		cl, s := scripted(t, failure(503, "unavailable"), answer(201, `{"success":true,"data":{"name":"redact","version":3,"compile_ms":1.5,"trial":{"decision":"output"}}}`))
		module := make([]byte, 3000)
		p, err := cl.PushPlugin(t.Context(), "redact", module, PushOptions{Progress: func(sent int) { told = append(told, sent) }})
		if err != nil || p.Version != 3 || p.CompileMS != 1.5 || p.Trial.Decision != "output" {
			t.Fatalf("%+v, %v", p, err)
		}
		whole := 0
		for i, sent := range told {
			if sent == len(module) && (i == 0 || told[i-1] < sent) {
				whole++
			}
		}
		if whole != 2 || len(s.got[1].body) != len(module) || s.got[1].header.Get("Idempotency-Key") != s.got[0].header.Get("Idempotency-Key") {
			t.Errorf("told %v", told)
		}
	})
}

// asError returns the *Error in err, or nil.
func asError(err error) *Error {
	e, _ := errors.AsType[*Error](err)
	return e
}
