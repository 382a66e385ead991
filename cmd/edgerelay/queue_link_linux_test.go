//go:build slow

package main

import (
	"io"
	"net"
	"sync"
	"testing"

	"github.com/omnisales/edgerelay/relay/server/servertest"
)

// brokerLink is the network between a node and a broker.
type brokerLink struct {
	net.Listener

	mu    sync.Mutex
	open  []*linkedConn
	total int
}

type linkedConn struct {
	gate  sync.Mutex // locked while the connection is held
	ended chan struct{}
}

func newBrokerLink(t *testing.T) *brokerLink {
	return &brokerLink{Listener: servertest.Listen(t, "127.0.0.1:0")}
}

// leadTo starts to pass connections on.
func (l *brokerLink) leadTo(address string) {
	go func() {
		for node, err := l.Accept(); err == nil; node, err = l.Accept() {
			c := &linkedConn{ended: make(chan struct{})}
			l.mu.Lock()
			l.open = append(l.open, c)
			l.total++
			l.mu.Unlock()

			go c.pass(node, address)
		}
	}()
}

func (c *linkedConn) pass(node net.Conn, address string) {
	defer close(c.ended)
	defer node.Close()

	broker, err := net.Dial("tcp", address)
	if err != nil {
		return
	}
	defer broker.Close()

	go func() {
		defer broker.(*net.TCPConn).CloseWrite()
		buffer := make([]byte, 64<<10)
		for n, err := node.Read(buffer); err == nil; n, err = node.Read(buffer) {
			c.gate.Lock()
			broker.Write(buffer[:n])
			c.gate.Unlock()
		}
	}()
	io.Copy(node, broker)
	io.Copy(io.Discard, broker)
}

// hold delays what the node sends on the connections that are open now, even beyond their end. release delivers it, and
// waits until the node has closed them and the broker has answered.
func (l *brokerLink) hold() (release func()) {
	l.mu.Lock()
	held := l.open
	l.open = nil
	l.mu.Unlock()

	for _, c := range held {
		c.gate.Lock()
	}
	return func() {
		for _, c := range held {
			c.gate.Unlock()
		}
		for _, c := range held {
			<-c.ended
		}
	}
}

func (l *brokerLink) connections() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.total
}
