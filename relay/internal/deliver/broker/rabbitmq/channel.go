package rabbitmq

import (
	"context"
	"net/http"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/omnisales/edgerelay/relay/internal/deliver/broker"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
)

// channelLife is how long a channel is reused. So the channels of a burst don't keep counting against max-channels.
const channelLife = 10 * time.Second

// channel is a channel on which the broker confirms messages.
type channel struct {
	*amqp.Channel
	returned  chan amqp.Return
	closed    chan *amqp.Error
	openedAt  time.Time
	abandoned bool // the verdict on a message may still come, and would be taken for that on the next
}

// publish sends a message, and reports whether it has reached a queue. An alarm or the end of ctx interrupts it.
func (c *connection) publish(ctx context.Context, exchange, key string, m *broker.Message) (bool, *broker.Error) {
	p := publishing(m)
	if !fitsFrame(&p, c.Config.FrameSize) {
		const detail = "the headers are too long for RabbitMQ; Content-Type can have 255 bytes, " +
			"and all together frame_max"
		return false, broker.Refusal(http.StatusBadRequest, detail, "")
	}
	c.socket.expect(p.Body)

	alarm := *c.alarm.Load()
	if !take(ctx, alarm, c.inUse) {
		return false, interrupted(alarm, "a free channel")
	}
	ch, err := c.nextChannel()
	if err != nil {
		<-c.inUse
		return false, err
	}
	defer c.returnChannel(ch)

	// If the broker doesn't read, the library would queue the write, and make it long after the attempt.
	if !take(ctx, alarm, c.writing) {
		return false, interrupted(alarm, "the broker to read")
	}
	if wire.Ended(m.Lease) {
		<-c.writing
		return false, broker.ErrNoLease
	}
	const mandatory, immediate = true, false
	confirmation, failure := ch.PublishWithDeferredConfirm(exchange, key, mandatory, immediate, p)
	<-c.writing

	routed := false
	if failure == nil {
		routed, err = ch.verdict(ctx, alarm, confirmation)
	} else {
		err = translate(failure)
	}
	if err != nil {
		err.Unconfirmed = true
	}
	return routed, err
}

// take takes a place, unless the attempt has ended or an alarm is raised. The caller must free it.
func take(ctx, alarm context.Context, places chan struct{}) bool {
	if ctx.Err() != nil || alarm.Err() != nil {
		return false
	}

	select {
	case places <- struct{}{}:
		return true
	case <-ctx.Done():
	case <-alarm.Done():
	}
	return false
}

// verdict waits for the broker's answer to a message, and reports whether the message has reached a queue.
func (c *channel) verdict(ctx, alarm context.Context, answer *amqp.DeferredConfirmation) (bool, *broker.Error) {
	select {
	case <-answer.Done():
	case <-ctx.Done():
		c.abandoned = true
	case <-alarm.Done():
		c.abandoned = true
	}

	switch {
	case c.abandoned:
		return false, interrupted(alarm, "all queues to confirm the message")
	case !answer.Acked() && c.IsClosed():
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
	if !answer.Acked() {
		const detail = "a queue has refused the message; it may be full or down"
		return false, broker.Refusal(http.StatusServiceUnavailable, detail, "")
	}
	return true, nil
}

// nextChannel returns an idle or a new channel. The caller has a place in inUse, and must return the channel.
func (c *connection) nextChannel() (*channel, *broker.Error) {
	select {
	case ch := <-c.idle:
		return ch, nil
	default:
	}

	opened, failure := c.Channel()
	if failure == nil {
		c.open.Add(1)
		failure = opened.Confirm(false)
	}
	if failure == nil {
		return &channel{
			Channel:  opened,
			returned: opened.NotifyReturn(make(chan amqp.Return, 1)),
			closed:   opened.NotifyClose(make(chan *amqp.Error, 1)),
			openedAt: time.Now(),
		}, nil
	}

	err := translate(failure)
	switch {
	case err.Answer() != http.StatusTooManyRequests:
	case c.open.Load() == 0: // others have all channels, so the next connection would end too
		err.Transient = false
	default:
		c.tooMany()
	}
	return nil, err
}

// returnChannel frees a channel and its place in inUse.
func (c *connection) returnChannel(ch *channel) {
	if !ch.abandoned && !ch.IsClosed() && time.Since(ch.openedAt) < channelLife {
		c.idle <- ch
		<-c.inUse
		return
	}

	go func() {
		_ = ch.Close() // it waits for the end of an alarm, but for no queue
		if !c.IsClosed() {
			c.open.Add(-1)
		}
		<-c.inUse
	}()
}
