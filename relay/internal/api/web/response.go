package web

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"strconv"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// statuses maps error codes to HTTP statuses. No other place does that.
var statuses = map[string]int{
	relay.CodeInvalid: 400, relay.CodeUnauthorized: 401, relay.CodeForbidden: 403, relay.CodeNotFound: 404,
	CodeMethod: 405, CodeSlow: 408, relay.CodeConflict: 409, relay.CodeIDConflict: 409, CodeTrialFailed: 409,
	relay.CodeTooLarge: 413, CodeMedia: 415, CodeHeaders: 431, relay.CodeOverloaded: 429, relay.CodeUnavailable: 503,
	relay.CodeMetaUnavailable: 503, relay.CodeOutcomeUnknown: 503, relay.CodeInternal: 500, CodePrecondition: 412,
	codeUnconfirmed: 428,
}

// Error codes of the HTTP layer.
const (
	CodeMethod  = "method_not_allowed"
	CodeSlow    = "request_timeout"
	CodeMedia   = "unsupported_media_type"
	CodeHeaders = "headers_too_large"

	// CodeTrialFailed means that an upload was rejected only because the client asked for that.
	CodeTrialFailed = "trial_failed"
)

// ErrorJSON is the JSON of an error.
type ErrorJSON struct {
	Code    string `json:"code"`
	Reason  string `json:"reason,omitempty"`
	Message string `json:"message"`
	Field   string `json:"field,omitempty"`
	ID      string `json:"id,omitempty"` // with outcome_unknown
}

// NewErrorJSON returns the JSON of an error. The message also says when to retry, because many clients show nothing
// else.
func NewErrorJSON(e *relay.Error) *ErrorJSON {
	s := &ErrorJSON{Code: e.Code, Reason: e.Reason, Message: e.Message, Field: e.Field, ID: e.EventID}
	if e.RetryAfter > 0 {
		s.Message += fmt.Sprintf("; retry in %d s", e.RetryAfter)
	}
	return s
}

// Envelope is the JSON of every response. Lists set Next to a *string, which is nil on the last page and then null in
// the JSON.
type Envelope struct {
	Success  bool            `json:"success"`
	Data     any             `json:"data,omitempty"`
	Next     any             `json:"next_cursor,omitempty"`
	AtLeast  bool            `json:"at_least,omitempty"`       // Data does not count everything
	Total    *int            `json:"total,omitempty"`          // number of elements on all pages
	Searched *any            `json:"searched_since,omitempty"` // with ?text=; points to null if everything was searched
	Stored   *any            `json:"stored_since,omitempty"`   // on an empty page; see Request.StoredSince
	Warnings []relay.Warning `json:"warnings,omitempty"`
	Error    *ErrorJSON      `json:"error,omitempty"`
}

// WriteEnvelope responds with an envelope, for responses that need more of its fields than Succeed sets.
func (r *Request) WriteEnvelope(status int, e Envelope) error {
	text, err := AppendJSON(nil, e)
	if err != nil {
		return fmt.Errorf("write answer: %w", err)
	}
	r.Respond(status, text)
	return nil
}

// Respond responds with JSON. The caller must not use the buffer any more.
func (r *Request) Respond(status int, text []byte) {
	r.SetStatusCode(status)
	r.SetContentType("application/json")
	r.Response.SetBodyRaw(append(text, '\n'))
}

// AppendJSON appends the JSON of a value, without a line end.
func AppendJSON(dst []byte, v any) ([]byte, error) {
	b := bytes.NewBuffer(dst)
	enc := json.NewEncoder(b)
	enc.SetEscapeHTML(false)
	if err := enc.Encode(v); err != nil {
		return dst, err
	}
	return bytes.TrimSuffix(b.Bytes(), []byte("\n")), nil
}

// Succeed responds with data.
func (r *Request) Succeed(status int, data any, warnings ...relay.Warning) error {
	return r.WriteEnvelope(status, Envelope{Success: true, Data: data, Warnings: warnings})
}

// Result responds with the result of a function, which is data or an error.
func (r *Request) Result(data any, err error) error {
	if err != nil {
		return err
	}
	return r.Succeed(200, data)
}

// RespondPage responds with one page of a list. next is the cursor of the next page, or "" at the end.
func (r *Request) RespondPage(data any, next string, warnings ...relay.Warning) error {
	return r.WriteEnvelope(200, Envelope{Success: true, Data: data, Next: OrNull(next), Warnings: warnings})
}

// OrNull returns nil, which is null in JSON, for an empty string or 0.
func OrNull[T comparable](v T) *T {
	if v == *new(T) {
		return nil
	}
	return &v
}

// Fail responds with an error. An internal error is only logged; the user gets a general message.
func (r *Request) Fail(err error) { r.FailWithData(err, nil) }

// FailWithData is Fail for a response that has data too.
func (r *Request) FailWithData(err error, data any) {
	e, ok := relay.AsError(r.asPrecondition(err))
	if !ok {
		e = &relay.Error{Code: relay.CodeInternal, Message: "internal error; the server's log has details under the request id " + r.RequestID}
	}
	status := cmp.Or(statuses[e.Code], 500)
	if status >= 500 {
		r.Cause = err
	}
	after := e.RetryAfter
	if status == 429 || status == 503 {
		after = max(1, after)
	}
	if after > 0 {
		r.Response.Header.Set("Retry-After", strconv.Itoa(after))
	}
	if status == 401 && r.isBrowserWithPassword() {
		status = 403 // after 401, the browser would forget the password and ask for it again
	}
	if status == 401 {
		r.Response.Header.Set("WWW-Authenticate", "Bearer")
	}
	r.ErrorCode = e.Code
	_ = r.WriteEnvelope(status, Envelope{Data: data, Error: NewErrorJSON(e)}) // texts and numbers can always be encoded
}

// TimeOfMS formats unix ms with milliseconds. It returns nil for 0.
func TimeOfMS(ms int64) any {
	if ms == 0 {
		return nil
	}
	return time.UnixMilli(ms).UTC().Format("2006-01-02T15:04:05.000Z")
}

// TimeOrNull formats unix seconds. It returns nil for 0.
func TimeOrNull(unix int64) *string {
	if unix == 0 {
		return nil
	}
	return new(relay.FormatTime(unix))
}

// OrEmpty returns a list that is not null in JSON.
func OrEmpty[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}

// isBrowserWithPassword reports whether one of our pages sent the request through a proxy with Basic authentication.
func (r *Request) isBrowserWithPassword() bool {
	h := &r.Request.Header
	return bytes.HasPrefix(h.Peek("Authorization"), []byte("Basic ")) && string(h.Peek("Sec-Fetch-Site")) == "same-origin"
}

// Milliseconds converts microseconds.
func Milliseconds(us int64) float64 { return float64(us) / 1000 }

// Null is the JSON value null.
var Null = json.RawMessage("null")
