// Package compression compresses data that has several owners. The size of the result doesn't show whether the bytes
// of one owner resemble any other bytes. cluster/DESIGN.md explains why that matters.
package compression

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/klauspost/compress/s2"
)

// Owner identifies who has chosen some bytes, such as a tenant.
type Owner uint32

// NoOwner marks bytes that are not compressed, because they may contain a secret or the data of several owners.
const NoOwner Owner = 0

// Spans divides data by owner, from its start. Bytes after the last span have no owner.
type Spans []span

type span struct {
	end   int
	owner Owner
}

// Add assigns the bytes between the last span and the offset end to an owner.
func (s *Spans) Add(end int, owner Owner) {
	if last := len(*s) - 1; last >= 0 && (*s)[last].owner == owner {
		(*s)[last].end = end
		return
	}
	*s = append(*s, span{end, owner})
}

// Append appends data as one block of S2, in which each span is compressed by itself. The block may be larger than
// the data by a few bytes for each span.
func Append(b, data []byte, spans Spans) []byte {
	b = binary.AppendUvarint(b, uint64(len(data)))

	start := 0
	for _, s := range spans {
		if s.owner == NoOwner {
			b = appendLiteral(b, data[start:s.end])
		} else {
			b = appendCompressed(b, data[start:s.end])
		}
		start = s.end
	}
	return appendLiteral(b, data[start:])
}

// appendCompressed appends a block without its length. S2 allows blocks to be joined in this way: see s2.ConcatBlocks.
func appendCompressed(b, data []byte) []byte {
	b = slices.Grow(b, s2.MaxEncodedLen(len(data)))
	//lint:ignore SA1019 S2 is part of the stored format.
	block := s2.Encode(b[len(b):cap(b)], data)
	_, lengthBytes := binary.Uvarint(block)
	return append(b, block[lengthBytes:]...)
}

// literalTag begins uncompressed bytes in a block. Their number minus one follows in four bytes.
const literalTag = 63 << 2

func appendLiteral(b, data []byte) []byte {
	if len(data) == 0 {
		return b
	}

	b = binary.LittleEndian.AppendUint32(append(b, literalTag), uint32(len(data)-1))
	return append(b, data...)
}

// Decode returns the data of a block. It refuses data of more than limit bytes before it allocates memory.
func Decode(block []byte, limit int) ([]byte, error) {
	size, err := s2.DecodedLen(block)
	if err != nil {
		return nil, err
	}
	if size > limit {
		return nil, fmt.Errorf("a compressed block contains %d bytes, more than %d", size, limit)
	}
	return s2.Decode(nil, block)
}
