package client

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// The faults of a real network are in cmd/edgerelay/client_faults_e2e_test.go.

func refuse(*http.Request) (*http.Response, error) {
	return nil, &net.OpError{Op: "dial", Err: errors.New("connection refused")}
}

func distrust(*http.Request) (*http.Response, error) {
	return nil, &tls.CertificateVerificationError{Err: errors.New("unknown authority")}
}

// route returns the hosts of the requests. A dot stands for a pause.
func (s *script) route() string {
	var hosts strings.Builder
	for i, r := range s.got {
		if i > 0 && r.at > s.got[i-1].at {
			hosts.WriteString(".")
		}
		hosts.WriteString(r.host)
	}
	return hosts.String()
}

// Each case publishes two events.
func TestSeveralServers(t *testing.T) {
	away := failure(503, "unavailable", "Retry-After", "3600")
	for name, c := range map[string]struct {
		retries int
		answers []respond
		want    string
	}{
		"stays with the one that answered": {0, tries(lose, accept, accept), "abb"},
		"pauses only after all failed":     {0, tries(lose, lose, lose, lose, accept, accept), "abc.a.bb"},
		"stays after 429":                  {0, tries(failure(429, "overloaded"), accept, accept), "a.aa"},
		"stays after a refusal":            {0, tries(failure(400, "invalid"), accept), "aa"},
		"skips one that asks to wait":      {0, tries(away, lose, lose, accept, accept), "abc.bb"},
		"gives up if all ask to wait":      {0, tries(away, away, away, accept), "abca"},
		"each gets a try":                  {1, tries(lose, distrust, lose, accept), "abca"},
		"without retries, the next call":   {-1, tries(lose, accept), "ab"},
	} {
		synctest.Test(t, func(t *testing.T) {
			cl, s := scriptedWith(t, Options{Server: "http://a, http://b/x,y/,HTTP://c", Retries: c.retries}, c.answers...)
			cl.Publish(t.Context(), NewEvent{})
			if _, err := cl.Publish(t.Context(), NewEvent{}); err != nil || s.route() != c.want {
				t.Errorf("%s: asked %s, want %s: %v", name, s.route(), c.want, err)
			}
		})
	}
}

func TestEventsThatANodeCannotStoreGoToTheNext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		handler, _ := batches()
		c, s := scriptedWith(t, Options{Server: "http://a,http://b"}, handler, handler)
		_, err := c.PublishBatch(t.Context(), []NewEvent{{Data: map[string]any{"fail": []string{"unavailable"}}}})
		if err != nil || s.route() != "ab" {
			t.Errorf("asked %s: %v", s.route(), err)
		}
	})
}

func TestHowLongACallIsRepeated(t *testing.T) {
	silent := func(r *http.Request) (*http.Response, error) {
		<-r.Context().Done()
		return nil, context.Cause(r.Context())
	}
	for name, c := range map[string]struct {
		answer   respond
		from, to time.Duration
	}{
		"for 30 s":             {refuse, retryFor, retryFor + longestPause},
		"at least four times":  {silent, 150 * time.Second, 152 * time.Second},
		"not at a busy node":   {failure(429, "overloaded", "Retry-After", "2"), 8 * time.Second, 8 * time.Second},
		"not for certificates": {distrust, 0, 2 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			cl, _ := scriptedWith(t, Options{}, slices.Repeat(tries(c.answer), 30)...)
			_, err := cl.GetWebhook(t.Context(), "w")
			if took := time.Since(bubble); err == nil || took < c.from || took > c.to {
				t.Errorf("%s: %v after %v", name, err, took)
			}
		})
	}
}

func TestOverloadHasItsOwnRetries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := scriptedWith(t, Options{}, refuse, refuse, refuse, refuse, refuse, failure(429, "overloaded"), accept)
		if _, err := c.Publish(t.Context(), NewEvent{}); err != nil {
			t.Error(err)
		}
		handler, sent := batches()
		c, _ = scriptedWith(t, Options{}, slices.Repeat(tries(handler), 7)...)
		failing := func(code string) any { return map[string]any{"fail": slices.Repeat([]string{code}, 6)} }
		events := []NewEvent{{ID: "a", Data: failing("overloaded")}, {ID: "b", Data: failing("unavailable")}}
		c.PublishBatch(t.Context(), events)
		if got := fmt.Sprint(*sent); got != "[[a b] [a b] [a b] [a b] [a b] [b] [b]]" {
			t.Errorf("sent %s", got)
		}
	})
}

// Programs test with mocks that have less than a node's answer.
func TestPlainMocksWork(t *testing.T) {
	mock := func(status int, body string) *Client {
		c, _ := scriptedWith(t, Options{Retries: -1}, func(*http.Request) (*http.Response, error) {
			w := httptest.NewRecorder()
			w.WriteHeader(status)
			w.WriteString(body)
			return w.Result(), nil
		})
		return c
	}
	ctx := t.Context()
	_, fixedID := mock(202, `{"data":{"id":"evt_1"}}`).Publish(ctx, NewEvent{})
	_, noID := mock(202, `{"success":true,"data":{}}`).Publish(ctx, NewEvent{})
	_, batch := mock(202, `{"data":[{"id":"evt_1"}]}`).PublishBatch(ctx, []NewEvent{{}})
	_, _, download := mock(200, "module").PullPlugin(ctx, "p")
	deleted := mock(200, `{"success":true,"data":null}`).DeleteWebhook(ctx, "w")
	if err := errors.Join(fixedID, noID, batch, download, deleted); err != nil {
		t.Error(err)
	}
	for _, err := range mock(200, `{"success":true,"data":null}`).ListWebhooks(ctx) {
		t.Errorf("an empty list: %v", err)
	}
	_, err := mock(404, `{"error":{"code":"not_found"}}`).GetWebhook(ctx, "w")
	if e := asError(err); e == nil || e.Code != CodeNotFound {
		t.Errorf("got %v", err)
	}
}

func TestDeleteThatReachedNoNodeHasDeletedNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := scripted(t, refuse, failure(503, "unavailable"), failure(404, "not_found"))
		if e := asError(c.DeleteWebhook(t.Context(), "w")); e == nil || e.Code != CodeNotFound {
			t.Errorf("got %v", e)
		}
	})
}

func TestBackupIsNotAProxysPage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, s := scriptedWith(t, Options{Server: "http://a,http://b"}, answer(200, "<html>", "Content-Type", "text/html"),
			answer(200, "backup", "Content-Type", "application/octet-stream"))
		if _, err := c.Backup(t.Context()); err != nil || s.route() != "ab" {
			t.Errorf("asked %s: %v", s.route(), err)
		}
	})
}

func TestErrorOfACutResponseHasNoSecret(t *testing.T) {
	c, _ := scriptedWith(t, Options{Retries: -1}, answer(201, `{"success":true,"data":{"key":"erk_secret","na`))
	if _, err := c.CreateKey(t.Context(), NewKey{}); err == nil || strings.Contains(err.Error(), "erk_") {
		t.Errorf("got %v", err)
	}
}

func TestRedirects(t *testing.T) {
	for _, c := range []struct {
		status   int
		to, key  string
		followed bool
	}{
		{307, "http://a/new/api/events", "secret", true},
		{308, "https://a/api/events", "secret", true},
		{308, "http://b/api/events", "", true},
		{308, "http://b/api/events", "secret", false},
		{308, "http://a:81/api/events", "secret", false},
		{307, "http://a/login", "", false},
		{301, "http://a/new/api/events", "", false},
	} {
		cl, _ := scriptedWith(t, Options{Server: "http://a", Key: c.key}, answer(c.status, "", "Location", c.to), accept)
		_, err := cl.Publish(t.Context(), NewEvent{})
		if (err == nil) != c.followed || err != nil && !strings.Contains(err.Error(), "redirects to "+c.to) {
			t.Errorf("%+v: %v", c, err)
		}
		if cl.http.CheckRedirect != nil {
			t.Error("Options.HTTP was changed")
		}
	}
}

func TestRedirectPolicyOfOptionsHTTPStillApplies(t *testing.T) {
	c, _ := scripted(t, answer(307, "", "Location", "/new/api/events"))
	c.http.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	if _, err := c.Publish(t.Context(), NewEvent{}); !strings.HasPrefix(fmt.Sprint(err), "http_307") {
		t.Errorf("got %v", err)
	}
}
