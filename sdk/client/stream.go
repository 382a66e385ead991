package client

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"iter"
	"net/http"
	"net/url"
	"strings"
	"time"
)

// Message is one message of a stream: an accepted event or an attempt.
type Message struct {
	// Cursor is the position after this message, for StreamOptions.After.
	Cursor  string
	Event   *Event
	Attempt *Attempt
}

// StreamOptions selects the messages of a stream and its start.
type StreamOptions struct {
	// Kind is event or attempt. Default: both.
	Kind string
	// Event is an event type or a pattern such as order.*. Default: all.
	Event string
	// WebhookID selects the messages about one webhook.
	WebhookID string
	// After is the cursor of the last message that was received. Default: start now.
	After string
	// Lost, if not nil, is called with the reason whenever the connection was lost, before the client reconnects.
	Lost func(error)
}

// Stream returns events and attempts of the cluster as they happen. After a lost connection it resumes after the last
// message. It ends without an error when the context ends. If a node rejects the stream, or none ever responds, the
// last pair has the error.
func (c *Client) Stream(ctx context.Context, opt StreamOptions) iter.Seq2[*Message, error] {
	return func(yield func(*Message, error) bool) {
		s := stream{client: c, query: filters("kind", opt.Kind, "event", opt.Event, "webhook_id", opt.WebhookID), cursor: opt.After, yield: yield}
		for r := c.newRetrier(); ; {
			err := s.follow(ctx, r)
			if s.stopped || ctx.Err() != nil {
				return
			}
			if !err.Temporary() || !s.connected && !r.again(ctx, err, maxRetryAfter) {
				if ctx.Err() == nil {
					yield(nil, err)
				}
				return
			}
			if !s.connected {
				continue
			}
			if opt.Lost != nil {
				opt.Lost(err)
			}
			if s.heard {
				r.pauses = 0
			}
			r.failed(err)
			if !r.pause(ctx, max(min(time.Until(r.ready[r.at]), maxRetryAfter), s.retry)) {
				return
			}
		}
	}
}

// stream is the state of a Stream across its connections.
type stream struct {
	client    *Client
	query     url.Values
	cursor    string
	retry     time.Duration // reconnection delay that the node asks for
	connected bool          // at least once
	heard     bool          // received data on the last connection
	stopped   bool          // by the caller
	yield     func(*Message, error) bool
}

// follow reads from one connection until it ends, and returns the reason.
func (s *stream) follow(ctx context.Context, r *retrier) *Error {
	s.heard = false
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silent := time.AfterFunc(s.client.timeout, func() { cancel(errors.New("the stream fell silent")) })
	defer silent.Stop()
	k := call{server: r.server(), method: http.MethodGet, path: "/api/events/stream", query: s.query}
	req, err := s.client.request(ctx, k)
	if err != nil {
		return invalid(err)
	}
	req.Header.Set("Accept", "text/event-stream")
	req.Header.Set("Cache-Control", "no-cache")
	if s.cursor != "" {
		req.Header.Set("Last-Event-ID", s.cursor)
	}
	body, failure := s.client.open(req, &k)
	if failure != nil {
		return failure
	}
	defer body.Close()
	s.connected = true
	r.answered()
	silent.Reset(s.client.idle)
	if err := s.read(body, func() { silent.Reset(s.client.idle) }); err != nil {
		return connectionError(ctx, err)
	}
	return nil
}

func connectionError(ctx context.Context, err error) *Error {
	var e *Error
	if errors.As(err, &e) {
		return e
	}
	if cause := context.Cause(ctx); cause != nil {
		err = cause
	}
	return unreachable(err)
}

var errDropped = errors.New("the node dropped the stream: this reader was too slow, or the node is stopping")

// read parses the lines of a stream. An empty line ends a message. It returns nil when the caller stops the iteration.
func (s *stream) read(r io.Reader, alive func()) error {
	in := bufio.NewReaderSize(r, 64<<10)
	var m sseMessage
	for {
		line, err := in.ReadString('\n')
		if err == io.EOF {
			err = io.ErrUnexpectedEOF // the server never ends a stream regularly
		}
		if err != nil {
			return err
		}
		alive()
		s.heard = true
		if line = strings.TrimRight(line, "\r\n"); line != "" {
			m.field(line)
			continue
		}
		if m.retry > 0 {
			s.retry = m.retry
		}
		if err := s.message(&m); err != nil || s.stopped {
			return err
		}
		m = sseMessage{}
	}
}

// message passes a message to the caller. The cursor advances after the caller has processed it.
func (s *stream) message(m *sseMessage) error {
	cursor := s.cursor
	if m.hasID {
		cursor = m.id
	}
	out := &Message{Cursor: cursor}
	switch m.event {
	case "event":
		out.Event = &Event{Answer: Answer{Raw: bytes.Clone(m.data.Bytes())}}
		if err := decode(out.Event.Raw, out.Event); err != nil {
			return err
		}
	case "attempt":
		out.Attempt = &Attempt{Answer: Answer{Raw: bytes.Clone(m.data.Bytes())}}
		if err := decode(out.Attempt.Raw, out.Attempt); err != nil {
			return err
		}
	}
	if out.Event != nil || out.Attempt != nil {
		s.stopped = !s.yield(out, nil)
	}
	s.cursor = cursor
	if m.event == "dropped" {
		return errDropped
	}
	return nil
}

// sseMessage is one message of a text/event-stream.
type sseMessage struct {
	event string
	id    string
	hasID bool
	data  bytes.Buffer
	retry time.Duration
}

func (m *sseMessage) field(line string) {
	name, value, _ := strings.Cut(line, ":")
	value = strings.TrimPrefix(value, " ")
	switch name { // "" is a comment, sent as a heartbeat
	case "event":
		m.event = value
	case "id":
		m.id, m.hasID = value, !strings.Contains(value, "\x00")
	case "data":
		if m.data.Len() > 0 {
			m.data.WriteByte('\n')
		}
		m.data.WriteString(value)
	case "retry":
		var ms int64
		if json.Unmarshal([]byte(value), &ms) == nil && ms > 0 && ms < maxRetryAfter.Milliseconds() {
			m.retry = time.Duration(ms) * time.Millisecond
		}
	}
}
