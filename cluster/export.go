package cluster

import (
	"errors"
	"io"
	"sync"
	"time"
)

// Export is a stream (snapshot_stream.go) of a group's state at the time when the export was opened. The database keeps
// that version on disk until Close. Close may be called more than once, and from another goroutine than Read.
type Export struct {
	Group   GroupID
	Applied uint64 // the last entry that it contains
	State   View   // the exported state, until Close. Only a local export has it.
	from    io.ReadCloser
}

// Export opens a stream of this replica's state, which may lag behind the leader's.
func (g *Group) Export() (*Export, error) {
	return g.exportAs(func(s *sender) io.ReadCloser { return s })
}

// exportAs is Export with another encoding of the stream.
func (g *Group) exportAs(encode func(*sender) io.ReadCloser) (*Export, error) {
	snapshot := g.node.state.NewSnapshot()
	view := View{g.id, snapshot}
	a, err := readApplied(view)
	if err != nil {
		return nil, errors.Join(err, snapshot.Close())
	}
	s, err := newSender(g.id, snapshot)
	if err != nil {
		return nil, errors.Join(err, snapshot.Close())
	}
	return &Export{g.id, a.index, view, &halfSpeedReader{s: encode(s)}}, nil
}

func (e *Export) Read(p []byte) (int, error) { return e.from.Read(p) }

// Close releases the exported version of the state.
func (e *Export) Close() error { return e.from.Close() }

// halfSpeedReader pauses for as long as it reads, because exports share the disk and the CPU with requests.
type halfSpeedReader struct {
	mu sync.Mutex
	s  io.ReadCloser // nil after Close
}

func (r *halfSpeedReader) Read(p []byte) (int, error) {
	began := time.Now()
	n, err := r.read(p)
	time.Sleep(time.Since(began))
	return n, err
}

func (r *halfSpeedReader) read(p []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.s == nil {
		return 0, errStopped
	}
	return r.s.Read(p)
}

func (r *halfSpeedReader) Close() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.s == nil {
		return nil
	}
	s := r.s
	r.s = nil
	return s.Close()
}
