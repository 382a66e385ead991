package broker

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/omnisales/edgerelay/cluster/sleep"
	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
	"github.com/omnisales/edgerelay/relay/webhooks/destination"
)

// idleTime is how long a client stays without an attempt. The client of a changed or deleted webhook ends that way too.
const idleTime = 20 * time.Second

// The pause after a transient fault doubles from firstPause to longestPause.
const (
	firstPause   = 50 * time.Millisecond
	longestPause = time.Second
)

// timeToExplain is how long before the deadline a client has to give up, so that its reason is recorded.
const timeToExplain = 50 * time.Millisecond

// Pool has the clients of a node. Webhooks share none, because brokers block and throttle whole connections.
type Pool struct {
	kinds  map[*destination.Kind]Open
	ctx    context.Context // ends with Close
	cancel context.CancelFunc

	mu      sync.Mutex
	clients map[version]*pooled
}

// version identifies a webhook with its settings.
type version struct {
	webhook uint32
	version uint64
}

// pooled is a client in the pool.
type pooled struct {
	Client
	key     version
	close   func()      // closes Client once
	reached atomic.Bool // the last attempt that has ended has reached the broker

	// Pool.mu guards these.
	attempts int         // in progress
	idle     *time.Timer // fires after the last attempt has ended
}

// NewPool returns a pool without clients.
func NewPool(kinds map[*destination.Kind]Open) *Pool {
	p := &Pool{kinds: kinds, clients: map[version]*pooled{}}
	p.ctx, p.cancel = context.WithCancel(context.Background())
	return p
}

// Publish makes one attempt. After an error, the broker may still store the message.
func (p *Pool) Publish(s *Settings, m *Message, deadline time.Time) (Receipt, *Error) {
	receipt, err := p.publish(s, m, deadline)
	if err != nil && err.Lasting { // the cause may have ended already
		repeated := receipt.Repeated
		receipt, err = p.publish(s, m, deadline)
		receipt.Repeated = receipt.Repeated || repeated
	}
	return receipt, err
}

// publish passes a message to the webhook's current client, and again while its faults may pass.
func (p *Pool) publish(s *Settings, m *Message, deadline time.Time) (receipt Receipt, err *Error) {
	client, err := p.acquire(s)
	if err != nil {
		return Receipt{}, err
	}
	defer p.release(client)

	wasUp := client.reached.Load()
	defer func() { client.reached.Store(err == nil || !err.Unreachable()) }()

	ctx, cancel := context.WithDeadline(p.ctx, deadline)
	defer cancel()
	clientCtx, cancelClient := context.WithDeadline(ctx, deadline.Add(-timeToExplain))
	defer cancelClient()

	var transient *Error // says more than the timeout to which it has led
	for pause := firstPause; ; pause = min(2*pause, longestPause) {
		if wire.Ended(m.Lease) {
			return Receipt{}, ErrNoLease
		}

		receipt.JSON, err = within(ctx, func() (string, *Error) { return client.Publish(clientCtx, m) })

		switch {
		case err == nil:
			return receipt, nil
		case err.Lasting:
			p.retire(client)
			return Receipt{Repeated: receipt.Repeated || err.Unconfirmed}, err
		case clientCtx.Err() != nil && err.Answer() == 0:
			return Receipt{}, cmp.Or(transient, timeoutOf(err))
		}

		// A broker that has just been up is probably restarting. Once an attempt has failed, the next ones fail fast.
		hostWasSlow := err.Code == relay.AttemptTimeout
		mayPass := err.Transient || hostWasSlow || wasUp && err.Unreachable()
		somebodyWaits := m.Test && transient != nil
		if !mayPass || somebodyWaits {
			return Receipt{}, err
		}
		transient = err
		receipt.Repeated = receipt.Repeated || err.Unconfirmed

		if !sleep.For(clientCtx, pause) {
			return Receipt{}, transient
		}
	}
}

// timeoutOf returns the error of a call that the deadline has interrupted. Libraries report that as other faults too.
func timeoutOf(err *Error) *Error {
	if err.Code == relay.AttemptTimeout {
		return err
	}
	return TimedOut()
}

// Connect opens and closes the connections that an attempt needs.
func (p *Pool) Connect(s *Settings, timeout time.Duration) *Error {
	client, err := p.open(s)
	if err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(p.ctx, timeout)
	defer cancel()

	_, err = within(ctx, func() (string, *Error) { return "", client.Connect(ctx) })
	go client.Close() // it may wait for a silent broker
	return err
}

// within returns the result of a call, unless ctx ends first. Client libraries overrun deadlines while a broker doesn't
// read or answer.
func within(ctx context.Context, call func() (string, *Error)) (string, *Error) {
	var receipt string
	var err *Error
	done := make(chan struct{})
	go func() {
		defer close(done)
		receipt, err = call()
	}()

	select {
	case <-done:
		return receipt, err
	case <-ctx.Done():
		return "", TimedOut()
	}
}

func (p *Pool) open(s *Settings) (Client, *Error) {
	if p.ctx.Err() != nil {
		return nil, Failure(relay.AttemptInternal, "the node is shutting down")
	}

	client, err := p.kinds[destination.KindOf(s.Stored)](s)
	if err != nil {
		return nil, Failure(relay.AttemptInternal, err.Error())
	}
	return client, nil
}

// acquire returns the client of a webhook. The caller must release it.
func (p *Pool) acquire(s *Settings) (*pooled, *Error) {
	key := version{s.Webhook.Ordinal, s.Webhook.Version}
	p.mu.Lock()
	defer p.mu.Unlock()

	c := p.clients[key]
	if c == nil {
		client, err := p.open(s)
		if err != nil {
			return nil, err
		}

		c = &pooled{Client: client, key: key, close: sync.OnceFunc(client.Close)}
		c.idle = time.AfterFunc(idleTime, func() { p.closeIfIdle(c) })
		p.clients[key] = c
	}

	c.attempts++
	return c, nil
}

func (p *Pool) release(c *pooled) {
	p.mu.Lock()
	defer p.mu.Unlock()

	c.attempts--
	switch {
	case c.attempts > 0:
	case p.clients[c.key] == c:
		c.idle.Reset(idleTime)
	default:
		c.idle.Reset(0)
	}
}

// retire lets later attempts get a new client. The old one is closed after its last attempt.
func (p *Pool) retire(c *pooled) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.clients[c.key] == c {
		delete(p.clients, c.key)
	}
}

func (p *Pool) closeIfIdle(c *pooled) {
	p.mu.Lock()
	idle := c.attempts == 0
	if idle && p.clients[c.key] == c {
		delete(p.clients, c.key)
	}
	p.mu.Unlock()

	if idle {
		c.close()
	}
}

// Close closes all clients. Attempts in progress fail at once, and later ones send nothing.
func (p *Pool) Close() {
	p.cancel()

	p.mu.Lock()
	clients := p.clients
	p.clients = nil
	p.mu.Unlock()

	for _, c := range clients {
		c.idle.Stop()
		c.close()
	}
}
