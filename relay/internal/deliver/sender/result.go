package sender

import (
	"fmt"
	"net/http"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/filter"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
)

// Result is how an attempt has ended. The engine only records StatusCode and Error. Classify says what they mean.
//
// Nodes exchange a Result as JSON. Nodes of the previous release would not set a new field or class, so a new fact
// belongs in Meaning.
type Result struct {
	Class      relay.Class
	RetryAfter string // the pause that the receiver asks for, as in the header Retry-After; "": none

	StatusCode    int                // in the sender's protocol; 0: there was no response
	Error         relay.AttemptError // zero with relay.ClassAccepted
	Duration      time.Duration
	ResponseBytes int

	// For package egress. In both cases the receiver has not got the message.
	Busy        bool // the node had no free connection
	SetupFailed bool // a mail has failed at the connection, the login or the sender

	// NoLease means that the attempt was broken off, because Message.Lease has ended.
	NoLease bool `json:"-"`

	notAboutEvent bool // no event can have caused the failure, as when dialling fails; only set on this node

	// Rules set these, after the result has reached the leader.
	ofItem     bool              // it is the result of one item of the request
	backedOff  bool              // the rule back_off is true for a request whose items have their own results
	unreadable filter.Unreadable // why the body of an otherwise successful response could not be judged
}

// Answered reports whether the receiver has responded to the message.
func (r Result) Answered() bool { return r.StatusCode != 0 && !r.SetupFailed }

// TimedOut reports whether the time ran out before the receiver responded.
func (r Result) TimedOut() bool { return r.Error.Code == relay.AttemptTimeout }

// HungUp reports whether the receiver has closed the connection without a response.
func (r Result) HungUp() bool { return r.Error.Code == relay.AttemptConnectionReset }

// DeniesAccess reports whether the receiver has answered as an allow list does.
func (r Result) DeniesAccess() bool {
	return r.Error.Status == http.StatusUnauthorized || r.Error.Status == http.StatusForbidden
}

// ErrorCode returns the code of a failure, without the receiver's text.
func (r Result) ErrorCode() string { return r.Error.FullCode() }

// WithoutItemResult returns the result without the receiver's text about an item of a batch.
func (r Result) WithoutItemResult() Result {
	r.Error = r.Error.WithoutItemResult()
	return r
}

// AcceptedFault reports whether the rule success has accepted a status with which a receiver says that it is in
// trouble. It is valid only after Rules.Apply.
func (r Result) AcceptedFault() bool {
	return r.Class.Has(relay.ClassAccepted) && relay.HTTPFault(r.StatusCode)
}

// FailedByRule reports whether a rule has made the response a failure, or has decided its kind.
func (r Result) FailedByRule() bool { return r.Error.Code == relay.AttemptRule }

// FinalReason returns why a delivery with relay.ClassFinal is not retried.
func (r Result) FinalReason() string {
	if r.Error.GaveUp() {
		return "the rule " + r.Error.Rule + " ended the delivery"
	}
	if r.ResponseRefused() {
		return "the response could not become an event"
	}
	return "the mail server refused the mail permanently"
}

// SizeError returns the error of a batch that has failed with CauseSize.
func (r Result) SizeError(bytes int) relay.AttemptError {
	if r.unreadable != "" {
		return r.Error.WithNote("smaller batches follow; lower batch.max_events")
	}
	return r.Error.OnlyCode().WithNote(fmt.Sprintf("the receiver refuses a batch of %d bytes, so smaller ones follow; "+
		"lower batch.max_bytes, or raise the receiver's limit", bytes))
}

// noResponse returns the result of an attempt that got no response.
func noResponse(err *relay.AttemptError, took time.Duration) Result {
	return Result{Class: err.Class(), Error: *err, Duration: took, Busy: err == wire.ErrBusy, NoLease: err == wire.ErrNoLease}
}
