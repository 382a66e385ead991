package stream

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"go.uber.org/goleak"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/internal/query"
	"github.com/omnisales/edgerelay/relay/internal/replica"
	"github.com/omnisales/edgerelay/relay/internal/replica/replicatest"
	"github.com/omnisales/edgerelay/relay/internal/state/partitionstate"
	"github.com/omnisales/edgerelay/relay/webhooks/registry"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// stack is a node's state with a hub. All deliveries succeed.
type stack struct {
	*replicatest.Instance
	t   testing.TB
	hub *Hub
}

func openStack(t testing.TB, fs vfs.FS, change func(*Options)) *stack {
	t.Helper()
	s, webhooks := &stack{t: t}, registry.New()
	opt := Options{Partitions: runFunc(s.run), Registry: webhooks, Encoder: plain{}, MaxStreams: 200, OneTenant: func() bool { return false }, RingBytes: 1 << 20, TotalBytes: 4 << 20, CursorCodec: veil(), Logger: slog.New(slog.DiscardHandler)}
	change(&opt)
	s.hub = New(opt)
	s.Instance = replicatest.OpenServiceWith(t, fs, func(o *replica.Options, c *replica.Consumers) {
		o.Registry, o.Logger, c.OnApplied = webhooks, opt.Logger, s.hub.Notify
	})
	replicatest.Eventually(t, func() bool { return s.Service.Cluster.Ready() == nil })
	return s
}

// runFunc implements query.Cluster.
type runFunc func(context.Context, query.Runner, any, query.Scope) (query.Results[any], error)

func (f runFunc) Run(ctx context.Context, q query.Runner, args any, scope query.Scope) (query.Results[any], error) {
	return f(ctx, q, args, scope)
}

func (s *stack) run(ctx context.Context, q query.Runner, args any, scope query.Scope) (query.Results[any], error) {
	return s.Service.Partitions.Run(ctx, q, args, scope)
}

func (s *stack) close() {
	s.hub.Close()
	s.Close(s.t)
}

// plain encodes the properties that the tests compare.
type plain struct{}

func (plain) Event(dst []byte, e *relay.Event) ([]byte, error) {
	return fmt.Appendf(dst, `{"store":%d,"what":%q,"type":%q,"data":%s}`, e.Tenant, e.ID, e.Type, e.Data), nil
}

func (plain) Attempt(dst []byte, a *relay.Attempt, _ []byte, e *relay.Event) ([]byte, error) {
	return fmt.Appendf(dst, `{"store":%d,"what":"%s at %d","type":%q}`, e.Tenant, a.EventID, a.Webhook, a.EventType), nil
}

// publish accepts one event per id for a tenant and sends them to the webhooks.
func (s *stack) publish(tenant uint32, eventType string, ids []string, webhooks ...uint32) {
	s.t.Helper()
	var events []partitionstate.NewEvent
	for _, id := range ids {
		e := &relay.Event{Tenant: tenant, ID: id, Type: eventType, CreatedAt: 1, Data: []byte(`{"pad":"` + strings.Repeat("x", 100) + `"}`)}
		for _, w := range webhooks {
			e.Targets = append(e.Targets, relay.Target{Webhook: w, Revision: 1})
		}
		events = append(events, partitionstate.NewEvent{Event: e})
	}
	s.Accept(s.t, events)
}

// message has the properties of a received message that the tests compare.
type message struct {
	id, event string
	Store     uint32
	What      string
	Type      string
	Reason    string
}

// listener is the client of a stream.
type listener struct {
	conn net.Conn
	in   *bufio.Reader
	done chan struct{} // closed when the server side has ended
}

// listen opens a stream over a pipe. A pipe has no buffer, so the server writes as fast as the test reads.
func (s *stack) listen(q Request) *listener {
	s.t.Helper()
	serve, err := s.hub.Subscribe(q)
	if err != nil {
		s.t.Fatal(err)
	}
	server, client := net.Pipe()
	l := &listener{client, bufio.NewReader(client), make(chan struct{})}
	go func() {
		defer close(l.done)
		defer server.Close()
		serve(server, nil)
	}()
	return l
}

func (l *listener) close() {
	l.conn.Close()
	<-l.done
}

// next returns the next block. Comments and blocks with only an id have no event.
func (l *listener) next() (m message, err error) {
	for {
		line, err := l.in.ReadString('\n')
		if err != nil {
			return m, err
		}
		name, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), ": ")
		switch {
		case line == "\n":
			return m, nil
		case name == "id":
			m.id = value
		case name == "event":
			m.event = value
		case name == "data":
			if err := json.Unmarshal([]byte(value), &m); err != nil {
				return m, fmt.Errorf("%q: %w", value, err)
			}
		}
	}
}

// messages reads n messages, or fewer if the stream ends. It fails if a message takes more than a minute.
func (l *listener) messages(n int) (out []message, err error) {
	for len(out) < n {
		_ = l.conn.SetReadDeadline(time.Now().Add(time.Minute)) // a closed connection reports its error when it is read
		m, err := l.next()
		if err == io.EOF || err == io.ErrClosedPipe {
			return out, nil
		}
		if err != nil {
			return out, err
		}
		if m.event != "" {
			out = append(out, m)
		}
	}
	return out, nil
}

// begun waits for the first line, which the server sends when the stream has started.
func (l *listener) begun(t testing.TB) *listener {
	t.Helper()
	if line, err := l.in.ReadString('\n'); line != "retry: 1000\n" {
		t.Fatalf("the stream begins with %q: %v", line, err)
	}
	return l
}
