// Package backup reads and writes backup files of a cluster. A file has a header, one section per raft group, and a
// checksum, so that a truncated or changed file is noticed. The package does not interpret the sections.
package backup

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"strings"

	"github.com/klauspost/compress/zstd"
)

// magic begins a backup file. Its digit is the version of the format. Frames follow: 4 bytes with the length, big
// endian, then that many bytes. The first frame is the header as JSON. Each section is a series of frames that ends
// with an empty one. The last frame has the number of bytes before it (8 bytes, big endian) and their SHA-256.
//
// Compression changes only the content of the sections' frames. So the commands of all releases can download a
// compressed backup and check its sum. Header.Format keeps them from restoring it.
const magic = "edgerelay backup 1\n"

// Header describes a backup.
type Header struct {
	Cluster string  `json:"cluster"` // id of the cluster; empty if the node was never part of one
	Time    int64   `json:"time"`    // unix seconds; the backup has everything that was acknowledged before
	Version string  `json:"version"` // of the program that wrote the backup
	Format  int     `json:"format"`  // of the data in the sections
	KeyID   string  `json:"key_id"`  // id of the key that encrypts secrets
	Groups  []Group `json:"groups"`  // in the order of the sections: the metadata group, then the partitions in order
	// OtherKeyIDs are set if some secrets are encrypted with other keys, because a rotation was not complete.
	OtherKeyIDs []string `json:"other_key_ids,omitempty"`
	// SealedKey has these keys. It is nil if the backup was made without an admin key, or by a release before 0.7.0.
	SealedKey *SealedKey `json:"sealed_key,omitempty"`
	// KeysChecked means that the cluster had all these keys. Older releases also list keys that no node had.
	KeysChecked bool       `json:"keys_checked,omitempty"`
	Unreadable  Unreadable `json:"unreadable,omitzero"`
	// Compressed means that each frame of a section is a Zstandard frame.
	Compressed bool `json:"compressed,omitempty"`
	// NoEvents means that the backup has only the metadata group.
	NoEvents bool `json:"no_events,omitempty"`
}

// Extension returns the end of the file name of a full backup, or of one without events.
func Extension(noEvents bool) string {
	if noEvents {
		return ".no-events.backup"
	}
	return ".backup"
}

// Unreadable describes the webhooks with secrets whose key is missing.
type Unreadable struct {
	Count    int       `json:"count"`
	Webhooks []Webhook `json:"webhooks"` // the first ones
}

// Webhook is a webhook with the key that it lacks.
type Webhook struct {
	Tenant string `json:"tenant"`
	ID     string `json:"id"`
	KeyID  string `json:"key_id"`
}

// Group identifies the state of a raft group.
type Group struct {
	ID      uint32 `json:"id"`
	Applied uint64 `json:"applied"` // index of the last entry in the backup
}

const (
	chunkSize = 256 << 10
	maxFrame  = 1 << 20
)

// Write writes a backup. sections has the data of each group in the header.
func Write(to io.Writer, h *Header, sections []io.Reader) error {
	w := &writer{to: to, sum: sha256.New()}
	head, err := json.Marshal(h)
	if err != nil {
		return err
	}
	if h.Compressed {
		w.encoder, err = newEncoder()
		if err != nil {
			return err
		}
	}

	w.write([]byte(magic))
	w.frame(head)

	buf := make([]byte, chunkSize)
	for _, s := range sections {
		for err = nil; err == nil && w.err == nil; {
			var n int
			if n, err = io.ReadFull(s, buf); n > 0 {
				w.chunk(buf[:n])
			}
		}
		// Only ReadFull's own errors end a section. A wrapped ErrUnexpectedEOF is a lost connection to another node.
		if err != nil && err != io.EOF && err != io.ErrUnexpectedEOF {
			return fmt.Errorf("read a group: %w", err)
		}
		w.frame(nil)
	}
	w.frame(w.sum.Sum(binary.BigEndian.AppendUint64(nil, w.count)))
	return w.err
}

// writer counts and hashes what it writes. After an error it writes nothing.
type writer struct {
	to    io.Writer
	sum   hash.Hash
	count uint64
	err   error

	encoder    *zstd.Encoder // nil if the backup is not compressed
	compressed []byte        // reused for each chunk
}

func (w *writer) frame(b []byte) {
	w.write(binary.BigEndian.AppendUint32(nil, uint32(len(b))))
	w.write(b)
}

func (w *writer) write(b []byte) {
	if w.err != nil {
		return
	}
	w.sum.Write(b)
	w.count += uint64(len(b))
	_, w.err = w.to.Write(b)
}

// Errors about the file.
var (
	errForeign = errors.New("this is not a backup of edgerelay: edgerelay cluster backup makes one")
	errPacked  = errors.New("this is a compressed file: unpack it, and restore what is in it")
	errShort   = errors.New("the backup is not whole: it was cut off, make it or copy it again")
	errDamaged = errors.New("the backup is damaged: its bytes are not those that were written")
)

// Reader reads a backup from its start.
type Reader struct {
	Header Header
	from   io.Reader
	sum    hash.Hash
	count  uint64

	decoder      *zstd.Decoder // nil if the backup is not compressed
	decompressed []byte        // reused for each chunk
}

// NewReader reads the header. Nothing in the backup is verified until EachSection has returned without an error.
func NewReader(from io.Reader) (*Reader, error) {
	r := &Reader{from: from, sum: sha256.New()}
	first := make([]byte, len(magic))
	if err := r.read(first); err != nil {
		return nil, foreignIf(err == errShort, err)
	}
	if string(first) != magic {
		for _, format := range []string{"\x1f\x8b", "PK\x03\x04", "\x28\xb5\x2f\xfd", "BZh", "\xfd7zXZ"} {
			if strings.HasPrefix(string(first), format) {
				return nil, errPacked
			}
		}
		newer := strings.HasPrefix(string(first), magic[:len(magic)-2])
		return nil, foreignIf(!newer, errors.New("the backup was made by a newer edgerelay: use that"))
	}
	head, err := r.frame()
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(head, &r.Header); err != nil || len(r.Header.Groups) == 0 {
		return nil, errDamaged
	}

	if r.Header.Compressed {
		r.decoder, err = newDecoder()
		if err != nil {
			return nil, err
		}
		r.decompressed = make([]byte, 0, maxFrame)
	}
	return r, nil
}

func foreignIf(is bool, err error) error {
	if is {
		return errForeign
	}
	return err
}

// EachSection calls fn with the decompressed section of each group. Then it verifies that the backup is complete and
// unchanged.
func (r *Reader) EachSection(fn func(g Group, section io.Reader) error) error {
	for _, g := range r.Header.Groups {
		s := &section{r: r}
		if err := fn(g, s); err != nil {
			return err
		}
		if _, err := io.Copy(io.Discard, s); err != nil {
			return err
		}
	}
	want := r.sum.Sum(binary.BigEndian.AppendUint64(nil, r.count))
	last, err := r.frame()
	if err != nil {
		return err
	}
	switch _, err := io.ReadFull(r.from, make([]byte, 1)); {
	case err == nil, !bytes.Equal(last, want):
		return errDamaged
	case err != io.EOF:
		return fmt.Errorf("read the backup: %w", err)
	}
	return nil
}

// Verify reads a whole backup and returns its header, or an error if the backup is incomplete or damaged.
func Verify(from io.Reader) (*Header, error) {
	r, err := NewReader(from)
	if err != nil {
		return nil, err
	}
	return &r.Header, r.EachSection(func(Group, io.Reader) error { return nil })
}

func (r *Reader) frame() ([]byte, error) {
	var length [4]byte
	if err := r.read(length[:]); err != nil {
		return nil, err
	}
	n := binary.BigEndian.Uint32(length[:])
	if n > maxFrame {
		return nil, errDamaged
	}
	b := make([]byte, n)
	return b, r.read(b)
}

func (r *Reader) read(b []byte) error {
	_, err := io.ReadFull(r.from, b)
	switch {
	case err == io.EOF, errors.Is(err, io.ErrUnexpectedEOF):
		return errShort
	case err != nil:
		return fmt.Errorf("read the backup: %w", err)
	}
	r.sum.Write(b)
	r.count += uint64(len(b))
	return nil
}

// section reads the frames of one section.
type section struct {
	r     *Reader
	rest  []byte
	ended bool
}

func (s *section) Read(p []byte) (int, error) {
	for len(s.rest) == 0 {
		if s.ended {
			return 0, io.EOF
		}
		var err error
		s.rest, err = s.r.chunk()
		if err != nil {
			return 0, err
		}
		s.ended = len(s.rest) == 0
	}
	n := copy(p, s.rest)
	s.rest = s.rest[n:]
	return n, nil
}
