package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/bench"
)

// listenCmd runs the stream readers of streamsCmd in a separate process. GET / returns what they received. POST /
// lets the stalled readers continue.
type listenCmd struct {
	Target  string `required:""`
	Streams int    `required:""`
	Stalled int
	Events  int `required:""`
}

// listenSeen counts what all streams received. The latencies are those of the healthy readers.
type listenSeen struct {
	Messages    int64
	Doubled     int64
	Bytes       int64
	Reconnected int64
	P50MS       float64
	P99MS       float64
	Failure     string
}

type streamListener struct {
	cmd    *listenCmd
	host   string
	resume chan struct{} // closed when the stalled readers may read

	messages, doubled, bytes, reconnected atomic.Int64
	late                                  [60_000]atomic.Int64 // number of messages by latency in milliseconds
	failure                               atomic.Pointer[string]
}

// Run opens the streams, prints its own address, and ends with ctx.
func (c *listenCmd) Run(ctx context.Context) error {
	u, err := url.Parse(c.Target)
	if err != nil {
		return err
	}
	b := &streamListener{cmd: c, host: u.Host, resume: make(chan struct{})}
	var wg sync.WaitGroup
	defer wg.Wait()
	for i := range c.Streams {
		s := &streamReader{b: b, seen: make([]uint64, (c.Events+63)/64), stalled: i < c.Stalled}
		if err := s.connect(ctx); err != nil {
			return err
		}
		wg.Go(func() {
			if text := s.run(ctx).Error(); ctx.Err() == nil {
				b.failure.Store(&text)
			}
		})
	}
	server := &http.Server{Handler: b, ReadHeaderTimeout: time.Second}
	defer server.Close()
	return bench.Listen(ctx, server.Serve)
}

func (l *streamListener) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Method == http.MethodPost {
		close(l.resume)
		return
	}
	s := listenSeen{Messages: l.messages.Load(), Doubled: l.doubled.Load(), Bytes: l.bytes.Load(), Reconnected: l.reconnected.Load()}
	if text := l.failure.Load(); text != nil {
		s.Failure = *text
	}
	total := int64(0)
	for i := range l.late {
		total += l.late[i].Load()
	}
	sum := int64(0)
	for i := range l.late {
		before := sum
		sum += l.late[i].Load()
		if before <= total/2 {
			s.P50MS = float64(i)
		}
		if before <= total*99/100 {
			s.P99MS = float64(i)
		}
	}
	_ = json.NewEncoder(w).Encode(s) // to ourselves
}

// streamReader is one reader.
type streamReader struct {
	b       *streamListener
	conn    net.Conn
	in      *bufio.Reader
	last    []byte // id of the last complete message
	id      []byte // id of the message that is being read
	seen    []uint64
	count   int
	stalled bool
}

// connect opens the stream after the last complete message, or at the present if there is none.
func (s *streamReader) connect(ctx context.Context) (err error) {
	var d net.Dialer
	if s.conn, err = d.DialContext(ctx, "tcp", s.b.host); err != nil {
		return err
	}
	if s.stalled { // otherwise the kernel would buffer megabytes for the stalled reader
		if err = s.conn.(*net.TCPConn).SetReadBuffer(32 << 10); err != nil {
			return err
		}
	}
	context.AfterFunc(ctx, func() { s.conn.Close() })
	if _, err = fmt.Fprintf(s.conn, "GET /api/events/stream?kind=event&last_event_id=%s HTTP/1.1\r\nHost: localhost\r\n\r\n", s.last); err != nil {
		return err
	}
	s.in = bufio.NewReaderSize(s.conn, 32<<10)
	for {
		line, err := s.in.ReadSlice('\n')
		if err != nil {
			return err
		}
		if bytes.HasPrefix(line, []byte("HTTP/1.1 ")) && !bytes.HasPrefix(line, []byte("HTTP/1.1 200")) {
			return fmt.Errorf("a stream was refused: %s", line)
		}
		if string(line) == "retry: 1000\n" {
			return nil
		}
	}
}

// run reads, and reconnects if necessary, until the stream ends for good.
func (s *streamReader) run(ctx context.Context) error {
	if s.stalled {
		select {
		case <-s.b.resume:
		case <-ctx.Done():
		}
	}
	for {
		err := s.read()
		if s.count == s.b.cmd.Events || !s.stalled {
			return err
		}
		if !errors.Is(err, io.EOF) && !errors.Is(err, syscall.ECONNRESET) {
			return err
		}
		s.conn.Close()
		s.b.reconnected.Add(1)
		if err := s.connect(ctx); err != nil {
			return err
		}
	}
}

func (s *streamReader) read() error {
	for {
		line, err := s.in.ReadSlice('\n')
		if err != nil {
			return err
		}
		s.b.bytes.Add(int64(len(line)))
		if id, ok := bytes.CutPrefix(line, []byte("id: ")); ok {
			s.id = append(s.id[:0], id[:len(id)-1]...)
		} else if data, ok := bytes.CutPrefix(line, []byte(`data: {"id":"`)); ok {
			if err := s.message(data); err != nil {
				return err
			}
		}
	}
}

func (s *streamReader) message(data []byte) error {
	s.last = append(s.last[:0], s.id...)
	id, _, _ := bytes.Cut(data, []byte(`"`))
	n, due, err := bench.ParseEventID(string(id))
	if err != nil || n >= s.b.cmd.Events {
		return fmt.Errorf("received an event that was not published: %q", data)
	}
	if s.seen[n/64]&(1<<(n%64)) != 0 {
		s.b.doubled.Add(1)
	}
	s.seen[n/64] |= 1 << (n % 64)
	s.count++
	s.b.messages.Add(1)
	if !s.stalled {
		ms := (time.Now().UnixMicro() - due) / 1000
		s.b.late[min(max(ms, 0), int64(len(s.b.late)-1))].Add(1)
	}
	return nil
}
