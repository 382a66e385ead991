package rabbitmq

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/omnisales/edgerelay/relay/internal/deliver/broker"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

const (
	// maxChannels limits the messages that wait for a confirmation on one connection. The broker may lower it.
	maxChannels = 256
	// heartbeat makes a connection end after one and a half times as much silence.
	heartbeat = 10 * time.Second
	// maxFrame is RabbitMQ's default, in bytes.
	maxFrame = 128 << 10
	// shortestLogin is longer than the three seconds for which RabbitMQ stays silent after a wrong password.
	shortestLogin = 4 * time.Second
)

// connection is a connection with its channels. Each attempt has a channel to itself, because the broker refuses a
// message by closing the channel, and with it fails all others that are not confirmed yet.
type connection struct {
	*amqp.Connection
	socket  *socket
	alarm   atomic.Pointer[context.Context] // has ended while the broker takes no messages
	writing chan struct{}                   // has a value while an attempt writes

	idle    chan *channel
	inUse   chan struct{} // has a value for each channel that an attempt has, or that a limit forbids
	open    atomic.Int32  // channels
	tooMany func()        // notes that the broker has refused another channel
}

// dial connects to a host and logs in.
func dial(s *broker.Settings, limits *Limits, host *destination.Target) (*connection, *broker.Error) {
	var login amqp.Authentication = &amqp.ExternalAuth{} // the client certificate names the user
	if a := s.Webhook.Auth; a != nil {
		login = &amqp.PlainAuth{Username: a.User, Password: s.Password}
	}

	conn, failure := s.Dial(host)
	if failure != nil {
		return nil, &broker.Error{AttemptError: *failure}
	}

	socket := newSocket(conn)
	tooLate := time.AfterFunc(max(s.HostTimeout, shortestLogin), func() { socket.Close() })
	opened, err := amqp.Open(socket, amqp.Config{
		FrameSize:  maxFrame,
		SASL:       []amqp.Authentication{login},
		Vhost:      cmp.Or(s.Path[0], "/"),
		ChannelMax: maxChannels,
		Heartbeat:  heartbeat,
		Locale:     "en_US",
		Properties: amqp.Table{"product": "edgerelay", "connection_name": "edgerelay webhook " + s.Webhook.ID},
	})
	if !tooLate.Stop() {
		return nil, broker.TimedOut()
	}
	if err != nil {
		socket.Close()
		return nil, loginError(err)
	}

	c := &connection{Connection: opened, socket: socket, writing: make(chan struct{}, 1)}
	c.idle = make(chan *channel, opened.Config.ChannelMax)
	c.inUse = make(chan struct{}, opened.Config.ChannelMax)
	c.tooMany = sync.OnceFunc(func() { limits.lower(s.Webhook.Ordinal, int(c.open.Load())) })
	if l := limits.of(s.Webhook.Ordinal); l != nil {
		c.keepTo(l)
	}

	go c.followAlarms(c.newAlarm(), opened.NotifyBlocked(make(chan amqp.Blocking, 1)))
	return c, nil
}

// keepTo takes the places of the channels above a limit, until it ends.
func (c *connection) keepTo(l *limit) {
	forbidden := cap(c.inUse) - l.channels
	for range forbidden {
		c.inUse <- struct{}{}
	}

	inUse := c.inUse // the timer must not keep the connection in memory
	time.AfterFunc(time.Until(l.until), func() {
		for range forbidden {
			<-inUse
		}
	})
}

// newAlarm lets messages pass until the returned function is called.
func (c *connection) newAlarm() (raise context.CancelCauseFunc) {
	alarm, raise := context.WithCancelCause(context.Background())
	c.alarm.Store(&alarm)
	return raise
}

// followAlarms updates alarm until the connection ends.
func (c *connection) followAlarms(raise context.CancelCauseFunc, changes <-chan amqp.Blocking) {
	for change := range changes {
		if change.Active {
			raise(errors.New(change.Reason))
		} else {
			raise = c.newAlarm()
		}
	}
}

// close says goodbye to the broker if it listens, because it logs a warning otherwise.
func (c *connection) close() {
	tooLate := time.AfterFunc(time.Second, func() { c.socket.Close() })
	defer tooLate.Stop()

	_ = c.Close() // it closes the socket in any case
}
