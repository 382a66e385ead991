package relay

import (
	"errors"
	"strings"
)

// Error is an error that a user may see: a stable code, a message that says what to do, and the field at fault if there
// is one. The API derives the HTTP status from the code.
type Error struct {
	Code string // stable, for programs
	// Reason tells errors of one code apart where a program must treat them differently. It is stable too.
	Reason string `json:",omitempty"`
	// Message is a sentence that is understood without Code and Field. It names
	// the field at fault and says what to do.
	Message string
	Field   string
	// RetryAfter is the number of seconds to wait before a retry; 0: a retry doesn't help.
	RetryAfter int
	// EventID is set with CodeOutcomeUnknown. Publishing the event again with this id is safe.
	EventID string
	// Refused has the sorted ids of some events if a batch was refused only because of them. The others may be
	// published without them.
	Refused []string `json:",omitempty"`
}

func (e *Error) Error() string {
	return e.Code + ": " + e.Message
}

// PartialError reports which items of a batch failed.
type PartialError struct {
	Errs []error // one per item, each an *Error; nil: the item succeeded
}

func (e *PartialError) Error() string { return "some were not done" }

// The codes.
const (
	CodeInvalid      = "invalid"
	CodeUnauthorized = "unauthorized"
	CodeForbidden    = "forbidden"
	CodeNotFound     = "not_found"
	CodeConflict     = "conflict"
	CodeIDConflict   = "id_conflict"
	CodeTooLarge     = "too_large"
	CodeOverloaded   = "overloaded"
	CodeUnavailable  = "unavailable"
	// CodeMetaUnavailable means that the metadata group has had no leader for seconds, so nothing was done.
	CodeMetaUnavailable = "meta_unavailable"
	CodeOutcomeUnknown  = "outcome_unknown"
	CodeInternal        = "internal"
)

// The reasons.
const (
	// ReasonNoRoute means that the path of a request is unknown, and not an object that the path names.
	ReasonNoRoute = "no_route"
	// ReasonBatchTooCostly means that earlier events of a batch have used up its time for schemas. The event may be
	// valid.
	ReasonBatchTooCostly = "batch_too_costly"
	// ReasonOutdated means that a change was made from another version of its object than the stored one.
	ReasonOutdated = "outdated"
)

// Invalid returns a 400 for a field. Its message is the field's name followed by
// what is said of the field: Invalid("url", "must start with https://"). Without a
// field, the message is a whole sentence.
func Invalid(field, predicate string) *Error {
	return InvalidBecause(field, strings.TrimPrefix(cut(field)+" "+predicate, " "))
}

// InvalidBecause returns a 400 for a field. The message is a whole sentence.
func InvalidBecause(field, message string) *Error {
	return &Error{Code: CodeInvalid, Field: field, Message: message}
}

// cut shortens a field's name, which may be a key that the user chose.
func cut(field string) string {
	if len(field) > 200 {
		return strings.ToValidUTF8(field[:200], "") + "…"
	}
	return field
}

// NotFound returns a 404 with a message such as "no such webhook".
func NotFound(message string) *Error { return &Error{Code: CodeNotFound, Message: message} }

// Conflict returns the error of a request that doesn't fit the current state.
func Conflict(message string) *Error { return FieldConflict("", message) }

// FieldConflict is like Conflict, and names the field of the request that causes it.
func FieldConflict(field, message string) *Error {
	return &Error{Code: CodeConflict, Field: field, Message: message}
}

// TryAgain returns the error of a temporary failure. The request should be repeated after that many seconds.
func TryAgain(seconds int, message string) *Error {
	return &Error{Code: CodeUnavailable, Message: message, RetryAfter: seconds}
}

// Overloaded is like TryAgain, for a request that exceeds a limit of load.
func Overloaded(seconds int, message string) *Error {
	return &Error{Code: CodeOverloaded, Message: message, RetryAfter: seconds}
}

// AsError returns the *Error that err is or wraps.
func AsError(err error) (*Error, bool) {
	return errors.AsType[*Error](err)
}
