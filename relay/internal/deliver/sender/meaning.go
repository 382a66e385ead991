package sender

import (
	"net/http"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
)

// Meaning is what the engine concludes from a failed Result, beside its Class. The zero value blames no event.
type Meaning struct {
	Cause Cause
	// SlowDown is how the receiver may have shown that it gets too many requests, or 0.
	SlowDown relay.SlowDown
	// RefusesEvent means that the receiver has said that it works, and that the event is at fault.
	RefusesEvent bool
	// Hopeless means that sending the event again is useless or harmful: the receiver has answered as for a bad event, a
	// rule has given it up, or a mail has reached some of its recipients. A 2xx that a rule refuses may be an outage.
	Hopeless bool
}

// Classify returns the meaning of a result. Rules must have been applied to it.
func Classify(r *Result) Meaning {
	slowDown := r.slowDown()
	return Meaning{
		Cause:        r.cause(slowDown),
		SlowDown:     slowDown,
		RefusesEvent: r.Class.Has(relay.ClassRejected|relay.ClassUp) && r.unreadable == "",
		Hopeless:     r.Class.Has(relay.ClassFinal) || r.Class.Has(relay.ClassUp) && !r.FailedByRule(),
	}
}

// MayBeAboutEvent reports whether another event might have succeeded instead.
func (m Meaning) MayBeAboutEvent() bool { return m.Cause != CauseReceiver }

// Cause says why a request has failed, whether it had one event or several.
type Cause int

const (
	// CauseReceiver means that any other message would have failed too.
	CauseReceiver Cause = iota
	// CauseUnknown means that an event may be the cause, but more often is not, as with 404, 410, 500 or a timeout.
	CauseUnknown
	// CauseEvent means that the receiver refuses at least one of the events.
	CauseEvent
	// CauseSize means that the batch or its response is too large.
	CauseSize
	// CauseItem means that the receiver has refused this event, whatever became of the others.
	CauseItem
)

func (r *Result) slowDown() relay.SlowDown {
	switch {
	case r.TimedOut() && !r.Busy:
		return relay.SlowDownTimeout
	case !r.Class.Has(relay.ClassOverloaded):
		return 0
	case r.StatusCode == http.StatusTooManyRequests:
		return relay.SlowDownRateLimit
	case r.Error.BackedOff():
		return relay.SlowDownUnavailable
	case r.StatusCode == http.StatusGatewayTimeout:
		return relay.SlowDownTimeout
	case r.StatusCode == http.StatusBadGateway:
		return relay.SlowDownBadGateway
	}
	return relay.SlowDownUnavailable
}

func (r *Result) cause(slowDown relay.SlowDown) Cause {
	askedToWait := slowDown == relay.SlowDownRateLimit || slowDown == relay.SlowDownUnavailable

	switch {
	case r.Error.BackedOff():
		return CauseReceiver
	case r.StatusCode == http.StatusRequestEntityTooLarge, string(r.unreadable) == wire.ErrTextTooLong.Error():
		return CauseSize
	case r.ofItem && r.unreadable == "":
		return CauseItem
	case r.notAboutEvent, refusesRequest(r.StatusCode):
		return CauseReceiver
	case r.Class.Has(relay.ClassFinal):
		return CauseEvent
	case askedToWait:
		return CauseReceiver
	case r.StatusCode == http.StatusForbidden, r.StatusCode == http.StatusNotFound, r.StatusCode == http.StatusGone:
		return CauseUnknown
	case r.unreadable != "":
		return CauseUnknown
	case r.Class.Has(relay.ClassRejected):
		return CauseEvent
	case r.Answered():
		return CauseUnknown
	}

	switch r.Error.Code {
	case relay.AttemptTimeout, relay.AttemptConnectionReset, relay.AttemptProtocol:
		return CauseUnknown // the receiver may have read the events
	}
	return CauseReceiver
}

// refusesRequest reports whether a status is about the address, the login, the method or the headers of a request.
func refusesRequest(status int) bool {
	switch status {
	case http.StatusUnauthorized, http.StatusPaymentRequired, http.StatusMethodNotAllowed, http.StatusNotAcceptable,
		http.StatusProxyAuthRequired, http.StatusLengthRequired, http.StatusRequestURITooLong,
		http.StatusUnsupportedMediaType, http.StatusMisdirectedRequest, http.StatusUpgradeRequired,
		http.StatusPreconditionRequired, http.StatusRequestHeaderFieldsTooLarge, http.StatusNotImplemented,
		http.StatusHTTPVersionNotSupported, http.StatusNetworkAuthenticationRequired:
		return true
	}
	return status >= 300 && status < 400
}
