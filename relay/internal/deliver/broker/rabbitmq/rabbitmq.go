// Package rabbitmq publishes each message to an exchange of RabbitMQ, with the event's type as the routing key. A
// message counts as stored when it is persistent, has reached a queue, and the broker has confirmed it. Nothing is
// ever declared.
package rabbitmq

import (
	"context"
	"errors"
	"math"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/omnisales/edgerelay/relay/internal/deliver/broker"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
)

// client implements broker.Client.
type client struct {
	settings *broker.Settings
	current  atomic.Pointer[dialing]
	nextHost atomic.Uint32 // index of the host that is tried first

	routedKeys sync.Map // has the routing keys that have reached a queue
	anyRouted  atomic.Bool
}

// dialing is one try to connect. All attempts that need a connection at that time share its result.
type dialing struct {
	once sync.Once
	conn *connection
	err  *broker.Error
}

// Open implements broker.Open.
func Open(s *broker.Settings) (broker.Client, error) {
	c := &client{settings: s}
	c.current.Store(&dialing{})
	return c, nil
}

// connection returns the open connection. After an error, the next call opens a new one.
func (c *client) connection() (*connection, *broker.Error) {
	d := c.current.Load()
	d.once.Do(func() { d.conn, d.err = c.dial() })
	if d.err == nil && !d.conn.IsClosed() {
		return d.conn, nil
	}

	c.current.CompareAndSwap(d, &dialing{})
	if d.err != nil {
		return nil, d.err
	}
	return nil, broker.Lost()
}

// dial connects to the first host that works. A wrong login would be wrong at all of them.
func (c *client) dial() (conn *connection, err *broker.Error) {
	hosts := c.settings.Hosts
	for range hosts {
		conn, err = dial(c.settings, hosts[int(c.nextHost.Load())%len(hosts)])
		if err == nil || err.Answer() == http.StatusUnauthorized {
			break
		}
		c.nextHost.Add(1)
	}
	return conn, err
}

// Publish implements broker.Client.
func (c *client) Publish(ctx context.Context, m *broker.Message) (string, *broker.Error) {
	conn, err := c.connection()
	if err != nil {
		return "", err
	}
	alarm := *conn.alarm.Load()
	if alarm.Err() != nil {
		return "", alarmError(alarm)
	}

	p := publishing(m)
	if !fitsFrame(&p, conn.Config.FrameSize) {
		const detail = "the headers are too long for RabbitMQ; Content-Type can have 255 bytes, and all together frame_max"
		return "", broker.Refusal(http.StatusBadRequest, detail, "")
	}
	conn.socket.expect(p.Body)

	ch, err := conn.takeChannel(ctx)
	if err != nil {
		return "", err
	}
	defer conn.returnChannel(ch)

	if ctx.Err() != nil { // the attempt has ended while the broker was silent, so its message would be a duplicate
		return "", broker.TimedOut()
	}
	if wire.Ended(m.Lease) {
		return "", broker.ErrNoLease
	}
	routed, err := ch.publish(alarm, c.settings.Path[1], m.EventType, p)
	if err != nil {
		return "", err
	}
	if !routed {
		return "", c.notRouted(m.EventType)
	}

	c.routedKeys.LoadOrStore(m.EventType, true)
	c.anyRouted.Store(true)
	return `{"confirmed":true}`, nil
}

// notRouted returns the error for a message that has reached no queue. If only other types have, the event is at fault,
// and must not hold those up. Otherwise the queue is missing, which is an outage as while it is declared again.
func (c *client) notRouted(key string) *broker.Error {
	status := http.StatusNotFound
	if _, hadQueue := c.routedKeys.Load(key); !hadQueue && c.anyRouted.Load() {
		status = http.StatusUnprocessableEntity
	}
	return broker.Refusal(status, "no queue is bound to the exchange for the routing key "+key+"; add a binding", "")
}

func alarmError(alarm context.Context) *broker.Error {
	const detail = "RabbitMQ blocks publishers because of a memory or disk alarm"
	return broker.Refusal(http.StatusServiceUnavailable, detail, context.Cause(alarm).Error())
}

// publish sends a message and waits for the broker's verdict, for an alarm, or for the end of the channel.
func (c *channel) publish(alarm context.Context, exchange, key string, p amqp.Publishing) (routed bool, _ *broker.Error) {
	const mandatory, immediate = true, false
	confirmation, err := c.PublishWithDeferredConfirm(exchange, key, mandatory, immediate, p)
	if err != nil {
		return false, translate(err)
	}

	confirmed, err := confirmation.WaitContext(alarm)
	switch {
	case err != nil:
		c.abandoned = true
		return false, alarmError(alarm)
	case !confirmed && c.IsClosed():
		return false, translate(<-c.closed)
	}

	// The broker returns a message without a queue, and then confirms it.
	select {
	case _, returned := <-c.returned:
		if returned {
			return false, nil
		}
	default:
	}

	// This is how a queue asks publishers to slow down. A status that blames the event would fail the whole backlog.
	if !confirmed {
		const detail = "a queue has refused the message; it may be full or down"
		return false, broker.Refusal(http.StatusServiceUnavailable, detail, "")
	}
	return true, nil
}

func publishing(m *broker.Message) amqp.Publishing {
	p := amqp.Publishing{
		DeliveryMode: amqp.Persistent,
		MessageId:    m.EventID,
		Type:         m.EventType,
		Timestamp:    m.Time,
		Headers:      make(amqp.Table, len(m.Headers)),
		Body:         m.Body,
	}
	for _, header := range m.Headers {
		if strings.EqualFold(header[0], "Content-Type") {
			p.ContentType = header[1]
		}
		p.Headers[header[0]] = header[1]
	}
	return p
}

// fitsFrame reports whether the properties of a message can be sent. Otherwise the whole connection would end.
func fitsFrame(p *amqp.Publishing, frameSize int) bool {
	const otherProperties, perHeader = 1024, 6 // at most, in bytes

	size := otherProperties
	for name, value := range p.Headers {
		size += perHeader + len(name) + len(value.(string))
	}
	return size <= frameSize && len(p.ContentType) <= math.MaxUint8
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
	case amqp.ConnectionForced: // the broker is shutting down
		return broker.Lost()
	}
	return broker.Refusal(http.StatusServiceUnavailable, "the broker has closed the connection", e.Reason)
}

// Connect implements broker.Client.
func (c *client) Connect(context.Context) *broker.Error {
	_, err := c.connection()
	return err
}

// Close implements broker.Client.
func (c *client) Close() {
	d := c.current.Load()
	d.once.Do(func() { d.err = broker.Lost() })
	if d.conn != nil {
		d.conn.close()
	}
}
