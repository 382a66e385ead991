package api

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strconv"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

// statuses maps error codes to HTTP statuses. No other place does that.
var statuses = map[string]int{
	relay.CodeInvalid: 400, relay.CodeUnauthorized: 401, relay.CodeForbidden: 403, relay.CodeNotFound: 404,
	codeMethod: 405, codeSlow: 408, relay.CodeConflict: 409, relay.CodeIDConflict: 409, codeTrialFailed: 409,
	relay.CodeTooLarge: 413, codeMedia: 415, codeHeaders: 431, relay.CodeOverloaded: 429, relay.CodeUnavailable: 503,
	relay.CodeMetaUnavailable: 503, relay.CodeOutcomeUnknown: 503, relay.CodeInternal: 500,
}

// Error codes of the HTTP layer.
const (
	codeMethod  = "method_not_allowed"
	codeSlow    = "request_timeout"
	codeMedia   = "unsupported_media_type"
	codeHeaders = "headers_too_large"

	// codeTrialFailed means that an upload was rejected only because the client asked for that.
	codeTrialFailed = "trial_failed"
)

type errorJSON struct {
	Code    string `json:"code"`
	Message string `json:"message"`
	Field   string `json:"field,omitempty"`
	ID      string `json:"id,omitempty"` // with outcome_unknown
}

// newErrorJSON returns the JSON of an error. The message also says when to retry, because many clients show nothing
// else.
func newErrorJSON(e *relay.Error) *errorJSON {
	s := &errorJSON{Code: e.Code, Message: e.Message, Field: e.Field, ID: e.EventID}
	if e.RetryAfter > 0 {
		s.Message += fmt.Sprintf("; retry in %d s", e.RetryAfter)
	}
	return s
}

// envelope is the JSON of every response. Lists set Next to a *string, which is nil on the last page and then null in
// the JSON.
type envelope struct {
	Success  bool            `json:"success"`
	Data     any             `json:"data,omitempty"`
	Next     any             `json:"next_cursor,omitempty"`
	AtLeast  bool            `json:"at_least,omitempty"`       // Data does not count everything
	Total    *int            `json:"total,omitempty"`          // number of elements on all pages
	Searched *any            `json:"searched_since,omitempty"` // with ?text=; points to null if everything was searched
	Warnings []relay.Warning `json:"warnings,omitempty"`
	Error    *errorJSON      `json:"error,omitempty"`
}

func (r *request) write(status int, e envelope) error {
	text, err := appendJSON(nil, e)
	if err != nil {
		return fmt.Errorf("write answer: %w", err)
	}
	r.respond(status, text)
	return nil
}

// respond responds with JSON. The caller must not use the buffer any more.
func (r *request) respond(status int, text []byte) {
	r.SetStatusCode(status)
	r.SetContentType("application/json")
	r.Response.SetBodyRaw(append(text, '\n'))
}

// appendJSON appends the JSON of a value, without a line end.
func appendJSON(dst []byte, v any) ([]byte, error) {
	b := bytes.NewBuffer(dst)
	enc := json.NewEncoder(b)
	enc.SetEscapeHTML(false)
	if err := enc.Encode(v); err != nil {
		return dst, err
	}
	return bytes.TrimSuffix(b.Bytes(), []byte("\n")), nil
}

func (r *request) succeed(status int, data any, warnings ...relay.Warning) error {
	return r.write(status, envelope{Success: true, Data: data, Warnings: warnings})
}

// result responds with the result of a function, which is data or an error.
func (r *request) result(data any, err error) error {
	if err != nil {
		return err
	}
	return r.succeed(200, data)
}

// respondPage responds with one page of a list. next is the cursor of the next page, or "" at the end.
func (r *request) respondPage(data any, next string, warnings ...relay.Warning) error {
	return r.write(200, envelope{Success: true, Data: data, Next: orNull(next), Warnings: warnings})
}

// orNull returns nil, which is null in JSON, for an empty string or 0.
func orNull[T comparable](v T) *T {
	if v == *new(T) {
		return nil
	}
	return &v
}

// fail responds with an error. An internal error is only logged; the user gets a general message.
func (r *request) fail(err error) {
	e, ok := relay.AsError(err)
	if !ok {
		e = &relay.Error{Code: relay.CodeInternal, Message: "internal error; the server's log has details under the request id " + r.requestID}
	}
	status := statuses[e.Code]
	if status == 0 {
		status = 500
	}
	if status >= 500 {
		r.cause = err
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
	r.code = e.Code
	_ = r.write(status, envelope{Error: newErrorJSON(e)}) // text can always be encoded
}

// at formats unix ms with milliseconds. It returns nil for 0.
func at(ms int64) any {
	if ms == 0 {
		return nil
	}
	return time.UnixMilli(ms).UTC().Format("2006-01-02T15:04:05.000Z")
}

func timeOrNull(unix int64) *string {
	if unix == 0 {
		return nil
	}
	s := relay.FormatTime(unix)
	return &s
}

// orEmpty returns a list that is not null in JSON.
func orEmpty[T any](list []T) []T {
	if list == nil {
		return []T{}
	}
	return list
}
