package client

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	mathrand "math/rand/v2"
	"net/http"
	"net/url"
	"strings"
	"time"
)

// call is a request that may be sent several times.
type call struct {
	method, path string
	query        url.Values
	body         []byte
	mediaType    string
	timeout      time.Duration // of one try; 0: the client's timeout
	progress     func(sent int)
	// idempotent is set if sending the request twice is harmless without an Idempotency-Key.
	idempotent bool
	// uncompressed is set if compressing the response would cost more than it saves.
	uncompressed bool
	// collector, if not nil, makes the first try.
	collector *collector
}

// page is a response with the cursor of the next page.
type page struct {
	Answer
	next    string
	atLeast bool // Raw does not count everything
}

// Do calls a route that has no method of its own. If in is not nil, it is sent as JSON; a json.RawMessage is sent
// unchanged. If out is not nil, the response's data is decoded into it.
func (c *Client) Do(ctx context.Context, method, path string, in, out any) error {
	p, err := c.json(ctx, call{method: method, path: path}, in)
	if err != nil || out == nil {
		return err
	}
	return decode(p.Raw, out)
}

func (c *Client) json(ctx context.Context, k call, in any) (*page, error) {
	if in != nil {
		body, err := encode(in)
		if err != nil {
			return nil, invalid(err)
		}
		k.body, k.mediaType = body, "application/json"
	}
	return c.do(ctx, k)
}

// one calls a route whose response has a single value.
func one[T any, P interface {
	*T
	keep(Answer)
}](ctx context.Context, c *Client, k call, in any) (*T, error) {
	p, err := c.json(ctx, k, in)
	if err != nil {
		return nil, err
	}
	v := new(T)
	if err := decode(p.Raw, v); err != nil {
		return nil, err
	}
	P(v).keep(p.Answer)
	return v, nil
}

// encode does not escape < and >, to keep bodies readable and short.
func encode(v any) ([]byte, error) {
	if text, ok := v.(json.RawMessage); ok && len(text) > 0 { // the node checks it
		return text, nil
	}
	if event, ok := v.(NewEvent); ok { // the encoder would check the whole result of MarshalJSON again
		if text, err := event.MarshalJSON(); err == nil {
			return text, nil
		}
	}
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(v); err != nil {
		return nil, err
	}
	return bytes.TrimSuffix(b.Bytes(), []byte("\n")), nil
}

func decode(raw []byte, v any) error {
	if err := json.Unmarshal(raw, v); err != nil {
		return &Error{Code: "unexpected_answer", Message: "the answer is not what this client knows: " + err.Error(), cause: err}
	}
	return nil
}

// do sends the request. It retries if that is safe and may help.
func (c *Client) do(ctx context.Context, k call) (*page, error) {
	if strings.Contains(k.path+"/", "//") {
		return nil, invalid(errors.New("id must not be empty"))
	}
	idempotencyKey := ""
	if k.method == http.MethodPost && !k.idempotent {
		idempotencyKey = random()
	}
	for try := 0; ; try++ {
		p, err := c.try(ctx, k, idempotencyKey)
		if err == nil {
			return p, nil
		}
		k.collector = nil
		if try > 0 && k.method == http.MethodDelete && err.Code == CodeNotFound {
			return &page{Answer: Answer{Raw: json.RawMessage("null")}}, nil // a previous try has deleted it
		}
		if try >= c.retries || !err.Temporary() || k.needsOperator(err) || c.pause(ctx, try, err.RetryAfter) != nil {
			return nil, err
		}
	}
}

// needsOperator reports whether the node rejects a change until an operator acts, for example until every node is
// upgraded. Such a response asks for a long wait, and its message says what to do, so the caller gets it immediately.
// Events are different: they are retried in this case too, up to Options.Retries times.
func (k *call) needsOperator(err *Error) bool {
	return !k.idempotent && err.Code == CodeUnavailable && err.RetryAfter > longestOutage
}

// try sends the request once.
func (c *Client) try(ctx context.Context, k call, idempotencyKey string) (*page, *Error) {
	if co := k.collector; co != nil {
		k.collector = nil
		return co.try(ctx, k)
	}
	timeout := k.timeout
	if timeout == 0 {
		timeout = c.timeout
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	req, err := c.request(ctx, k)
	if err != nil {
		return nil, invalid(err)
	}
	if idempotencyKey != "" {
		req.Header.Set("Idempotency-Key", idempotencyKey)
	}
	resp, err := c.http.Do(req)
	if err != nil {
		return nil, unreachable(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		return nil, unreachable(err)
	}
	if resp.StatusCode >= 300 {
		return nil, responseError(resp, body)
	}
	return readPage(resp, body)
}

func readPage(resp *http.Response, body []byte) (*page, *Error) {
	var a struct {
		Data     json.RawMessage `json:"data"`
		Next     string          `json:"next_cursor"`
		AtLeast  bool            `json:"at_least"`
		Warnings []Warning       `json:"warnings"`
	}
	if err := json.Unmarshal(body, &a); err != nil || a.Data == nil {
		return nil, responseError(resp, body)
	}
	date, _ := http.ParseTime(resp.Header.Get("Date"))
	return &page{Answer: Answer{Raw: a.Data, Warnings: a.Warnings, RequestID: requestID(resp), Date: date}, next: a.Next, atLeast: a.AtLeast}, nil
}

func (c *Client) request(ctx context.Context, k call) (*http.Request, error) {
	target := c.server + k.path
	if len(k.query) > 0 {
		target += "?" + k.query.Encode()
	}
	req, err := http.NewRequestWithContext(ctx, k.method, target, bytes.NewReader(k.body))
	if err != nil {
		return nil, err
	}
	if k.progress != nil {
		req.Body = &telling{rest: bytes.NewReader(k.body), of: len(k.body), progress: k.progress}
	}
	if k.mediaType != "" {
		req.Header.Set("Content-Type", k.mediaType)
	}
	if k.uncompressed {
		req.Header.Set("Accept-Encoding", "identity")
	}
	req.Header.Set("User-Agent", "edgerelay-client-go")
	if c.key != "" {
		req.Header.Set("Authorization", "Bearer "+c.key)
	}
	if c.store != "" {
		req.Header.Set("Edgerelay-Store", c.store)
	}
	return req, nil
}

// telling is a request body that reports how much of it was read.
type telling struct {
	rest     *bytes.Reader
	of       int
	progress func(sent int)
}

func (t *telling) Read(b []byte) (int, error) {
	n, err := t.rest.Read(b)
	t.progress(t.of - t.rest.Len())
	return n, err
}

func (t *telling) Close() error { return nil }

const (
	firstPause   = 100 * time.Millisecond
	longestPause = 5 * time.Second
	// maxRetryAfter is the longest Retry-After that a call waits for. The caller has to handle longer ones.
	maxRetryAfter = time.Minute
	// longestOutage is the longest Retry-After of a node that recovers without help, for example after an election.
	longestOutage = 10 * time.Second
)

var errPatience = errors.New("the node asks to wait for more than a minute")

// pause waits before try+1. The delay doubles with each try, and half of it is random. It is at least atLeast.
func (c *Client) pause(ctx context.Context, try int, atLeast time.Duration) error {
	if atLeast > maxRetryAfter {
		return errPatience
	}
	d := min(firstPause<<min(try, 10), longestPause)
	d = max(d/2+mathrand.N(d/2), atLeast)
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// random returns 32 random hex digits.
func random() string {
	var b [16]byte
	rand.Read(b[:]) // never fails
	return hex.EncodeToString(b[:])
}
