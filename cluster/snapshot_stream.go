package cluster

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"
	"strings"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/objstorage/objstorageprovider"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/sstable/block"
	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/omnisales/edgerelay/cluster/compression"
	"github.com/omnisales/edgerelay/cluster/internal/tables"
)

// streamMagic starts the stream of a group's snapshot. After it follow
//
//   - one record per key, in order: length of the key + 1 (varint), key without its group, length of the value (varint),
//     value;
//   - a zero byte;
//   - CRC-32C of everything before it, big endian.
//
// The applied index is one of the keys.
const streamMagic = "edgerelay group snapshot 1\n"

const (
	streamChunk = 256 << 10
	partSync    = 512 << 10
	maxRecord   = 64 << 20
)

// sender reads a group's keys from a Pebble snapshot as a stream.
type sender struct {
	snapshot *pebble.Snapshot
	it       *pebble.Iterator
	valid    bool
	buf      []byte
	rest     []byte
	sum      uint32
	ended    bool
	ownerOf  RowOwner          // nil unless the stream is compressed
	spans    compression.Spans // of buf
}

// sendSnapshot opens the stream, and returns an estimate of its length.
func sendSnapshot(g *Group) (*sender, int64, error) {
	size, err := g.estimateStream()
	if err != nil {
		return nil, 0, fmt.Errorf("measure snapshot: %w", err)
	}

	snapshot := g.node.state.NewSnapshot()
	s, err := newSender(g.id, snapshot)
	if err != nil {
		return nil, 0, errors.Join(err, snapshot.Close())
	}
	return s, size, nil
}

func newSender(id GroupID, snapshot *pebble.Snapshot) (*sender, error) {
	lower, upper := tables.GroupRange(id)
	it, err := snapshot.NewIter(&pebble.IterOptions{LowerBound: lower, UpperBound: upper})
	if err != nil {
		return nil, err
	}
	s := &sender{snapshot: snapshot, it: it, buf: make([]byte, 0, streamChunk)}
	s.valid = it.First()
	s.rest = append(s.buf, streamMagic...)
	s.sum = crc32.Checksum(s.rest, castagnoli)
	return s, nil
}

// estimateStream returns the plain size of the group's share of all tables. It includes deleted rows that are still on
// disk, and lacks rows that are only in memory.
func (g *Group) estimateStream() (size int64, err error) {
	inGroup := pebble.WithKeyRangeFilter(tables.GroupRange(g.id))
	levels, err := g.node.state.SSTables(inGroup, pebble.WithProperties(), pebble.WithApproximateSpanBytes())

	for _, table := range slices.Concat(levels...) {
		share := float64(table.ApproximateSpanBytes) / float64(max(table.Size, 1))
		size += int64(share * float64(table.Properties.RawKeySize+table.Properties.RawValueSize))
	}
	return size, err
}

func (s *sender) Read(p []byte) (int, error) {
	if err := s.fill(); err != nil {
		return 0, err
	}

	n := copy(p, s.rest)
	s.rest = s.rest[n:]
	return n, nil
}

// nextChunk returns the next bytes and their owners, which are valid until the next call. It is an alternative to Read.
func (s *sender) nextChunk() ([]byte, compression.Spans, error) {
	err := s.fill()
	chunk := s.rest
	s.rest = nil
	return chunk, s.spans, err
}

// fill reads more records if rest is empty.
func (s *sender) fill() error {
	if len(s.rest) > 0 {
		return nil
	}
	if s.ended {
		return io.EOF
	}

	b := s.buf[:0]
	s.spans = s.spans[:0]
	for ; s.valid && len(b) < streamChunk; s.valid = s.it.Next() {
		value, err := s.it.ValueAndErr()
		if err != nil {
			return err
		}
		key := s.it.Key()[4:]
		b = append(binary.AppendUvarint(b, uint64(len(key))+1), key...)
		b = append(binary.AppendUvarint(b, uint64(len(value))), value...)

		if s.ownerOf != nil {
			owner, err := s.ownerOf(key, value)
			if err != nil {
				return err
			}
			s.spans.Add(len(b), owner)
		}
	}
	if !s.valid && len(b) < streamChunk {
		if err := s.it.Error(); err != nil {
			return err
		}
		b = append(b, 0)
		s.ended = true
	}
	s.sum = crc32.Update(s.sum, castagnoli, b)
	if s.ended {
		b = binary.BigEndian.AppendUint32(b, s.sum)
	}
	s.buf, s.rest = b, b
	return nil
}

func (s *sender) Close() error { return errors.Join(s.it.Close(), s.snapshot.Close()) }

// receiver writes a stream into SSTables beside the state database.
type receiver struct {
	g       *Group
	meta    *snapshotMeta
	applied applied // the applied index in the stream
	buf     []byte
	sum     uint32
	started bool
	ended   bool
	w       *sstable.Writer
	partEnd []byte // the key at which the next part must begin; nil: any
}

func newReceiver(g *Group, m *snapshotMeta) *receiver { return &receiver{g: g, meta: m} }

var errStream = errors.New("snapshot stream is malformed")

// write receives the next bytes of the stream, which may be split anywhere.
func (r *receiver) write(p []byte) (int, error) {
	r.buf = append(r.buf, p...)
	if !r.started {
		if len(r.buf) < len(streamMagic) {
			return len(p), nil
		}
		if !strings.HasPrefix(string(r.buf), streamMagic) {
			return 0, errStream
		}
		r.consume(len(streamMagic))
		r.started = true
	}
	for !r.ended {
		n, err := r.record()
		if err != nil {
			return 0, err
		}
		if n == 0 {
			break
		}
	}
	if len(r.buf) > maxRecord || r.ended && len(r.buf) > 4 {
		return 0, errStream
	}
	return len(p), nil
}

func (r *receiver) consume(n int) {
	r.sum = crc32.Update(r.sum, castagnoli, r.buf[:n])
	r.buf = r.buf[n:]
}

// record reads one record and returns its length, or 0 if more bytes are needed.
func (r *receiver) record() (int, error) {
	keySize, n := binary.Uvarint(r.buf)
	if n <= 0 {
		return 0, nil
	}
	if keySize == 0 {
		r.consume(n)
		r.ended = true
		return n, nil
	}
	if keySize > maxRecord {
		return 0, errStream
	}
	keyEnd := n + int(keySize) - 1
	if len(r.buf) < keyEnd {
		return 0, nil
	}
	valueSize, m := binary.Uvarint(r.buf[keyEnd:])
	if m <= 0 {
		return 0, nil
	}
	if valueSize > maxRecord {
		return 0, errStream
	}
	end := keyEnd + m + int(valueSize)
	if len(r.buf) < end {
		return 0, nil
	}
	if err := r.put(r.buf[n:keyEnd], r.buf[keyEnd+m:end]); err != nil {
		return 0, err
	}
	r.consume(end)
	return end, nil
}

func (r *receiver) put(key, value []byte) error {
	full := append(tables.GroupKey(r.g.id, 0)[:4:4], key...)
	if r.w != nil && r.partEndsBefore(full) {
		if err := r.closePart(); err != nil {
			return err
		}
	}
	if r.w == nil {
		if err := r.open(full); err != nil {
			return err
		}
	}

	if string(key) == string(appliedKey()) {
		var err error
		if r.applied, err = readApplied(View{r.g.id, oneRow{value}}); err != nil {
			return err
		}
		r.meta.Applied = r.applied.index
	}

	if err := r.w.Set(full, value); err != nil {
		return fmt.Errorf("write received snapshot: %w", err)
	}
	return nil
}

func (r *receiver) partEndsBefore(key []byte) bool {
	return r.w.Raw().EstimatedSize() >= tableBytes || r.partEnd != nil && bytes.Compare(key, r.partEnd) >= 0
}

// oneRow is a reader that returns the same value for every key.
type oneRow struct{ value []byte }

func (o oneRow) Get([]byte) ([]byte, io.Closer, error) { return o.value, io.NopCloser(nil), nil }

func (oneRow) NewIter(*pebble.IterOptions) (*pebble.Iterator, error) { return nil, errStream }

// open begins a part with a key. The part is like a table that a compaction would write for the last level.
func (r *receiver) open(first []byte) error {
	policy, end, err := r.g.node.bulk.SpanPolicy(first)
	if err != nil {
		return err
	}

	fs := r.g.node.opt.FS
	name := fmt.Sprintf("%d-%s-%d.sst", r.g.id, r.meta.id(), len(r.meta.Parts))
	file, err := fs.Create(r.g.node.partPath(name), vfs.WriteCategoryUnspecified)
	if err != nil {
		return fmt.Errorf("make part of received snapshot: %w", err)
	}
	// Synced in small steps, because syncing a whole part at once would delay the log's syncs.
	file = vfs.NewSyncingFile(file, vfs.SyncingFileOptions{BytesPerSync: partSync})

	o := r.g.node.stateOptions()
	o.EnsureDefaults()
	options := o.MakeWriterOptions(6, r.g.node.state.TableFormat())
	if policy.PreferFastCompression {
		options.Compression = block.FastestCompression
	}

	r.w = sstable.NewWriter(objstorageprovider.NewFileWritable(file), options)
	r.meta.Parts = append(r.meta.Parts, name)
	r.partEnd = end
	return nil
}

func (r *receiver) closePart() error {
	w := r.w
	r.w = nil
	if err := w.Close(); err != nil {
		return fmt.Errorf("close part of received snapshot: %w", err)
	}
	return nil
}

// isComplete reports whether the whole stream has arrived and its checksum matches.
func (r *receiver) isComplete() bool {
	return r.ended && len(r.buf) == 4 && binary.BigEndian.Uint32(r.buf) == r.sum
}

// finish returns an error unless the stream is complete, and syncs its files.
func (r *receiver) finish() error {
	if !r.isComplete() || len(r.meta.Parts) == 0 {
		return errors.Join(errStream, r.drop())
	}
	if r.w != nil {
		if err := r.closePart(); err != nil {
			return err
		}
	}
	return r.g.node.syncDir(r.g.node.receivedDir())
}

func (r *receiver) drop() error {
	var err error
	if r.w != nil {
		err = r.closePart()
	}
	for _, name := range r.meta.Parts {
		err = errors.Join(err, r.g.node.opt.FS.Remove(r.g.node.partPath(name)))
	}
	return err
}

func (n *Node) receivedDir() string { return n.opt.FS.PathJoin(n.opt.Dir, "received") }

func (n *Node) partPath(name string) string { return n.opt.FS.PathJoin(n.receivedDir(), name) }

// install replaces the group's state with a received snapshot in one atomic step. After a crash it can run again,
// because the files disappear only when they belong to the database.
func (s *snapshotStore) install() error {
	m := s.newest()
	if len(m.Parts) == 0 {
		return nil
	}
	n := s.g.node
	paths := make([]string, len(m.Parts))
	found := 0
	for i, name := range m.Parts {
		paths[i] = n.partPath(name)
		if _, err := n.opt.FS.Stat(paths[i]); err == nil {
			found++
		}
	}
	switch {
	case found == len(paths):
		lower, upper := tables.GroupRange(s.g.id)
		if _, err := n.state.IngestAndExcise(context.Background(), paths, nil, nil, pebble.KeyRange{Start: lower, End: upper}); err != nil {
			return fmt.Errorf("install received snapshot: %w", err)
		}
	case !s.installed(&m):
		return fmt.Errorf("received snapshot of group %d is incomplete: remove this replica and add it again", s.g.id)
	}
	m.Parts = nil
	return s.put(&m)
}

// installed reports whether the state is at least as new as the snapshot.
func (s *snapshotStore) installed(m *snapshotMeta) bool {
	a, err := readApplied(s.g.View())
	return err == nil && a.index >= m.Applied
}

// removeStaleParts deletes a group's files that belong to no snapshot. They are left over from an interrupted transfer
// or a removed replica.
func (n *Node) removeStaleParts(id GroupID) error {
	names, err := n.opt.FS.List(n.receivedDir())
	if err != nil {
		return err
	}
	for _, name := range names {
		if strings.HasPrefix(name, fmt.Sprintf("%d-", id)) {
			err = errors.Join(err, n.opt.FS.Remove(n.partPath(name)))
		}
	}
	return err
}
