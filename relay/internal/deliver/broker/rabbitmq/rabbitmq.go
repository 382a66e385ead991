// Package rabbitmq publishes each message to an exchange of RabbitMQ, with the URL's routing key or else the event's
// type. A message counts as stored when it is persistent, has reached a queue, and the broker has confirmed it. Nothing
// is ever declared.
package rabbitmq

import (
	"cmp"
	"context"
	"math"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/omnisales/edgerelay/relay/internal/deliver/broker"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// client implements broker.Client.
type client struct {
	settings *broker.Settings
	limits   *Limits
	exchange string
	ownKey   string // the URL's routing key, or ""

	current  atomic.Pointer[dialing]
	nextHost atomic.Uint32 // index of the host that is tried first
}

// dialing is one try to connect. All attempts that need a connection at that time share its result.
type dialing struct {
	start sync.Once
	done  chan struct{}
	conn  *connection
	err   *broker.Error
}

func newDialing() *dialing { return &dialing{done: make(chan struct{})} }

// Open implements broker.Open.
func (l *Limits) Open(s *broker.Settings) (broker.Client, error) {
	c := &client{settings: s, limits: l}
	if s.Path[1] != destination.DefaultExchange {
		c.exchange = s.Path[1]
	}
	if len(s.Path) > 2 {
		c.ownKey = s.Path[2]
	}

	c.current.Store(newDialing())
	return c, nil
}

// connection returns the open connection. After an error, the next call opens a new one.
func (c *client) connection(ctx context.Context) (*connection, *broker.Error) {
	d := c.current.Load()
	d.start.Do(func() {
		go func() {
			defer close(d.done)
			d.conn, d.err = c.dial()
			if d.err != nil {
				c.current.CompareAndSwap(d, newDialing())
			}
		}()
	})

	select {
	case <-d.done:
	case <-ctx.Done():
		return nil, broker.TimedOut()
	}

	if d.err == nil && d.conn.IsClosed() {
		c.current.CompareAndSwap(d, newDialing())
		return nil, broker.Lost()
	}
	return d.conn, d.err
}

// dial connects to the first host that works. A wrong login would be wrong at all of them.
func (c *client) dial() (conn *connection, err *broker.Error) {
	hosts := c.settings.Hosts
	for range hosts {
		conn, err = dial(c.settings, c.limits, hosts[int(c.nextHost.Load())%len(hosts)])
		if err == nil || err.Answer() == http.StatusUnauthorized {
			break
		}
		c.nextHost.Add(1)
	}
	return conn, err
}

// Publish implements broker.Client.
func (c *client) Publish(ctx context.Context, m *broker.Message) (string, *broker.Error) {
	conn, err := c.connection(ctx)
	if err != nil {
		return "", err
	}

	routed, err := conn.publish(ctx, c.exchange, cmp.Or(c.ownKey, m.EventType), m)
	switch {
	case err != nil:
		return "", err
	case !routed:
		return "", c.notRouted(ctx, m.EventType)
	}
	return `{"confirmed":true}`, nil
}

// notRouted returns the error for a message that has reached no queue. If the webhook has delivered only other types,
// the event is at fault, and must not hold those up. Otherwise a queue is missing, which is an outage as while it is
// declared again. The broker's answer is the same in both cases, and AMQP can't list bindings.
func (c *client) notRouted(ctx context.Context, eventType string) *broker.Error {
	if c.ownKey != "" {
		const detail = "no queue gets the routing key in url; add the queue or a binding"
		return broker.Refusal(http.StatusNotFound, detail, "")
	}

	status := http.StatusNotFound
	delivered := c.settings.Delivered(ctx, c.settings.Webhook.Ordinal)
	if len(delivered) > 0 && !slices.Contains(delivered, eventType) {
		status = http.StatusUnprocessableEntity
	}

	detail := "no queue is bound to the exchange for the routing key " + eventType + "; add a binding"
	if c.exchange == "" {
		detail = "no queue has the name " + eventType + "; add it, or end url with the name of a queue"
	}
	return broker.Refusal(status, detail, "")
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

// Connect implements broker.Client.
func (c *client) Connect(ctx context.Context) *broker.Error {
	_, err := c.connection(ctx)
	return err
}

// Close implements broker.Client.
func (c *client) Close() {
	d := c.current.Load()
	d.start.Do(func() {
		d.err = broker.Lost()
		close(d.done)
	})

	<-d.done
	if d.conn != nil {
		d.conn.close()
	}
}
