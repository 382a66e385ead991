package rabbitmq

import (
	"context"
	"errors"
	"net/http"
	"strings"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/broker"
)

// The broker's own text may have names from the URL, which can be secret. So it goes only into the masked response.

// loginError converts the error with which a connection was refused.
func loginError(err error) *broker.Error {
	e, _ := errors.AsType[*amqp.Error](err)
	notAllowed := e != nil && e.Code == amqp.NotAllowed

	switch {
	case e == amqp.ErrSASL:
		return broker.Refusal(http.StatusUnauthorized, "the broker needs another login; set or check auth", e.Reason)
	case e == amqp.ErrCredentials:
		return broker.Refusal(http.StatusUnauthorized, "the broker refuses the login; check auth", e.Reason)
	case notAllowed && strings.Contains(e.Reason, "connection limit"): // RabbitMQ has no code for that
		const detail = "the user, the virtual host or the broker has reached max-connections; each webhook needs one " +
			"on each node"
		return broker.Refusal(http.StatusTooManyRequests, detail, e.Reason)
	case notAllowed, e == amqp.ErrVhost:
		const detail = "the virtual host doesn't exist, or the user may not use it; check url and the permissions"
		return broker.Refusal(http.StatusForbidden, detail, e.Reason)
	case e != nil && e.Server:
		return closedByBroker(e)
	}
	return broker.Failure(relay.AttemptConnectionFailed, "the server doesn't answer as RabbitMQ does; check the port, "+
		"and whether it needs amqps:// or a client certificate (tls)")
}

// translate converts the error with which a channel or a connection has ended.
func translate(err error) *broker.Error {
	e, ok := errors.AsType[*amqp.Error](err)
	if !ok || e == nil || !e.Server {
		return broker.Lost()
	}

	switch e.Code {
	case amqp.NotFound:
		return broker.Refusal(http.StatusNotFound, "the exchange doesn't exist; declare it, or correct url", e.Reason)
	case amqp.AccessRefused:
		const detail = "the user may not write to the exchange with this routing key; check its permissions"
		return broker.Refusal(http.StatusForbidden, detail, e.Reason)
	case amqp.PreconditionFailed:
		const detail = "the broker refuses the message; the response says why, for example max_message_size"
		return broker.Refusal(http.StatusBadRequest, detail, e.Reason)
	case amqp.NotAllowed: // after the login, only the opening of a channel gets this
		const detail = "the user or the broker has reached max-channels"
		refusal := broker.Refusal(http.StatusTooManyRequests, detail, e.Reason)
		refusal.Transient = true
		return refusal
	case amqp.ConnectionForced: // the broker is shutting down
		return broker.Lost()
	}
	return closedByBroker(e)
}

func closedByBroker(e *amqp.Error) *broker.Error {
	name, _, _ := strings.Cut(e.Reason, " ") // such as INTERNAL_ERROR
	return broker.Refusal(http.StatusServiceUnavailable, "the broker has closed the connection with "+name, e.Reason)
}

// interrupted returns the error for a wait that an alarm or the deadline has ended.
func interrupted(alarm context.Context, waitedFor string) *broker.Error {
	if alarm.Err() == nil {
		return broker.Failure(relay.AttemptTimeout, "the time ran out while waiting for "+waitedFor)
	}

	const detail = "RabbitMQ blocks publishers because of a memory or disk alarm"
	return broker.Refusal(http.StatusServiceUnavailable, detail, context.Cause(alarm).Error())
}
