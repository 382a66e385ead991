package web

import (
	"bytes"
	"io"
	"time"

	"github.com/valyala/fasthttp"

	"github.com/omnisales/edgerelay/relay/internal/api/budget"
)

const (
	// OwnBuffer is the size of the buffer that each connection has for a body. The rest needs the node's budget.
	OwnBuffer = 16 << 10
	// BodyTime is how long a larger body may take to arrive, without the waits for the budget.
	BodyTime = 30 * time.Second
)

// ReadBody reads the body from the connection, so that PostBody returns it. It is the first step of every request,
// which must end with ReleaseBody. After an error the body is empty, and the connection is closed after the response.
func (r *Request) ReadBody(limit int, from budget.Sender) error {
	stream := r.RequestBodyStream()
	length := r.Request.Header.ContentLength()
	if stream == nil && length <= len(r.PostBody()) {
		return nil
	}

	_ = r.Request.CloseBodyStream() // only detaches it; otherwise PostBody would read it without a limit
	buffer := r.Request.SwapBody(nil)

	r.sender = from
	body, err := r.readAll(stream, buffer, length, limit)
	if err != nil {
		r.SetConnectionClose()
		Drain(r.RequestCtx)
		return err
	}

	r.Request.SwapBody(body)
	if len(body) == 0 {
		r.Request.Header.SetContentLength(0) // it may have been chunked
	}
	return nil
}

// readAll reads a body, in the connection's buffer if it fits. length is negative if it is unknown. stream is nil if
// the body was refused for its length.
func (r *Request) readAll(stream io.Reader, buffer []byte, length, limit int) ([]byte, error) {
	if length > limit || stream == nil {
		return nil, fasthttp.ErrBodyTooLarge
	}

	end := length
	if length < 0 {
		end = limit + 1
	}

	first := min(end, OwnBuffer)
	if cap(buffer) < first {
		buffer = make([]byte, first)
	}
	body, err := fill(stream, buffer[:first])
	if err == nil && len(body) < end {
		body, err = r.readPieces(stream, body, end)
	}

	switch {
	case err != nil && err != io.EOF:
		return nil, err
	case len(body) > limit:
		return nil, fasthttp.ErrBodyTooLarge
	case len(body) < length:
		return nil, io.ErrUnexpectedEOF
	}
	return body, nil
}

// readPieces continues a body until it has end bytes, or the stream ends. It takes each piece from the budget first.
func (r *Request) readPieces(stream io.Reader, first []byte, end int) ([]byte, error) {
	claim := r.Claim()
	defer claim.Arrived()

	began := time.Now()
	pieces := [][]byte{first}
	for read := len(first); read < end; {
		size := min(read, budget.MaxPiece, end-read)
		waited := claim.Waited()
		if err := claim.Take(size, end-read); err != nil {
			return nil, err
		}
		if claim.Waited() > waited {
			_ = r.Conn().SetReadDeadline(began.Add(BodyTime + claim.Waited())) // the read reports a closed connection
		}

		piece, err := fill(stream, make([]byte, size))
		pieces = append(pieces, piece)
		read += len(piece)
		if err == io.EOF {
			break
		}
		if err != nil {
			return nil, err
		}
	}
	return bytes.Join(pieces, nil), nil
}

// fill reads until a buffer is full, and returns the part that it has filled. Unlike io.ReadFull, it reports the end of
// the stream as io.EOF, because io.ErrUnexpectedEOF means that a chunk was cut off.
func fill(stream io.Reader, buffer []byte) ([]byte, error) {
	for filled := 0; filled < len(buffer); {
		n, err := stream.Read(buffer[filled:])
		filled += n
		if err != nil {
			return buffer[:filled], err
		}
	}
	return buffer, nil
}

// Claim returns what the request has of the node's budget for bodies.
func (r *Request) Claim() *budget.Claim {
	if r.claim == nil {
		conn := r.Conn()
		r.claim = r.Node.Bodies.NewClaim(r.sender, func() { _ = conn.SetReadDeadline(time.Now()) })
	}
	return r.claim
}

// ReleaseBody returns the memory of the body.
func (r *Request) ReleaseBody() {
	r.Request.ReleaseBody(OwnBuffer)
	if r.claim != nil {
		r.claim.Release()
	}
}

// Drain makes a request's connection read the rest of the request when it is closed.
func Drain(ctx *fasthttp.RequestCtx) {
	if c, ok := ctx.Conn().(interface{ DrainOnClose() }); ok {
		c.DrainOnClose()
	}
}
