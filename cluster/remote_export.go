package cluster

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/cluster/mux"
)

// An export of another node's replica uses a connection of its own, like a snapshot:
//
//  1. The reader sends a frame with the group's id.
//  2. The other node opens the export and answers with its applied index.
//  3. The reader asks for the data, at any later time.
//  4. The other node sends frames of data (snapshot_frames.go). The last one has the kind exportEnd.

const (
	// exportOpenTimeout limits how long opening may take. The replica may have to catch up first.
	exportOpenTimeout = 30 * time.Second
	// exportStepTimeout limits how long one read or write may take. Slow consumers of the export need less.
	exportStepTimeout = 2 * time.Minute
)

// SetExportBarrier sets a function that runs before a group is exported to another node. It returns when the local
// replica contains everything that was committed at the time of the call, or returns an error if that node must not
// have the group's data.
func (n *Node) SetExportBarrier(caughtUp func(ctx context.Context, to string, id GroupID) error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.exportBarrier = caughtUp
}

// RemoteExport opens an export of another node's replica. It contains everything that was committed at the time of the
// call.
func (n *Node) RemoteExport(ctx context.Context, node string, id GroupID) (*Export, error) {
	c, err := n.mesh.Stream(ctx, node, "")
	if err != nil {
		return nil, err
	}
	stop := context.AfterFunc(ctx, func() { _ = c.Close() })
	applied, err := requestExport(c, id)
	if !stop() || err != nil {
		return nil, errors.Join(err, ctx.Err(), c.Close())
	}

	conn := deadlineConn{c, exportStepTimeout}
	return &Export{Group: id, Applied: applied, from: &remoteReader{c: conn, stream: frameDecoder{frames: conn}}}, nil
}

func requestExport(c net.Conn, id GroupID) (applied uint64, err error) {
	if err := c.SetDeadline(time.Now().Add(exportOpenTimeout)); err != nil {
		return 0, err
	}
	if err := mux.WriteFrame(c, exportRequest, binary.BigEndian.AppendUint32(make([]byte, mux.Headroom), uint32(id))); err != nil {
		return 0, fmt.Errorf("ask for group %d: %w", id, err)
	}
	_, body, err := readAnswer(c)
	if err != nil {
		return 0, err
	}
	f := codec.NewReader(body)
	applied = f.Uint()
	return applied, endMessage(&f)
}

// remoteReader reads an export that another node sends.
type remoteReader struct {
	c       net.Conn
	started bool
	stream  frameDecoder
}

func (r *remoteReader) Read(p []byte) (int, error) {
	if !r.started {
		r.started = true
		if err := mux.WriteFrame(r.c, exportRequest, make([]byte, mux.Headroom)); err != nil {
			return 0, fmt.Errorf("ask for a group of another node: %w", err)
		}
	}

	n, err := r.stream.Read(p)
	if err != nil && err != io.EOF {
		err = fmt.Errorf("read a group of another node: %w", err)
	}
	return n, err
}

func (r *remoteReader) Close() error { return r.c.Close() }

// serveExport sends a group's state to another node that has asked for it.
func (n *Node) serveExport(to mux.Peer, c net.Conn, body []byte) error {
	if len(body) != 4 {
		return errMessage
	}
	e, err := n.openExportFor(to, GroupID(binary.BigEndian.Uint32(body)))
	if err != nil {
		return err
	}
	defer e.Close()

	conn := deadlineConn{c, exportStepTimeout}
	if err := mux.WriteFrame(conn, answerOK, binary.AppendUvarint(make([]byte, mux.Headroom), e.Applied)); err != nil {
		return err
	}
	if err := c.SetReadDeadline(time.Time{}); err != nil { // the reader may first spend hours on something else
		return err
	}
	if _, _, err := mux.ReadFrame(c); err != nil {
		return err
	}

	_, err = io.CopyBuffer(onlyWriter{conn}, e, make([]byte, streamChunk))
	return err
}

// openExportFor opens an export that consists of the frames for another node.
func (n *Node) openExportFor(to mux.Peer, id GroupID) (*Export, error) {
	n.mu.Lock()
	caughtUp := n.exportBarrier
	n.mu.Unlock()
	g := n.Group(id)
	if g == nil || caughtUp == nil {
		return nil, fmt.Errorf("node %q has no replica of group %d", n.opt.NodeID, id)
	}
	ctx, cancel := context.WithTimeout(n.ctx, exportOpenTimeout)
	defer cancel()
	if err := caughtUp(ctx, to.Node, id); err != nil {
		return nil, err
	}

	e, err := g.exportAs(func(s *sender) io.ReadCloser { return g.inFrames(s) })
	if err == nil && n.Group(id) != g { // the replica's data may have been deleted before the export was opened
		return nil, errors.Join(fmt.Errorf("node %q has no replica of group %d any more", n.opt.NodeID, id), e.Close())
	}
	return e, err
}
