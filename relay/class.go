package relay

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
	// ClassOverloaded means that the receiver needs fewer attempts.
	ClassOverloaded
	// ClassGone means that the receiver has removed something: what the event is about, or the webhook's address.
	ClassGone
	// ClassUp means that the attempt has failed although the receiver works: its status blames the event, a rule has
	// refused a 2xx, or a mail has reached some of its recipients. The circuit breaker ignores it.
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

// Unavailable reports whether a stored attempt or failure has ClassUnavailable. Rows have no class, so it is derived
// again from their status code and error.
func Unavailable(statusCode int, err string) bool {
	switch e := ParseAttemptError(err); {
	case e.GaveUp():
		return false
	case e.BackedOff():
		return true
	case statusCode == 0:
		return e.Class().Has(ClassUnavailable)
	case e.Code == AttemptSMTP:
		return SMTPClass(statusCode).Has(ClassUnavailable)
	}
	return HTTPClass(statusCode).Has(ClassUnavailable)
}
