package cluster

import (
	"bytes"
	"errors"
	"io"
	"slices"

	"github.com/omnisales/edgerelay/cluster/compression"
	"github.com/omnisales/edgerelay/cluster/mux"
)

// Kinds of frames on the connection of a snapshot or an export.
const (
	answerOK = iota + 1 // also a plain part of a stream, and raft's request before a stream without frames
	answerError
	exportRequest
	exportEnd
	framedSnapshot // raft's request before a stream in frames
	compressedPart
)

// frameEncoder reads the stream of a group's state (snapshot_stream.go) as a sequence of frames.
type frameEncoder struct {
	stream *sender
	frame  []byte // begins with mux.Headroom
	unread bytes.Buffer
	ended  bool // the last frame is encoded
}

// inFrames returns the frames of a stream that has not been read yet. Closing the result closes the stream.
func (g *Group) inFrames(stream *sender) io.ReadCloser {
	if machine, ok := g.machine.(Compressible); ok {
		stream.ownerOf = machine.RowOwners(View{g.id, stream.snapshot})
	}
	return &frameEncoder{stream: stream, frame: make([]byte, mux.Headroom)}
}

func (e *frameEncoder) Read(p []byte) (int, error) {
	if e.unread.Len() == 0 {
		if err := e.encodeChunk(); err != nil {
			return 0, err
		}
	}
	return e.unread.Read(p)
}

func (e *frameEncoder) encodeChunk() error {
	chunk, spans, err := e.stream.nextChunk()
	if err == io.EOF && !e.ended {
		e.ended = true
		return mux.WriteFrame(&e.unread, exportEnd, e.frame[:mux.Headroom])
	}
	if err != nil {
		return err
	}

	if len(spans) > 0 && len(chunk) <= mux.MaxBody {
		e.frame = compression.Append(e.frame[:mux.Headroom], chunk, spans)
		if len(e.frame) < len(chunk) {
			return mux.WriteFrame(&e.unread, compressedPart, e.frame)
		}
	}

	for part := range slices.Chunk(chunk, mux.MaxBody) {
		e.frame = append(e.frame[:mux.Headroom], part...)
		if err := mux.WriteFrame(&e.unread, answerOK, e.frame); err != nil {
			return err
		}
	}
	return nil
}

func (e *frameEncoder) Close() error { return e.stream.Close() }

// frameDecoder reads the stream that a frameEncoder has encoded. The last frame has the kind exportEnd.
type frameDecoder struct {
	frames io.Reader
	unread []byte
	err    error // returned after unread
}

func (d *frameDecoder) Read(p []byte) (int, error) {
	for len(d.unread) == 0 {
		if d.err != nil {
			return 0, d.err
		}
		d.unread, d.err = d.decodeFrame()
	}

	n := copy(p, d.unread)
	d.unread = d.unread[n:]
	return n, nil
}

func (d *frameDecoder) decodeFrame() ([]byte, error) {
	kind, body, err := readAnswer(d.frames)
	switch {
	case err == io.EOF:
		return nil, io.ErrUnexpectedEOF
	case err != nil:
		return nil, err
	case kind == compressedPart:
		return compression.Decode(body, mux.MaxBody)
	case kind == exportEnd:
		return body, io.EOF
	}
	return body, nil
}

// readAnswer reads a frame, and returns one of the kind answerError as an error.
func readAnswer(r io.Reader) (kind byte, body []byte, err error) {
	kind, body, err = mux.ReadFrame(r)
	if err == nil && kind == answerError {
		err = errors.New(string(body))
	}
	return kind, body, err
}
