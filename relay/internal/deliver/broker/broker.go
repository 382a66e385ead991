// Package broker publishes messages to message brokers. It keeps a client for each webhook that is in use, and holds
// every attempt to its timeout. A package below it speaks the protocol of each kind of broker.
package broker

import (
	"context"
	"net"
	"time"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// Client publishes to the destination of one webhook. It connects when it has to, and again after a connection has
// ended. Several goroutines may use it at once. When its context ends, a call returns what it has taken, and says what
// it was waiting for. Only a call on a connection that is stuck as a whole may outlast it, and the Pool doesn't wait.
//
// The packages kafka and rabbitmq implement it.
type Client interface {
	// Publish returns when the broker has stored the message safely. The receipt is JSON that says where it is.
	// It doesn't write a message whose lease has ended.
	Publish(ctx context.Context, m *Message) (receipt string, err *Error)
	// Connect opens the connections that Publish needs.
	Connect(ctx context.Context) *Error
	// Close ends all connections and calls.
	Close()
}

// Open returns a new Client.
type Open func(*Settings) (Client, error)

// Settings say how to reach the destination of one version of a webhook.
type Settings struct {
	Webhook *relay.Webhook
	*destination.Address
	// Password belongs to Webhook.Auth.
	Password string
	// Token returns the current access token. It is nil unless the webhook uses OAuth 2.0.
	Token func(deadline time.Time) (string, *relay.AttemptError)
	// HostTimeout is how long to wait for one host, so that an attempt has time left for another.
	HostTimeout time.Duration
	// Dial connects to a host, if the node's and the webhook's rules allow its address. Clients use nothing else.
	Dial func(host *destination.Target) (net.Conn, *relay.AttemptError)
	// Delivered returns the event types that the webhook has delivered within the retention, or nil if that is unknown.
	Delivered func(ctx context.Context, webhook uint32) []string
}

// Message is what one attempt publishes. It never changes, and a Client may keep it.
type Message struct {
	EventID, EventType string
	OrderingKey        string
	Headers            [][2]string
	Body               []byte // nil: the message deletes its ordering key
	Time               time.Time
	Test               bool
	Lease              wire.Lease // may be nil
}

// ErrNoLease is wire.ErrNoLease. It must not be changed.
var ErrNoLease = &Error{AttemptError: *wire.ErrNoLease}

// Error says why a message may not have been stored.
type Error struct {
	relay.AttemptError
	// Text is the broker's own explanation. It may repeat secrets.
	Text string
	// Transient is true if the fault usually ends within seconds, as while another broker takes over. The Pool then
	// tries again within the attempt.
	Transient bool
	// Unconfirmed is true if the broker may have stored the message, or may still store it.
	Unconfirmed bool
	// Lasting is true if the Client would keep failing after the cause has ended. The Pool then replaces it.
	Lasting bool
}

// Error implements error, so that an Error can pass through a client library.
func (e *Error) Error() string { return e.Explanation() }

// Answer returns the status of a Refusal, or 0.
func (e *Error) Answer() int {
	if e.Code != relay.AttemptStatus {
		return 0 // any status is that of a proxy or an identity provider
	}
	return e.Status
}

// Unreachable reports whether there was no answer because the broker, or the way to it, is down.
func (e *Error) Unreachable() bool { return e.Class().Has(relay.ClassUnavailable) }

// Refusal returns the error for an answer of a broker. status is the HTTP status with the nearest meaning, from which
// retries, the circuit breaker and statistics follow as for a request.
func Refusal(status int, detail, text string) *Error {
	e := relay.AttemptError{Code: relay.AttemptStatus, Status: status, Detail: detail}
	return &Error{AttemptError: *wire.Shorten(e), Text: text}
}

// Failure returns the error for an attempt that got no answer.
func Failure(code relay.AttemptCode, detail string) *Error {
	return &Error{AttemptError: *wire.NewError(code, detail)}
}

// Lost returns the error for a connection that has ended before the broker's answer.
func Lost() *Error {
	e := Failure(relay.AttemptConnectionReset, "the connection ended before the broker confirmed the message")
	e.Transient = true
	return e
}

// TimedOut returns the error for a broker that has not answered in time.
func TimedOut() *Error {
	return Failure(relay.AttemptTimeout, "the time ran out while waiting for the broker")
}

// Receipt describes a message that the broker has stored.
type Receipt struct {
	JSON string // from Client.Publish
	// Repeated is true if the attempt has sent the message again after an unconfirmed copy.
	Repeated bool
}
