package kafka

import (
	"bytes"
	"context"
	"encoding/binary"
	"net"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/omnisales/edgerelay/relay/internal/deliver/broker"
	"github.com/omnisales/edgerelay/relay/internal/deliver/wire"
)

// producing has the messages that the producers hold. A producer connects, logs in and retries by itself, so a
// message's lease can only be checked when a request is written to a connection. The zero value is ready for use.
type producing struct {
	mu       sync.Mutex
	messages map[*broker.Message]context.CancelFunc
}

// add returns the context of a message's record. The caller must call remove when the producer has finished it.
func (p *producing) add(ctx context.Context, m *broker.Message) (_ context.Context, remove func()) {
	ctx, cancel := context.WithCancel(ctx)

	p.mu.Lock()
	defer p.mu.Unlock()

	if p.messages == nil {
		p.messages = map[*broker.Message]context.CancelFunc{}
	}
	p.messages[m] = cancel

	return ctx, func() {
		cancel()

		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.messages, m)
	}
}

// withdraw reports whether a request, which is not compressed, has a message whose lease has ended. If so, it cancels
// all messages of the request, because a producer gives up a batch only for its first record. The pool tries the others
// again.
func (p *producing) withdraw(request []byte) (found bool) {
	p.mu.Lock()
	defer p.mu.Unlock()

	has := func(m *broker.Message) bool { // a body may be empty, and the id is in a header
		return bytes.Contains(request, m.Body) && bytes.Contains(request, []byte(m.EventID))
	}

	for m := range p.messages {
		found = found || wire.Ended(m.Lease) && has(m)
	}
	if !found {
		return false
	}

	for m, cancel := range p.messages {
		if has(m) {
			cancel()
		}
	}
	return true
}

// leasedConn is a connection that writes no message whose lease has ended.
type leasedConn struct {
	net.Conn
	producing *producing
}

// Write gets a whole request, which starts with its size and its kind.
func (c leasedConn) Write(request []byte) (int, error) {
	produces := len(request) > 6 && kmsg.Key(binary.BigEndian.Uint16(request[4:])) == kmsg.Produce
	if produces && c.producing.withdraw(request) {
		return 0, net.ErrClosed
	}
	return c.Conn.Write(request)
}
