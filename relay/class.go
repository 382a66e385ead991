package relay

import (
	"slices"
	"strconv"
	"strings"
)

// Class says what the result of an attempt means, whatever protocol was used. It is a set, because a result can mean
// two things: a receiver that answers 503 is unavailable and overloaded. The empty set is a failure that means none of
// them, such as the status 500 or an invalid certificate. Classes are not stored.
type Class uint8

const (
	// ClassAccepted means that the receiver has the event.
	ClassAccepted Class = 1 << iota
	// ClassRejected means that the receiver works, but does not want this event.
	ClassRejected
	// ClassUnavailable means that the receiver, or something on the way to it, is down or restarting.
	ClassUnavailable
	// ClassOverloaded means that the receiver needs fewer attempts at the same time.
	ClassOverloaded
	// ClassGone means that the receiver wants no more events.
	ClassGone
	// ClassUp means that the attempt has failed although the receiver works: its status blames the event, a rule has
	// refused a 2xx, or a mail has reached some of its recipients. The circuit breaker closes.
	ClassUp
	// ClassFinal means that a rule has given the delivery up, or that a mail server has refused it permanently.
	ClassFinal
)

// Has reports whether c includes other.
func (c Class) Has(other Class) bool { return c&other == other }

// HTTPClass returns the class of an HTTP status.
func HTTPClass(status int) Class {
	switch {
	case status >= 200 && status < 300:
		return ClassAccepted
	case status == 408: // request timeout, which is not about the event
		return 0
	case status == 410: // gone
		return ClassRejected | ClassGone
	case status == 429: // too many requests
		return ClassOverloaded
	case status == 400 || status == 409 || status == 412 || status == 413 || status == 422:
		// These blame the event. Others, such as 403 and 404, are more often about the account or the URL.
		return ClassRejected | ClassUp
	case status >= 300 && status < 500:
		return ClassRejected
	case status >= 502 && status <= 504: // bad gateway, service unavailable, gateway timeout
		return ClassUnavailable | ClassOverloaded
	}
	return 0
}

// HTTPFault reports whether a receiver says with a status that it is in trouble: 408, 429 or 5xx.
func HTTPFault(status int) bool { return HTTPClass(status)&(ClassAccepted|ClassRejected) == 0 }

// SMTPError starts the error of an attempt that a mail server has refused. The reply code follows.
const SMTPError = "smtp_"

// SMTPClass returns the class of the reply with which a mail server has refused a mail. By RFC 5321, section 4.2, 4xx
// replies are temporary and 5xx replies are permanent.
func SMTPClass(code int) Class {
	switch {
	case code == 421 || code == 432 || code == 452: // too many connections (432 at Microsoft 365); insufficient storage
		return ClassUnavailable | ClassOverloaded
	case code >= 400 && code < 500:
		return ClassUnavailable
	case code >= 500:
		return ClassRejected | ClassFinal
	}
	return 0
}

// networkErrors lists the starts of the errors that mean that the receiver, or the network to it, was down.
var networkErrors = []string{
	"connection_refused", "connection_reset", "connection_failed", "timeout", "dns", "proxy",
	"tls: the peer ended the connection",
}

// ErrorClass returns the class of an attempt that got no response, by its Outcome.Error.
func ErrorClass(err string) Class {
	if detail, ok := strings.CutPrefix(err, "token: "); ok {
		return tokenErrorClass(detail)
	}
	if slices.ContainsFunc(networkErrors, func(start string) bool { return strings.HasPrefix(err, start) }) {
		return ClassUnavailable
	}
	return 0
}

// tokenErrorClass is ErrorClass for a failed token request. detail has the token URL and a reason. An identity provider
// that is down makes the receiver unavailable. Its other responses say nothing about the receiver.
func tokenErrorClass(detail string) Class {
	_, reason, _ := strings.Cut(detail, " ")
	if cause, ok := strings.CutPrefix(reason, "failed: "); ok {
		return ErrorClass(cause)
	}
	if rest, ok := strings.CutPrefix(reason, "answered "); ok && len(rest) >= 3 {
		status, _ := strconv.Atoi(rest[:3])
		return HTTPClass(status) & ClassUnavailable
	}
	if reason == "did not answer in time" {
		return ClassUnavailable
	}
	return 0
}
