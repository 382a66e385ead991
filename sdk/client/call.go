package client

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// userAgent has a version, because a node gives clients without one a 202 even for a batch of which it stored nothing.
const userAgent = "edgerelay-client-go/2"

// call is a request that may be sent several times.
type call struct {
	server       string // of the current try
	method, path string
	query        url.Values
	body         []byte
	mediaType    string
	timeout      time.Duration // of one try; 0: the client's timeout
	progress     func(sent int)
	// idempotent is set if sending the request twice is harmless without an Idempotency-Key.
	idempotent bool
	// splittable is set if the caller splits a body that may be too large. Such a body is not sent again.
	splittable bool
	// uncompressed is set if compressing the response would cost more than it saves.
	uncompressed bool
	// collector, if not nil, makes the first try.
	collector *collector
	// eventID is the id of the event that the call publishes, for its errors.
	eventID string
	// fits, if not nil, reports whether a response has the shape of an answer to this call.
	fits func(*page) bool
	// download is set if the response is a file instead of JSON.
	download bool
}

// page is a response with the cursor of the next page.
type page struct {
	Answer
	next      string
	atLeast   bool // Raw does not count everything
	status    int
	success   bool   // the response says so; mocks often don't
	mediaType string // of a download, whose content is in Raw
	refusal   *Error // of a batch of which nothing was stored; Raw has the error of each event

	storedSince json.RawMessage // a time or null; nil if the page doesn't say it
}

// Do calls a route that has no method of its own. If in is not nil, it is sent as JSON; a json.RawMessage is sent
// unchanged. If out is not nil, the response's data is decoded into it. The error of a batch of which nothing was
// stored has data too.
func (c *Client) Do(ctx context.Context, method, path string, in, out any) error {
	k := call{method: method, path: path}
	if method == http.MethodDelete {
		k.fits = isObject
	}
	p, err := c.json(ctx, k, in)
	if err != nil {
		return err
	}

	if out != nil {
		if err := decode(p.Raw, out); err != nil {
			return err
		}
	}
	if p.refusal != nil {
		return p.refusal
	}
	return nil
}

func (c *Client) json(ctx context.Context, k call, in any) (*page, error) {
	if in != nil {
		body, err := encodeExactly(in)
		if err != nil {
			return nil, invalid(err)
		}
		k.body, k.mediaType = body, "application/json"
	}
	return c.do(ctx, k)
}

// keeper is a pointer to a type that embeds Answer.
type keeper[T any] interface {
	*T
	keep(Answer)
}

// one calls a route whose response has a single value.
func one[T any, P keeper[T]](ctx context.Context, c *Client, k call, in any) (*T, error) {
	k.fits = isObject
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

func isObject(p *page) bool { return p.Raw[0] == '{' || isNull(p) }

func isList(p *page) bool { return p.Raw[0] == '[' || isNull(p) }

// isNull reports whether p is a success without data, as from a mock that encodes a nil slice.
func isNull(p *page) bool { return p.success && string(p.Raw) == "null" }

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
	p, err := c.repeat(ctx, k, c.newRetrier())
	if err != nil {
		return nil, err
	}
	return p, nil
}

// repeat sends the request until it succeeds, fails permanently, or has no tries left.
func (c *Client) repeat(ctx context.Context, k call, r *retrier) (*page, *Error) {
	idempotencyKey := ""
	if k.method == http.MethodPost && !k.idempotent {
		idempotencyKey = random()
	}
	for ; ; k.collector = nil {
		k.server = r.server()
		p, err := c.try(ctx, k, idempotencyKey)
		if err == nil && k.fits != nil && !k.fits(p) {
			err = foreignError(p.status, nil)
		}
		if err == nil {
			r.answered()
			return p, nil
		}
		if r.unsure && k.method == http.MethodDelete && err.Code == CodeNotFound {
			return &page{Answer: Answer{Raw: json.RawMessage("null")}}, nil // a previous try has deleted it
		}
		if k.splittable && err.mayBeTooLarge(len(k.body)) {
			return nil, err
		}

		// With several servers, an earlier try may have passed a proxy that takes more.
		neverFitted := err.Status == http.StatusRequestEntityTooLarge && len(c.servers.urls) == 1
		err.unsure = r.unsure && !neverFitted
		if k.eventID != "" && (err.Temporary() || r.unsure) {
			err.ID = k.eventID
		}
		if !err.Temporary() || !r.again(ctx, err, k.patience(err)) {
			return nil, err
		}
	}
}

// patience returns the longest Retry-After that the call waits for. A node that rejects a change until an operator
// acts, for example until every node is upgraded, asks for a long wait. Its message says what to do, so the caller gets
// it immediately. Events are retried in this case too.
func (k *call) patience(err *Error) time.Duration {
	if !k.idempotent && err.Code == CodeUnavailable {
		return longestOutage
	}
	return maxRetryAfter
}

// try sends the request once.
func (c *Client) try(ctx context.Context, k call, idempotencyKey string) (*page, *Error) {
	if co := k.collector; co != nil {
		k.collector = nil
		return co.try(ctx, k)
	}
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(k.timeout, c.timeout))
	defer cancel()
	req, err := c.request(ctx, k)
	if err != nil {
		return nil, invalid(err)
	}
	if idempotencyKey != "" {
		req.Header.Set("Idempotency-Key", idempotencyKey)
	}
	if len(k.body) > smallBody && time.Now().Unix() < c.askFirstUntil.Load() {
		req.Header.Set("Expect", "100-continue")
	}

	resp, err := c.send(req, &k)
	if err != nil {
		e := unreachable(err)
		if ctx.Err() == nil && e.mayBeTooLarge(len(k.body)) {
			c.askFirstUntil.Store(time.Now().Add(time.Minute).Unix())
		}
		return nil, e
	}
	if resp.StatusCode == http.StatusExpectationFailed && req.Header.Get("Expect") != "" {
		resp.Body.Close()
		c.askFirstUntil.Store(0) // some proxies refuse the header
		return c.try(ctx, k, idempotencyKey)
	}

	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		return nil, unreachable(err)
	}
	if k.download && isDownload(resp) && len(body) > 0 {
		if !isWhole(resp, body) {
			return nil, unreachable(errors.New("the download may be incomplete; check the proxies between the client and edgerelay"))
		}
		return &page{Answer: Answer{Raw: body}, mediaType: mediaTypeOf(resp)}, nil
	}
	if k.path == batchPath && resp.StatusCode >= 400 {
		return readRefusedBatch(resp, body)
	}
	if k.download || resp.StatusCode >= 300 {
		return nil, responseError(resp, body)
	}
	return readPage(resp, body)
}

// pageTypes matches the media types of a proxy's pages. No download or stream has one of them.
var pageTypes = regexp.MustCompile(`(?i)html|json|xml`)

func isDownload(resp *http.Response) bool {
	return resp.StatusCode == http.StatusOK && !pageTypes.MatchString(mediaTypeOf(resp))
}

// isWhole reports whether a download has the size that the node states. Without one, more than the end of the
// connection must have ended the body.
func isWhole(resp *http.Response, body []byte) bool {
	if size := resp.Header.Get("Edgerelay-Size"); size != "" {
		return size == strconv.Itoa(len(body))
	}
	return !resp.Close || resp.ContentLength >= 0 || resp.TransferEncoding != nil || resp.Uncompressed
}

func mediaTypeOf(resp *http.Response) string {
	mediaType, _, _ := strings.Cut(resp.Header.Get("Content-Type"), ";")
	return mediaType
}

// open sends a request for a download once, and returns the body before it has arrived. The caller must close it.
func (c *Client) open(req *http.Request, k *call) (io.ReadCloser, *Error) {
	resp, err := c.send(req, k)
	if err != nil {
		return nil, connectionError(req.Context(), err)
	}
	if !isDownload(resp) {
		defer resp.Body.Close()
		body, _ := io.ReadAll(io.LimitReader(resp.Body, 64<<10)) // the call has failed even if the body is incomplete
		return nil, responseError(resp, body)
	}
	return resp.Body, nil
}

func readPage(resp *http.Response, body []byte) (*page, *Error) {
	var a struct {
		Success  *bool           `json:"success"`
		Data     json.RawMessage `json:"data"`
		Next     string          `json:"next_cursor"`
		AtLeast  bool            `json:"at_least"`
		Stored   json.RawMessage `json:"stored_since"`
		Warnings []Warning       `json:"warnings"`
	}
	if err := json.Unmarshal(body, &a); err != nil || a.Success != nil && !*a.Success || a.Data == nil {
		return nil, responseError(resp, body)
	}
	date, _ := http.ParseTime(resp.Header.Get("Date"))
	answer := Answer{Raw: a.Data, Warnings: a.Warnings, RequestID: requestID(resp), Date: date}
	answer.ETag = resp.Header.Get("ETag")
	success := a.Success != nil
	return &page{
		Answer: answer, next: a.Next, atLeast: a.AtLeast, storedSince: a.Stored, status: resp.StatusCode,
		success: success,
	}, nil
}

func (c *Client) request(ctx context.Context, k call) (*http.Request, error) {
	target := k.server + k.path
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
	req.Header.Set("User-Agent", userAgent)
	if c.key != "" {
		req.Header.Set("Authorization", "Bearer "+c.key)
	}
	if c.tenant != "" {
		req.Header.Set("Edgerelay-Tenant", c.tenant)
	}
	setIfMatch(req)
	setAskFirst(req)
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

// random returns 32 random hex digits.
func random() string {
	var b [16]byte
	rand.Read(b[:]) // never fails
	return hex.EncodeToString(b[:])
}
