package client

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"math/rand/v2"
	"net/http"
	"sync/atomic"
	"time"
)

const (
	// Without Options.Retries, a call is repeated leastRetries times, and in an outage until retryFor has passed.
	leastRetries = 4
	retryFor     = 30 * time.Second

	firstPause   = 100 * time.Millisecond
	longestPause = 5 * time.Second
	// maxRetryAfter is the longest Retry-After that a call waits for. The caller has to handle longer ones.
	maxRetryAfter = time.Minute
	// longestOutage is the longest Retry-After of a node that recovers without help, for example after an election.
	longestOutage = 10 * time.Second
)

// servers is shared by the calls of a client.
type servers struct {
	urls    []string
	current atomic.Int32 // index of the server with which a call starts
}

// retrier decides where and when a call is sent again.
type retrier struct {
	client *Client
	start  time.Time
	at     int // index of the server for the next try
	// ready has the time from which each server may be asked again. It is zero if the server has not failed.
	ready            []time.Time
	failures, pauses int
	refusals         int  // failures at a server that works, but is busy
	unsure           bool // a failed try may have taken effect
	mayRecover       bool // a try failed for another reason than the setup of TLS
}

func (c *Client) newRetrier() *retrier {
	return &retrier{client: c, start: time.Now(), at: int(c.servers.current.Load())}
}

func (r *retrier) server() string { return r.client.servers.urls[r.at] }

// answered makes later calls start with the server that this call has changed to.
func (r *retrier) answered() {
	if r.failures > 0 {
		r.client.servers.current.Store(int32(r.at))
	}
}

// failed records a temporary failure and chooses the next server. It reports whether that one has not failed yet.
func (r *retrier) failed(err *Error) (fresh bool) {
	n, last := len(r.client.servers.urls), r.at
	if r.failures++; r.ready == nil {
		r.ready = make([]time.Time, n)
	}
	r.ready[last] = time.Now().Add(err.RetryAfter)
	r.unsure = r.unsure || err.mayHaveHappened()
	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	r.mayRecover = r.mayRecover || !untrusted && !errors.Is(err, http.ErrSchemeMismatch)
	if err.Code == CodeOverloaded || err.Status == http.StatusTooManyRequests || err.Status == http.StatusConflict ||
		errors.Is(err, context.Canceled) {
		r.refusals++
		return false // the server works
	}
	r.at = (last + 1) % n
	for i := 2; i <= n; i++ {
		if next := (last + i) % n; r.ready[next].Before(r.ready[r.at]) {
			r.at = next
		}
	}
	r.client.servers.current.CompareAndSwap(int32(last), int32(r.at))
	return r.ready[r.at].IsZero()
}

// again records a temporary failure, and reports whether the call is sent again. If so, it first waits as long as
// necessary. It gives up if the server asks to wait for longer than patience.
func (r *retrier) again(ctx context.Context, err *Error, patience time.Duration) bool {
	fresh, retries := r.failed(err), r.client.retries
	if retries < 0 || ctx.Err() != nil || r.client.tooBusy(r.refusals) {
		return false
	}
	if fresh {
		return true
	}
	left := r.failures <= cmp.Or(retries, leastRetries) || retries == 0 && r.mayRecover && time.Since(r.start) < retryFor
	wait := time.Until(r.ready[r.at])
	return left && wait <= patience && r.pause(ctx, wait)
}

// tooBusy reports whether a busy server has used up the default retries. More of them would add to its load.
func (c *Client) tooBusy(refusals int) bool { return c.retries == 0 && refusals > leastRetries }

// pause waits before the next try, and reports whether ctx is still alive. The delay doubles each time, and half of it
// is random. It is at least atLeast.
func (r *retrier) pause(ctx context.Context, atLeast time.Duration) bool {
	d := min(firstPause<<min(r.pauses, 10), longestPause)
	r.pauses++
	select {
	case <-time.After(max(d/2+rand.N(d/2), atLeast)):
		return true
	case <-ctx.Done():
		return false
	}
}
