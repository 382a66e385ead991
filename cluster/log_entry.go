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
)

// The versions of an encoded entry. Only the log database has compressed entries: nodes send each other plain ones.
const (
	plainVersion      = 1
	compressedVersion = 2 // the data is a block of S2
)

// The sizes of data that is compressed. A sync writes a whole page even for a smaller entry.
const (
	minCompressedEntry = 2 << 10
	maxCompressedEntry = 4 << 20
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

var errCorruptEntry = fmt.Errorf("%w: a log entry fails its checksum", ErrDamaged)

// encodeEntry appends version, type, term, time, extensions, data and a CRC-32C. The checksum covers the index too, so
// that an entry in the wrong place is noticed.
func encodeEntry(b []byte, l *raft.Log) []byte {
	start := len(b)
	b = append(appendEntryHead(b, plainVersion, l), l.Data...)
	return binary.BigEndian.AppendUint32(b, entrySum(l.Index, b[start:]))
}

// encodeCompressed is encodeEntry with compressed data, if the entry's size makes that worthwhile.
func encodeCompressed(b []byte, l *raft.Log) []byte {
	if len(l.Data) < minCompressedEntry || len(l.Data) > maxCompressedEntry {
		return encodeEntry(b, l)
	}

	start := len(b)
	b = appendEntryHead(b, compressedVersion, l)
	b = slices.Grow(b, s2.MaxEncodedLen(len(l.Data)))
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
	return codec.AppendBytes(b, l.Extensions)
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
	if extensions := r.Bytes(); len(extensions) > 0 {
		l.Extensions = extensions
	}
	l.Data = r.Rest()
	if r.Malformed() {
		return errCorruptEntry
	}

	if v[0] == compressedVersion {
		l.Data, err = decompress(l.Data)
	}
	return err
}

// decompress returns the data of an entry of compressedVersion.
func decompress(data []byte) ([]byte, error) {
	if size, err := s2.DecodedLen(data); err != nil || size > maxCompressedEntry {
		return nil, errCorruptEntry
	}

	data, err := s2.Decode(nil, data)
	if err != nil {
		return nil, errCorruptEntry
	}
	return data, nil
}
