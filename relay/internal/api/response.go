package api

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/canonical"
)

// statuses maps error codes to HTTP statuses. No other place does that.
var statuses = map[string]int{
	relay.CodeInvalid: 400, relay.CodeUnauthorized: 401, relay.CodeForbidden: 403, relay.CodeNotFound: 404, codeMethod: 405, codeSlow: 408, relay.CodeConflict: 409, relay.CodeIDConflict: 409, codeTrialFailed: 409,
	relay.CodeTooLarge: 413, codeMedia: 415, codeHeaders: 431, relay.CodeOverloaded: 429, relay.CodeUnavailable: 503, relay.CodeMetaUnavailable: 503, relay.CodeOutcomeUnknown: 503, relay.CodeInternal: 500,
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

// list responds with one page of a list. next is the cursor of the next page, or "" at the end.
func (r *request) list(data any, next string, warnings ...relay.Warning) error {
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
	if status == 401 {
		r.Response.Header.Set("WWW-Authenticate", "Bearer")
	}
	r.code = e.Code
	_ = r.write(status, envelope{Error: newErrorJSON(e)}) // text can always be encoded
}

// fields calls fn for each field of a JSON object. Syntax errors become 400 responses that name the field.
func fields(body []byte, fn func(key string, raw []byte) error) error {
	err := canonical.EachMember(body, fn)
	if e, ok := err.(*canonical.Error); ok {
		if e.Path != "" {
			return relay.Invalid(e.Path, e.Reason)
		}
		return relay.Invalid("", "the request body "+e.Error())
	}
	return err
}

// members is like fields, for an object inside the request body. Its errors have the full path.
func members(raw []byte, name string, fn func(key string, raw []byte) error) error {
	if raw[0] != '{' {
		return relay.Invalid(name, "must be an object")
	}
	err := canonical.EachMember(raw, fn)
	if e, ok := err.(*canonical.Error); ok {
		return relay.Invalid(canonical.JoinPath(name, e.Path), e.Reason)
	}
	return err
}

// unknownField returns the error for an unknown field of a request. It suggests one of the known fields, if they are
// given.
func unknownField(key string, known ...string) error {
	key = shorten(key)
	return relay.InvalidBecause(key, fmt.Sprintf("unknown field %q%s; correct or remove it", key, relay.DidYouMean(key, slices.Values(known))))
}

// shorten limits how much of the user's input is repeated in a response.
func shorten(s string) string {
	if len(s) > 64 {
		s = s[:64] + "…"
	}
	return strings.ToValidUTF8(s, "\ufffd")
}

func readString(raw []byte, name string, to *string, maxLen int) error {
	var s string
	if raw[0] != '"' || json.Unmarshal(raw, &s) != nil {
		return relay.Invalid(name, "must be a string in double quotes")
	}
	if len(s) > maxLen {
		return relay.Invalid(name, fmt.Sprintf("must be at most %d bytes long", maxLen))
	}
	*to = s
	return nil
}

func readStrings(raw []byte, name string, to *[]string, maxLen int) error {
	if string(raw) == "null" {
		*to = nil
		return nil
	}
	out := []string{}
	err := canonical.EachElement(raw, func(raw []byte) error {
		var s string
		if raw[0] != '"' || json.Unmarshal(raw, &s) != nil || len(out) == maxLen {
			return relay.Invalid(name, fmt.Sprintf("must be an array of at most %d strings", maxLen))
		}
		out = append(out, s)
		return nil
	})
	if _, bad := err.(*canonical.Error); bad {
		return relay.Invalid(name, fmt.Sprintf("must be an array of at most %d strings", maxLen))
	}
	*to = out
	return err
}

func readInt[T int | int64](raw []byte, name string, to *T, low, high int64) error {
	n, err := strconv.ParseInt(string(raw), 10, 64)
	if f, e := strconv.ParseFloat(string(raw), 64); err != nil && e == nil && f == math.Trunc(f) && math.Abs(f) < 1<<53 {
		n, err = int64(f), nil // 3.0 and 3e1 are whole numbers, too
	}
	if err != nil || n < low || n > high {
		return relay.Invalid(name, fmt.Sprintf("must be a whole number from %d to %d", low, high))
	}
	*to = T(n)
	return nil
}

func readFloat(raw []byte, name string, to *float64, low, high float64) error {
	var f float64
	if json.Unmarshal(raw, &f) != nil || string(raw) == "null" || !(f >= low && f <= high) {
		return relay.Invalid(name, fmt.Sprintf("must be a number from %g to %g", low, high))
	}
	*to = f
	return nil
}

func readBool(raw []byte, name string, to *bool) error {
	switch string(raw) {
	case "true":
		*to = true
	case "false":
		*to = false
	default:
		return relay.Invalid(name, "must be true or false")
	}
	return nil
}
