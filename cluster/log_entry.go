package cluster

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"
	"time"

	"github.com/hashicorp/raft"
	"github.com/klauspost/compress/s2"

	"github.com/omnisales/edgerelay/cluster/codec"
	"github.com/omnisales/edgerelay/cluster/compression"
)

// The versions of an encoded entry.
//
// In memory, raft.Log.Data is always plain. raft.Log.Extensions is nil, or has the result of Group.compressEntry. Raft
// passes both on, so the leader compresses an entry once for all logs and connections.
const (
	plainVersion      = 1
	compressedVersion = 2 // the data is a block of S2
)

// maxCompressedEntry limits the data of a compressed entry.
const maxCompressedEntry = 4 << 20

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

var errCorruptEntry = fmt.Errorf("%w: a log entry fails its checksum", ErrDamaged)

// encodeEntry appends an entry with plain data.
func encodeEntry(b []byte, l *raft.Log) []byte { return appendEntry(b, plainVersion, l, l.Data) }

// appendEntry appends version, type, term, time, extensions, data and a CRC-32C. The checksum covers the index too, so
// that an entry in the wrong place is noticed.
func appendEntry(b []byte, version byte, l *raft.Log, data []byte) []byte {
	start := len(b)
	b = append(appendEntryHead(b, version, l), data...)
	return binary.BigEndian.AppendUint32(b, entrySum(l.Index, b[start:]))
}

// encodeForPeer appends an entry for another node.
func (g *Group) encodeForPeer(b []byte, l *raft.Log) []byte {
	block := l.Extensions
	if block == nil && l.Type == raft.LogCommand {
		block = g.compressEntry(l.Data)
	}

	if block == nil {
		return encodeEntry(b, l)
	}
	return appendEntry(b, compressedVersion, l, block)
}

// entryEncoder appends an encoded entry to b.
type entryEncoder func(b []byte, l *raft.Log) []byte

// encodeForDisk appends an entry for the log database. A large entry without a small block is compressed as a whole,
// regardless of its owners. So the result must not be sent.
func encodeForDisk(b []byte, l *raft.Log) []byte {
	// A batch of one owner shrinks to about a fifth. If owners take turns, the block is about half of the data.
	if l.Extensions != nil && len(l.Extensions) <= len(l.Data)/3 {
		return appendEntry(b, compressedVersion, l, l.Extensions)
	}
	if len(l.Data) < minCompressed || len(l.Data) > maxCompressedEntry {
		return encodeEntry(b, l)
	}

	start := len(b)
	b = appendEntryHead(b, compressedVersion, l)
	b = slices.Grow(b, s2.MaxEncodedLen(len(l.Data)))
	//lint:ignore SA1019 S2 is part of the stored format.
	b = append(b, s2.Encode(b[len(b):cap(b)], l.Data)...)
	return binary.BigEndian.AppendUint32(b, entrySum(l.Index, b[start:]))
}

func appendEntryHead(b []byte, version byte, l *raft.Log) []byte {
	b = append(b, version, byte(l.Type))
	b = binary.AppendUvarint(b, l.Term)
	appended := int64(0)
	if !l.AppendedAt.IsZero() {
		appended = l.AppendedAt.UnixNano()
	}
	b = binary.AppendVarint(b, appended)
	return append(b, 0) // the length of the extensions, which no release has stored
}

func entrySum(index uint64, b []byte) uint32 {
	var at [8]byte
	binary.BigEndian.PutUint64(at[:], index)
	return crc32.Update(crc32.Checksum(at[:], castagnoli), castagnoli, b)
}

func decodeEntry(index uint64, v []byte, l *raft.Log) (err error) {
	if len(v) < 9 || v[0] != plainVersion && v[0] != compressedVersion {
		return errCorruptEntry
	}
	body, sum := v[:len(v)-4], binary.BigEndian.Uint32(v[len(v)-4:])
	if entrySum(index, body) != sum {
		return errCorruptEntry
	}
	*l = raft.Log{Index: index, Type: raft.LogType(body[1])}
	r := codec.NewReader(body[2:])
	l.Term = r.Uint()
	if appended := r.Sint(); appended != 0 {
		l.AppendedAt = time.Unix(0, appended)
	}
	r.Bytes() // extensions
	l.Data = r.Rest()
	if r.Malformed() {
		return errCorruptEntry
	}

	if v[0] == plainVersion {
		return nil
	}

	l.Extensions = l.Data
	l.Data, err = compression.Decode(l.Extensions, maxCompressedEntry)
	if err != nil {
		return errCorruptEntry
	}
	return nil
}
