package access

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/base64"
	"encoding/binary"
	"hash/crc32"
	"slices"
)

// CursorCodec encodes the positions in lists and streams that clients send back to continue there. A position counts
// the data of all tenants, so a tenant could learn about the others from it. Therefore it is encrypted, and valid only
// for one tenant and purpose. With the same key, a position always has the same encoding.
type CursorCodec struct{ keyring *Keyring }

// cursorVersion is the first byte of an encoded cursor. Cursors that start with a letter or digit are from older
// releases and contain the numbers as text.
const cursorVersion = 2

// Append appends the encoded positions in base64url.
func (c *CursorCodec) Append(dst []byte, tenant uint32, purpose string, positions ...uint64) []byte {
	b := append(make([]byte, 0, 1+len(positions)*aes.BlockSize), cursorVersion)
	block, tag := c.keyring.current().places, crc32.ChecksumIEEE([]byte(purpose))
	for i, position := range positions {
		b = binary.BigEndian.AppendUint64(b, position)
		b = binary.BigEndian.AppendUint32(b, tenant)
		b = binary.BigEndian.AppendUint32(b, tag+uint32(i))
		last := b[len(b)-aes.BlockSize:]
		block.Encrypt(last, last)
	}
	return base64.RawURLEncoding.AppendEncode(dst, b)
}

// Read decodes the positions that were encoded for a tenant and purpose. ok is false for anything else.
func (c *CursorCodec) Read(s string, tenant uint32, purpose string) (positions []uint64, ok bool) {
	b, err := base64.RawURLEncoding.Strict().DecodeString(s)
	if err != nil || len(b) <= 1 || b[0] != cursorVersion || len(b)%aes.BlockSize != 1 {
		return nil, false
	}
	tag := crc32.ChecksumIEEE([]byte(purpose))
	for _, key := range *c.keyring.keys.Load() {
		if positions, ok = decryptPositions(key.places, b[1:], tenant, tag); ok {
			break
		}
	}
	return positions, ok
}

// decryptPositions returns false if the positions were encrypted with another key, or for another tenant or purpose.
func decryptPositions(key cipher.Block, b []byte, tenant, tag uint32) (positions []uint64, ok bool) {
	var plain [aes.BlockSize]byte
	for block := range slices.Chunk(b, aes.BlockSize) {
		key.Decrypt(plain[:], block)
		if binary.BigEndian.Uint32(plain[8:]) != tenant || binary.BigEndian.Uint32(plain[12:]) != tag+uint32(len(positions)) {
			return nil, false
		}
		positions = append(positions, binary.BigEndian.Uint64(plain[:]))
	}
	return positions, true
}
