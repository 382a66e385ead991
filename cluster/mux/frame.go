package mux

import (
	"bufio"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"net"
	"slices"
	"time"
)

// A connection starts with magic and a handshake message from the dialling end, which the other end answers with its
// own handshake message. After that, both send frames: length of the part covered by the checksum (4 bytes, big
// endian), CRC-32C (4), kind (1), id (8), body. An answer has the id of its request.
const (
	magic = "edgerelay cluster\n"
	// Headroom is the number of bytes that callers must reserve at the start of a frame's buffer, for its header.
	Headroom = 17
	// MaxBody is the maximum size of a frame's body.
	MaxBody = 4 << 20
)

// Kinds of frames. Kinds from 1 to kindAnswer-1 are requests defined by the application.
const (
	kindPing    = 0
	kindAnswer  = 0x80
	kindFailed  = 0x81 // the handler's error, as text
	kindRefused = 0x82 // the request was not handled: no such handler, or too busy
)

// versions are the protocol versions that this program supports.
var versions = []int{1}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

var errDamagedFrame = errors.New("a frame is damaged")

// seal writes the header into a frame's headroom.
func seal(frame []byte, kind byte, id uint64) {
	binary.BigEndian.PutUint32(frame, uint32(len(frame)-8))
	frame[8] = kind
	binary.BigEndian.PutUint64(frame[9:], id)
	binary.BigEndian.PutUint32(frame[4:], crc32.Checksum(frame[8:], castagnoli))
}

// readFrame reads a frame. The caller owns the body.
func readFrame(r io.Reader) (kind byte, id uint64, body []byte, err error) {
	var head [8]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return 0, 0, nil, err
	}
	size := binary.BigEndian.Uint32(head[:])
	if size < Headroom-8 || size > MaxBody+Headroom-8 {
		return 0, 0, nil, errDamagedFrame
	}
	b := make([]byte, size)
	if _, err := io.ReadFull(r, b); err != nil {
		return 0, 0, nil, err
	}
	if crc32.Checksum(b, castagnoli) != binary.BigEndian.Uint32(head[4:]) {
		return 0, 0, nil, errDamagedFrame
	}
	return b[0], binary.BigEndian.Uint64(b[1:]), b[9:], nil
}

// WriteFrame writes a frame to a stream. The frame must start with Headroom reserved bytes.
func WriteFrame(w io.Writer, kind byte, frame []byte) error {
	seal(frame, kind, 0)
	_, err := w.Write(frame)
	return err
}

// ReadFrame reads a frame from a stream.
func ReadFrame(r io.Reader) (kind byte, body []byte, err error) {
	kind, _, body, err = readFrame(r)
	return kind, body, err
}

// Peer describes the node at one end of a connection.
type Peer struct {
	Cluster string `json:"cluster"` // empty if the node has not joined one
	Node    string `json:"node"`
	Server  string `json:"server"`        // node name and disk id
	Run     string `json:"run,omitempty"` // differs with every start
	Address string `json:"address,omitempty"`
	Origin  Origin `json:"origin,omitzero"`
	Format  int    `json:"format,omitempty"` // the newest one that its program knows
}

// Origin is the cluster from which another one was recovered. It is empty if there is none.
type Origin struct {
	Cluster string `json:"cluster"`
	// Term and Index identify the last entry of its first group that was recovered.
	Term  uint64 `json:"term"`
	Index uint64 `json:"index"`
}

// Stranger is a node of a cluster to which this node doesn't belong.
type Stranger struct {
	Peer
	CallsMember bool // it has connected to this node's name, as to a member of its cluster
}

// handshake is the first message of each end, the dialling one first.
type handshake struct {
	Peer
	To        string          `json:"to,omitempty"` // the node that the dialling end expects
	Versions  []int           `json:"versions"`
	Stream    bool            `json:"stream,omitempty"`    // the connection is for one stream, without frames
	Backlog   bool            `json:"backlog,omitempty"`   // see backlog.go
	Refused   string          `json:"refused,omitempty"`   // why the connection is refused
	Testimony json.RawMessage `json:"testimony,omitempty"` // see Witness
}

const handshakeTimeout = 5 * time.Second

func writeHandshake(c net.Conn, h handshake, prefix string) error {
	body, err := json.Marshal(h)
	if err != nil {
		return err
	}
	frame := append(make([]byte, Headroom), body...)
	seal(frame, 0, 0)
	_, err = c.Write(append([]byte(prefix), frame...))
	return err
}

func readHandshake(r *bufio.Reader, prefix string) (h handshake, err error) {
	got := make([]byte, len(prefix))
	if _, err := io.ReadFull(r, got); err != nil {
		return h, err
	}
	if string(got) != prefix {
		return h, errors.New("the peer is not an edgerelay node")
	}
	_, _, body, err := readFrame(r)
	if err != nil {
		return h, err
	}
	if err := json.Unmarshal(body, &h); err != nil {
		return h, fmt.Errorf("read hello: %w", err)
	}
	if !slices.ContainsFunc(h.Versions, func(v int) bool { return slices.Contains(versions, v) }) {
		return h, fmt.Errorf("node %q speaks the versions %v of the protocol, this program %v: upgrade the older one", h.Node, h.Versions, versions)
	}
	return h, nil
}
