package client

import (
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// Error is the error type of all calls. It has the API's error response or, if Status is 0, the reason why there was no
// response. Use errors.As to get it.
type Error struct {
	// Status is the HTTP status; 0 if there was no response.
	Status int
	// Code is stable: invalid, unauthorized, forbidden, not_found, conflict, id_conflict, too_large, overloaded,
	// unavailable, outcome_unknown, internal and others. It is unreachable if there was no whole response,
	// and http_ with the status if the response is not from edgerelay.
	Code string
	// Reason tells some errors of one code apart, and is stable too: no_route, batch_too_costly, outdated, or "".
	Reason string
	// Message is a sentence that names the cause and the remedy.
	Message string
	// Field is the request field that caused the error, or "".
	Field string
	// ID is the event's id. It is safe to publish the event again with this id.
	ID string
	// RetryAfter is how long the node asks to wait; 0 if it does not.
	RetryAfter time.Duration
	// RequestID identifies the request. The node's log has it too.
	RequestID string

	cause  error
	unsure bool // an earlier try of the call may have taken effect
}

// Error codes that programs commonly check.
const (
	CodeNotFound       = "not_found"
	CodeIDConflict     = "id_conflict"
	CodeTrialFailed    = "trial_failed"
	CodeOverloaded     = "overloaded"
	CodeUnavailable    = "unavailable"
	codeMeta           = "meta_unavailable"
	CodeOutcomeUnknown = "outcome_unknown"
	CodeUnreachable    = "unreachable"
	codeInvalid        = "invalid"
)

func (e *Error) Error() string {
	return e.Code + ": " + e.Message
}

// Unwrap returns the reason why there was no response, such as a cancelled context or a refused connection.
func (e *Error) Unwrap() error { return e.cause }

// Temporary reports whether the same call may succeed later.
func (e *Error) Temporary() bool {
	if e.foreign() && (e.Status < 300 || e.Status >= 500 || e.unsure) {
		return true // a node may have got the request
	}
	switch e.Status {
	case http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return true
	case http.StatusConflict:
		return e.RetryAfter > 0 // the previous try is still in progress
	case 0:
		return e.Code == CodeUnreachable || mayPassLater(e.Code)
	}
	return false
}

// foreign reports whether the response is not from edgerelay but, for example, from a proxy.
func (e *Error) foreign() bool { return strings.HasPrefix(e.Code, "http_") }

// mayHaveHappened reports whether a request that failed temporarily may have taken effect.
func (e *Error) mayHaveHappened() bool {
	op, ok := errors.AsType[*net.OpError](e)
	return !(ok && op.Op == "dial") && e.Status != http.StatusTooManyRequests && e.Code != CodeUnavailable
}

// smallBody is a size of request that is too small to be the reason for a lost connection.
const smallBody = 16 << 10

// mayBeTooLarge reports whether a request may have failed because of the size of its body. If a proxy closes the
// connection while the body is being sent, its status 413 can get lost.
func (e *Error) mayBeTooLarge(size int) bool {
	lost := e.Code == CodeUnreachable && e.mayHaveHappened()
	return e.Status == http.StatusRequestEntityTooLarge || lost && size > smallBody
}

// mayPassLater reports whether an event of a batch that failed with this code may be accepted later.
func mayPassLater(code string) bool {
	return code == CodeOverloaded || code == CodeUnavailable || code == codeMeta || code == CodeOutcomeUnknown
}

// invalid returns the error of a request that cannot be sent.
func invalid(cause error) *Error {
	e := &Error{Code: codeInvalid, Message: cause.Error(), cause: cause}
	if value, ok := errors.AsType[*valueError](cause); ok {
		e.Field = value.field()
	}
	return e
}

func unreachable(cause error) *Error {
	return &Error{Code: CodeUnreachable, Message: cause.Error(), cause: cause}
}

// errorJSON is an error in a response, or in an element of a batch response.
type errorJSON struct {
	Code    string `json:"code"`
	Reason  string `json:"reason"`
	Message string `json:"message"`
	Field   string `json:"field"`
	ID      string `json:"id"`
}

func (s *errorJSON) err() *Error {
	return &Error{Code: s.Code, Reason: s.Reason, Message: s.Message, Field: s.Field, ID: s.ID}
}

// responseError returns the error of an unsuccessful response.
func responseError(resp *http.Response, body []byte) *Error {
	var a struct {
		Error *errorJSON `json:"error"`
	}
	e := foreignError(resp.StatusCode, body)
	if to := redirectTarget(resp); to != "" {
		e.Message = "the server redirects to " + to + "; if that is edgerelay, use its address as the server"
	} else if resp.StatusCode >= 400 && json.Unmarshal(body, &a) == nil && a.Error != nil && a.Error.Code != "" {
		e = a.Error.err()
	} else if resp.StatusCode == http.StatusRequestEntityTooLarge {
		e.Message = "the request is too large for a proxy in front of edgerelay; " +
			"raise the proxy's size limit (client_max_body_size in nginx)"
	}
	e.Status, e.RequestID, e.RetryAfter = resp.StatusCode, requestID(resp), retryAfter(resp.Header)
	return e
}

// foreignError returns the error of a response that is not from the API. The message has the start of the body, unless
// that may be a damaged response of the API with a new secret.
func foreignError(status int, body []byte) *Error {
	message := fmt.Sprintf("%d %s is not a response of edgerelay's API", status, http.StatusText(status))
	start := strings.Join(strings.Fields(string(body[:min(len(body), 200)])), " ")
	if start != "" && !strings.Contains(start, `"success"`) {
		message += ": " + strconv.Quote(start)
	}
	return &Error{Status: status, Code: "http_" + strconv.Itoa(status), Message: message}
}

func requestID(resp *http.Response) string { return resp.Header.Get("X-Request-Id") }

func retryAfter(h http.Header) time.Duration {
	v := h.Get("Retry-After")
	if n, err := strconv.Atoi(v); err == nil && n > 0 && n < 1<<31 {
		return time.Duration(n) * time.Second
	}
	if t, err := http.ParseTime(v); err == nil {
		return max(0, time.Until(t))
	}
	return 0
}
