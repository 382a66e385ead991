package partitionstate

import (
	"crypto/sha256"
	"encoding/binary"
	"io"

	"github.com/cespare/xxhash/v2"

	"github.com/omnisales/edgerelay/relay"
)

// DigestSize is the length of an event's digest.
const DigestSize = 16

// Digest returns the digest of an event's type, data, ordering key and customer.
//
// It is compared only with that of an event with the same tenant and id. So 64 bits are enough, and a publisher who
// constructs a collision only gets "duplicate" in place of an error. The other bytes are zero.
func Digest(e *relay.Event) (d [DigestSize]byte) {
	var h xxhash.Digest
	h.Reset()

	// Writing to a hash never fails. NUL is in none of the parts.
	for _, part := range [...]string{e.Type, e.OrderingKey, e.Customer} {
		_, _ = h.WriteString(part)
		_, _ = h.WriteString("\x00")
	}
	_, _ = h.Write(e.Data)

	binary.BigEndian.PutUint64(d[:], h.Sum64())
	return d
}

// SHA256Digest returns the digest that system events have, and all events that were stored before format 11.
func SHA256Digest(e *relay.Event) (d [DigestSize]byte) {
	h := sha256.New()
	io.WriteString(h, e.Type) // writing to a hash never fails
	h.Write([]byte{0})
	io.WriteString(h, e.OrderingKey)
	h.Write([]byte{0})
	h.Write(e.Data)
	if e.Customer != "" { // NUL is not in JSON, so no other event has the same input
		io.WriteString(h, "\x00"+e.Customer)
	}
	var sum [sha256.Size]byte
	copy(d[:], h.Sum(sum[:0]))
	return d
}
