package wire

import (
	"bufio"
	"net"
	"strconv"
	"time"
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

func (x *exchange) release() {
	x.req, x.resp, x.conn, x.readErr, x.sendErr = nil, nil, nil, nil, nil
	x.parts, x.vec = [2][]byte{}, nil
}

// Read reads from the connection and records errors.
func (x *exchange) Read(p []byte) (int, error) {
	if x.resp.Status != 0 && !x.restLimited {
		x.limitRest()
	}
	n, err := x.conn.rw.Read(p)
	x.received = x.received || n > 0
	if err != nil {
		x.readErr = err
	}
	return n, err
}

// run sends the request on c and reads the response. unanswered reports that the connection ended before a single byte
// was received, even of an interim response, or that a reused connection was not idle and nothing was sent.
func (x *exchange) run(c *conn) (err *Error, unanswered bool) {
	x.conn, x.reusable, x.complete, x.readErr = c, false, false, nil
	x.received, x.http11, x.malformed, x.restLimited = false, false, false, false
	x.sent, x.sendErr = time.Time{}, nil
	x.in.Reset(x)
	x.resp.Remote = c.remote
	if err := c.raw.SetDeadline(x.deadline); err != nil {
		return ioError(err, "sending the request"), true
	}
	if x.resp.Reused && !c.sendIfIdle(x) {
		return nil, true
	}
	if x.sent.IsZero() {
		x.send()
	}
	if x.resp.Status == 0 {
		if x.sendErr != nil && isTimeout(x.sendErr) {
			return ioError(x.sendErr, "sending the request"), false
		}
		// A receiver may respond and close the connection before it has read the whole body. Then sending fails, but
		// there is a response.
		if _, err := x.in.Peek(1); err != nil {
			return ioError(x.readErr, "waiting for the answer"), !x.received && isEnd(x.readErr)
		}
		x.resp.FirstByte = time.Since(x.sent)
		if err := x.readStatus(); err != nil {
			return err, false
		}
	} else {
		x.resp.FirstByte = time.Since(x.sent)
	}
	whole := x.readHeader()
	if c.forwarder != nil {
		if err := c.forwarder.rejectOwnAnswer(x.resp); err != nil {
			return err, false
		}
	}
	x.resp.Truncated = !whole
	if whole {
		f := readFraming(x.resp)
		atEnd := x.readBody(f)
		x.complete = atEnd && x.sendErr == nil
		x.reusable = x.complete && x.http11 && !x.malformed && !f.malformed && !f.close &&
			x.in.Buffered() == 0 && c.drained()
	}
	return nil, false
}

// send sends the request, and sets sent and sendErr.
func (x *exchange) send() {
	if len(x.req.Body) > longBody {
		defer x.readStatusEarly()()
	}
	x.sendErr = x.write()
	x.sent = time.Now()
}

// write writes the request with one call.
func (x *exchange) write() error {
	b := append(x.out[:0], "POST "...)
	if p := x.conn.forwarder; p != nil {
		b = p.appendHead(b, x.req)
	} else {
		b = append(b, x.req.Target.RequestURI...)
		b = append(b, " HTTP/1.1\r\n"...)
		b = append(b, x.req.HeaderLines...)
	}
	b = append(b, "Content-Length: "...)
	b = strconv.AppendInt(b, int64(len(x.req.Body)), 10)
	b = append(b, "\r\n\r\n"...)
	if len(x.req.Body) <= copyBody {
		b = append(b, x.req.Body...)
		x.out = b
		_, err := x.conn.rw.Write(b)
		return err
	}
	x.out = b
	x.parts = [2][]byte{b, x.req.Body}
	x.vec = x.parts[:]
	_, err := x.vec.WriteTo(x.conn.rw)
	return err
}
