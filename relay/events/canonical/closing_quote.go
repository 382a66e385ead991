package canonical

import (
	"encoding/binary"
	"math/bits"
)

// ClosingQuote returns the offset of the quote that ends a string, or len(data). It passes eight bytes at a time.
func ClosingQuote(data []byte, opening int) int {
	const each = 0x0101010101010101 // a multiple of it has the same value in each of its eight bytes

	for at := opening + 1; at < len(data); {
		if at+8 <= len(data) {
			x := binary.LittleEndian.Uint64(data[at:])
			// The lowest bit that is set belongs to the first quote or backslash.
			found := ((x ^ '"'*each - each) | (x ^ '\\'*each - each)) &^ x & (0x80 * each)
			if found == 0 {
				at += 8
				continue
			}
			at += bits.TrailingZeros64(found) / 8
		}

		switch data[at] {
		case '"':
			return at
		case '\\':
			at += 2
		default:
			at++
		}
	}
	return len(data)
}
