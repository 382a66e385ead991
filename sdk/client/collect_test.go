package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// The tests with a node are in relay/internal/api/routetest/collect_test.go.

type respond = func(*http.Request) (*http.Response, error)

// collecting is a collecting client whose requests in flight are all used until release is called.
type collecting struct {
	*Client
	release  func()
	released chan struct{}

	mu   sync.Mutex
	sent []string // "alone a" or "batch a b", without the requests that were held
	size int      // of the largest body
}

type traceKey struct{}

// newCollecting returns a client whose batches get the response of batch, and whose single events are accepted.
func newCollecting(t *testing.T, opt Options, batch respond) *collecting {
	held := make(chan struct{})
	c := &collecting{release: sync.OnceFunc(func() { close(held) }), released: held}
	t.Cleanup(c.release)
	opt.Collect, opt.HTTP = true, &http.Client{Transport: transport(func(r *http.Request) (*http.Response, error) {
		trace, _ := r.Context().Value(traceKey{}).(string)
		if err := r.Context().Err(); err != nil {
			return nil, err
		}
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(strings.NewReader(string(body)))
		request, respond := "alone", accept
		if r.URL.Path == "/api/events/batch" {
			request, respond = "batch", batch
		}
		for line := range strings.Lines(string(body)) {
			request += " " + strings.Split(line, `"`)[3]
		}
		if request == "alone held" {
			<-held
			return respond(r)
		}
		c.mu.Lock()
		defer c.mu.Unlock()
		c.sent, c.size = append(c.sent, request+trace), max(c.size, len(body))
		return respond(r)
	})}
	c.Client, _ = New(opt)
	for range collectRequests {
		c.start(context.Background(), "held", nil)
	}
	return c
}

// start starts a call and waits until it is blocked. The channel gets the call's error.
func (c *collecting) start(ctx context.Context, id string, data any) <-chan error {
	done := make(chan error, 1)
	go func() { done <- second(c.Publish(ctx, NewEvent{ID: id, Event: "order.created", Data: data})) }()
	synctest.Wait()
	return done
}

func (c *collecting) expect(t *testing.T, want ...string) {
	t.Helper()
	synctest.Wait()
	slices.Sort(c.sent)
	if !slices.Equal(c.sent, want) {
		t.Errorf("sent %q, want %q", c.sent, want)
	}
}

func acceptBatch(r *http.Request) (*http.Response, error) {
	handler, _ := batches()
	return handler(r)
}

func TestWaitingCallsShareARequestAndALoneCallDoesNot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCollecting(t, Options{}, acceptBatch)
		a, b := c.start(t.Context(), "a", nil), c.start(t.Context(), "b", nil)
		c.release()
		if err := errors.Join(<-a, <-b, <-c.start(t.Context(), "c", nil)); err != nil {
			t.Error(err)
		}
		c.expect(t, "alone c", "batch a b")
	})
}

func TestEnoughWaitingCallsAreSentBeforeARequestEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCollecting(t, Options{}, acceptBatch)
		for range collectEnough + 1 {
			c.start(t.Context(), "a", nil)
		}
		c.expect(t, "batch"+strings.Repeat(" a", collectEnough))
	})
}

func TestCollectedBatchesStayWithinTheLimits(t *testing.T) {
	for _, load := range []struct{ events, bytes, requests int }{{1001, 1, 2}, {40, 60_000, 3}, {3, 70_000, 3}} {
		synctest.Test(t, func(t *testing.T) {
			c := newCollecting(t, Options{}, acceptBatch)
			for range collectMostRequests - collectRequests {
				c.collector.inFlight++
				go func() { <-c.released; c.collector.sendNext() }()
			}
			for range load.events {
				c.start(t.Context(), "a", map[string]string{"pad": strings.Repeat("x", load.bytes)})
			}
			c.release()
			synctest.Wait()
			if len(c.sent) != load.requests || c.size > maxBatchBytes {
				t.Errorf("%+v: %d requests of up to %d bytes", load, len(c.sent), c.size)
			}
		})
	}
}

func TestCallsAfterAFailedBatch(t *testing.T) {
	const unknown = `{"error":{"code":"outcome_unknown"}}`
	for name, want := range map[string]struct {
		batch respond
		pause time.Duration // before the events are sent alone
		last  string        // status and code without retries; "" if the events are accepted
	}{
		"lost":            {lose, firstPause / 2, "0 unreachable"},
		"unknown":         {failure(503, "outcome_unknown", "Retry-After", "1"), time.Second, "503 outcome_unknown"},
		"each is unknown": {answer(202, `{"success":true,"data":[`+unknown+`,`+unknown+`]}`), time.Second, "503 outcome_unknown"},
		"overloaded":      {failure(429, "overloaded", "Retry-After", "7"), 7 * time.Second, ""},
		"unavailable":     {failure(503, "unavailable", "Retry-After", "90"), 0, ""},
		"too large":       {answer(413, "<html>"), 0, ""},
		"too few results": {answer(202, `{"success":true,"data":[{}]}`), 0, ""},
	} {
		for _, retries := range []int{1, -1} {
			synctest.Test(t, func(t *testing.T) {
				c := newCollecting(t, Options{Retries: retries}, want.batch)
				calls := map[string]<-chan error{"a": c.start(t.Context(), "a", nil), "b": c.start(t.Context(), "b", nil)}
				c.release()
				fails := retries < 0 && want.last != ""
				for id, done := range calls {
					e := asError(<-done)
					if (e != nil) != fails || fails && (fmt.Sprint(e.Status, " ", e.Code) != want.last || e.ID != id) {
						t.Errorf("%s with %d retries: %s got %#v", name, retries, id, e)
					}
				}
				if fails {
					c.expect(t, "batch a b")
					return
				}
				c.expect(t, "alone a", "alone b", "batch a b")
				if waited := time.Since(bubble); retries > 0 && waited < want.pause {
					t.Errorf("%s: sent again after %v", name, waited)
				}
			})
		}
	}
}

func TestWaitingCallThatEndsIsNotSent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCollecting(t, Options{Retries: -1}, acceptBatch)
		if err := <-c.start(t.Context(), "late", nil); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("after the timeout: %v", err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		a, _ := c.start(ctx, "a", nil), c.start(t.Context(), "b", nil)
		cancel()
		if e := asError(<-a); !errors.Is(e, context.Canceled) || e.Code != CodeUnreachable || e.ID != "a" {
			t.Errorf("cancelled: %#v", e)
		}
		c.release()
		c.expect(t, "batch b")
	})
}

func TestBatchEndsWithItsLastCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var request context.Context
		c := newCollecting(t, Options{}, func(r *http.Request) (*http.Response, error) {
			request = r.Context()
			<-request.Done()
			return nil, request.Err()
		})
		first, cancelFirst := context.WithCancel(t.Context())
		last, cancelLast := context.WithCancel(t.Context())
		a, b := c.start(first, "a", nil), c.start(last, "b", nil)
		c.release()
		synctest.Wait()
		cancelFirst()
		if err := <-a; !errors.Is(err, context.Canceled) || request.Err() != nil {
			t.Errorf("the first call ended with %v, the request with %v", err, request.Err())
		}
		cancelLast()
		if <-b; request.Err() == nil {
			t.Error("the request goes on without a call")
		}
	})
}

func TestCallIsSentAloneIfTheTransportReadsItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		type unread struct{}
		traced := context.WithValue(t.Context(), traceKey{}, " traced")
		c := newCollecting(t, Options{Retries: -1}, acceptBatch)
		c.start(traced, "a", nil)
		c.release()
		c.expect(t, "alone a traced")

		// The client now knows the key, so such calls no longer disturb a batch.
		next := newCollecting(t, Options{Retries: -1}, acceptBatch)
		next.collector.keys = c.collector.keys
		next.start(traced, "b", nil)
		next.start(context.WithValue(t.Context(), unread{}, 1), "c", nil)
		next.release()
		next.expect(t, "alone b traced", "batch c")
	})
}

func TestCollectingClientGeneratesIDsInOrderOfTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := New(Options{Collect: true, Retries: -1, HTTP: &http.Client{Transport: transport(lose)}})
		id := func() string { return asError(second(c.Publish(t.Context(), NewEvent{}))).ID }
		last := ""
		for range 20 {
			a, b := id(), NewID()
			if a == b || min(a, b) <= last || len(a) != len(NewID()) {
				t.Fatalf("%s and %s came after %s", a, b, last)
			}
			last = max(a, b)
			<-time.After(time.Microsecond)
		}
	})
}
