package client

import (
	"bytes"
	linked "container/list"
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"
)

const (
	// collectRequests is the number of requests in flight from which calls wait for a batch.
	collectRequests = 2
	// A batch of collectEnough calls is sent at once, with up to collectMostRequests in flight. More calls would save
	// little, while the node may have nothing to do.
	collectEnough, collectMostRequests = 64, 8
	// collectEventBytes is a size of body that every node reads from a single request. Larger events are sent alone.
	collectEventBytes = 64 << 10
)

// collector sends the first tries of concurrent Publish calls in batches. Retries are sent alone. So is an event that a
// batch refuses, because the cause may be another event, and a batch has no status or Retry-After for each event.
type collector struct {
	client *Client

	mu       sync.Mutex
	inFlight int         // requests; if there are fewer than collectRequests, no call waits
	waiting  linked.List // of *collected, the oldest first
	keys     []any       // of the context values that the HTTP client reads; calls that have one are sent alone
}

// collected is a call that waits for a batch, or for the batch's response.
type collected struct {
	ctx  context.Context
	body []byte
	done chan struct{} // closed after raw, page and err are set
	raw  json.RawMessage
	page *page  // of the batch; nil if the request failed
	err  *Error // of the batch

	leave func() // takes the call out of the queue or its batch; guarded by collector.mu
}

// try sends an event once, like Client.try.
func (co *collector) try(ctx context.Context, k call) (*page, *Error) {
	c := co.client
	co.mu.Lock()
	switch {
	case len(k.body) > collectEventBytes || ctx.Err() != nil || slices.ContainsFunc(co.keys, hasValue(ctx)):
		co.mu.Unlock()
		return c.try(ctx, k, "")
	case co.inFlight < collectRequests:
		co.inFlight++
		co.mu.Unlock()
		defer co.sendNext()
		return c.try(ctx, k, "")
	}
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	w := &collected{ctx: ctx, body: k.body, done: make(chan struct{})}
	place := co.waiting.PushBack(w)
	w.leave = func() { co.waiting.Remove(place) }
	co.sendWaiting()
	co.mu.Unlock()

	select {
	case <-w.done:
		if p, err := w.result(c.retries >= 0); p != nil || err != nil {
			return p, err
		}
		return c.try(ctx, k, "")
	case <-ctx.Done():
		co.mu.Lock()
		defer co.mu.Unlock()
		w.leave()
		return nil, unreachable(&url.Error{Op: "Post", URL: k.server + k.path, Err: context.Cause(ctx)})
	}
}

// sendNext is called at the end of a request. It sends the waiting calls in the request's place.
func (co *collector) sendNext() {
	co.mu.Lock()
	defer co.mu.Unlock()
	co.inFlight--
	co.sendWaiting()
}

// sendWaiting starts a batch if the waiting calls may have one. The caller holds mu.
func (co *collector) sendWaiting() {
	n := co.waiting.Len()
	if n == 0 || co.inFlight >= collectMostRequests || co.inFlight >= collectRequests && n < collectEnough {
		return
	}
	co.inFlight++
	values := &batchValues{Context: context.Background(), collector: co}
	ctx, cancel := context.WithCancel(values)
	values.cancel = cancel
	size, callers := 0, 0
	leave := func() {
		if callers--; callers == 0 {
			cancel()
		}
	}
	for ; co.waiting.Len() > 0 && callers < maxBatchEvents && size+collectEventBytes < maxBatchBytes; callers++ {
		w := co.waiting.Remove(co.waiting.Front()).(*collected)
		w.leave = leave
		values.calls = append(values.calls, w)
		size += len(w.body) + 1
	}
	go func() {
		defer cancel()
		co.send(ctx, values.calls, size)
	}()
}

// send sends a batch once, and passes the response to its calls.
func (co *collector) send(ctx context.Context, calls []*collected, size int) {
	body := make([]byte, 0, size)
	for _, w := range calls {
		body = append(append(body, w.body...), '\n')
	}
	k := call{method: http.MethodPost, path: batchPath, body: body, mediaType: "application/x-ndjson"}
	k.server, k.uncompressed = co.client.servers.urls[co.client.servers.current.Load()], true
	p, err := co.client.try(ctx, k, "")
	co.sendNext()
	var results []json.RawMessage
	answered := err == nil && json.Unmarshal(p.Raw, &results) == nil && len(results) == len(calls)
	for i, w := range calls {
		if answered {
			w.page, w.raw = p, results[i]
		} else if ctx.Err() == nil {
			w.err = err
		}
		close(w.done)
	}
}

// result returns what a single request would have returned. It returns neither if the event must be sent alone.
func (w *collected) result(mayRetry bool) (*page, *Error) {
	// A failed batch counts as a try, unless its events are certainly not accepted and may succeed alone.
	if e := w.err; e != nil && e.Temporary() && e.Code != CodeUnavailable && (mayRetry || e.Code != CodeOverloaded) {
		own := *e
		return nil, &own
	}
	if w.page == nil {
		return nil, nil
	}
	own := *w.page
	own.Raw, own.Warnings = w.raw, nil
	if !bytes.Contains(w.raw, []byte(`"error"`)) && !bytes.Contains(w.raw, []byte(`"warnings"`)) {
		return &own, nil
	}
	var r struct {
		Error    *errorJSON `json:"error"`
		Warnings []Warning  `json:"warnings"`
	}
	var fields map[string]json.RawMessage
	switch {
	case json.Unmarshal(w.raw, &r) != nil || json.Unmarshal(w.raw, &fields) != nil:
	case r.Error == nil: // a single response has the warnings beside the receipt
		delete(fields, "warnings")
		own.Raw, _ = encode(fields)
		own.Warnings = r.Warnings
		return &own, nil
	case r.Error.Code == CodeOutcomeUnknown:
		e := r.Error.err()
		e.Status, e.RetryAfter, e.RequestID = http.StatusServiceUnavailable, time.Second, own.RequestID
		return nil, e
	}
	return nil, nil
}

// batchValues is the parent context of a batch request. An HTTP client may take a trace or a header from a request's
// context, but a batch cannot have the values of several calls. So if the HTTP client asks for a value that one of the
// calls has, the request is cancelled and the calls are sent alone.
type batchValues struct {
	context.Context
	collector *collector
	calls     []*collected
	cancel    context.CancelFunc
}

func (b *batchValues) Value(key any) any {
	if slices.ContainsFunc(b.calls, func(w *collected) bool { return hasValue(w.ctx)(key) }) {
		b.cancel()
		b.collector.mu.Lock()
		defer b.collector.mu.Unlock()
		if !slices.Contains(b.collector.keys, key) {
			b.collector.keys = append(b.collector.keys, key)
		}
	}
	return nil
}

func hasValue(ctx context.Context) func(key any) bool {
	return func(key any) bool { return ctx.Value(key) != nil }
}
