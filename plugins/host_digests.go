package plugins

import (
	"crypto"
	"crypto/hmac"
	_ "crypto/sha1" // these register the algorithms
	_ "crypto/sha256"
	_ "crypto/sha512"
	"hash"
	"slices"
)

// algorithms has the hash functions of the imports hash, hmac and subtle. Some receivers still want SHA-1.
var algorithms = map[uint32]crypto.Hash{1: crypto.SHA1, 256: crypto.SHA256, 384: crypto.SHA384, 512: crypto.SHA512}

// Fuel for a digest, about what it costs on a processor without instructions for it.
const (
	fuelPerDigest     = 10_000
	fuelPerHashedByte = 16
)

func digest(c *invocation, stack []uint64) {
	data := c.memoryAt("hash", stack[1], stack[2])
	var sum []byte
	if algorithm, ok := algorithms[uint32(stack[0])]; ok {
		sum = c.sum(algorithm.New(), data)
	}
	stack[0] = c.copyIfFound("hash", stack[3], stack[4], sum, sum != nil)
}

func mac(c *invocation, stack []uint64) {
	key, data := c.memoryAt("hmac", stack[1], stack[2]), c.memoryAt("hmac", stack[3], stack[4])
	var sum []byte
	if algorithm, ok := algorithms[uint32(stack[0])]; ok {
		if h := algorithm.New(); len(key) > h.BlockSize() {
			key = c.sum(h, key) // hmac.New would do the same, but without charging for it
		}
		sum = c.sum(hmac.New(algorithm.New, key), data)
	}
	stack[0] = c.copyIfFound("hmac", stack[5], stack[6], sum, sum != nil)
}

// sum returns the digest of data. It charges piece by piece, so the call's deadline is checked as often as in guest code.
func (c *invocation) sum(h hash.Hash, data []byte) []byte {
	c.charge(fuelPerDigest * bytesPerFuel)
	for piece := range slices.Chunk(data, fuelChunk/fuelPerHashedByte) {
		c.charge(len(piece) * fuelPerHashedByte * bytesPerFuel)
		h.Write(piece)
	}
	return h.Sum(nil)
}
