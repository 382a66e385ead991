package wire

import (
	"bufio"
	"cmp"
	"net"
	"strconv"
	"time"

	"github.com/omnisales/edgerelay/relay"
)

const (
	// readBuffer is the size of the buffer for reading responses.
	readBuffer = 4 << 10
	// copyBody is the largest body that is copied after its header, to send both in one write. Larger bodies are sent
	// without a copy.
	copyBody = 16 << 10
)

// exchange is the memory that one attempt needs. It is reused by later attempts, and holds no reference to a request or
// connection between them.
type exchange struct {
	req             *Request
	resp            *Response
	start, deadline time.Time
	stream          bool // the connection is for another protocol than HTTP

	conn     *conn
	reusable bool  // the connection may carry another request
	complete bool  // the whole request was sent and the whole response read
	readErr  error // the error that ended reading

	sent    time.Time // when sending ended; zero before that
	sendErr error

	received    bool // at least one byte was received
	http11      bool // the response's version is HTTP/1.1
	malformed   bool // part of the response is malformed, so its end is not certain
	restLimited bool // limitRest has set the deadline

	out   []byte
	parts [2][]byte
	vec   net.Buffers
	in    *bufio.Reader // reads from the exchange itself
}

func newExchange() *exchange {
	x := &exchange{}
	x.in = bufio.NewReaderSize(x, readBuffer)
	return x
}

func (e *exchange) release() {
	e.req, e.resp, e.conn, e.readErr, e.sendErr = nil, nil, nil, nil, nil
	e.parts, e.vec = [2][]byte{}, nil
}

// Read reads from the connection and records errors.
func (e *exchange) Read(p []byte) (int, error) {
	if e.resp.Status != 0 && !e.restLimited {
		e.limitRest()
	}
	n, err := e.conn.rw.Read(p)
	e.received = e.received || n > 0
	if err != nil {
		e.readErr = err
	}
	return n, err
}

// run sends the request on c and reads the response. unanswered reports that the connection ended before a single byte
// was received, even of an interim response, or that a reused connection was not idle and nothing was sent.
func (e *exchange) run(c *conn) (err *relay.AttemptError, unanswered bool) {
	e.conn, e.reusable, e.complete, e.readErr = c, false, false, nil
	e.received, e.http11, e.malformed, e.restLimited = false, false, false, false
	e.sent, e.sendErr = time.Time{}, nil
	e.in.Reset(e)
	e.resp.Remote = c.remote
	if Ended(e.req.Lease) {
		return ErrNoLease, false
	}
	if err := c.raw.SetDeadline(e.deadline); err != nil {
		return ioError(err, "sending the request"), true
	}
	if e.resp.Reused && !c.sendIfIdle(e) {
		return nil, true
	}
	if e.sent.IsZero() {
		e.send()
	}
	if e.resp.Status == 0 {
		if e.sendErr != nil && isTimeout(e.sendErr) {
			return ioError(e.sendErr, "sending the request"), false
		}
		// A receiver may respond and close the connection before it has read the whole body. Then sending fails, but
		// there is a response.
		if _, err := e.in.Peek(1); err != nil {
			return ioError(e.readErr, "waiting for the answer"), !e.received && isEnd(e.readErr)
		}
		e.resp.FirstByte = time.Since(e.sent)
		if err := e.readStatus(); err != nil {
			return err, false
		}
	} else {
		e.resp.FirstByte = time.Since(e.sent)
	}
	whole := e.readHeader()
	if c.forwarder != nil {
		if err := c.forwarder.rejectOwnResponse(e.resp); err != nil {
			return err, false
		}
	}
	e.resp.Truncated = !whole
	if whole {
		f := readFraming(e.resp)
		atEnd := e.readBody(f)
		e.complete = atEnd && e.sendErr == nil
		e.reusable = e.complete && e.http11 && !e.malformed && !f.malformed && !f.close &&
			e.in.Buffered() == 0 && c.drained()
	}
	return nil, false
}

// send sends the request, and sets sent and sendErr.
func (e *exchange) send() {
	if len(e.req.Body) > longBody {
		defer e.readStatusEarly()()
	}
	e.sendErr = e.write()
	e.sent = time.Now()
}

// write writes the request with one call.
func (e *exchange) write() error {
	b := append(append(e.out[:0], cmp.Or(e.req.Method, "POST")...), ' ')
	if p := e.conn.forwarder; p != nil {
		b = p.appendHead(b, e.req)
	} else {
		b = append(b, e.req.target()...)
		b = append(b, " HTTP/1.1\r\n"...)
		b = append(b, e.req.HeaderLines...)
	}
	if e.req.Method != relay.MethodGet { // some servers refuse a GET that announces even an empty body
		b = append(b, "Content-Length: "...)
		b = strconv.AppendInt(b, int64(len(e.req.Body)), 10)
		b = append(b, "\r\n"...)
	}
	b = append(b, "\r\n"...)
	if len(e.req.Body) <= copyBody {
		b = append(b, e.req.Body...)
		e.out = b
		_, err := e.conn.rw.Write(b)
		return err
	}
	e.out = b
	e.parts = [2][]byte{b, e.req.Body}
	e.vec = e.parts[:]
	_, err := e.vec.WriteTo(e.conn.rw)
	return err
}
