package canonical

// ValueEnd returns the offset of the comma or bracket that follows the value at an offset, or len(data). It checks
// nothing, so data must be valid JSON.
func ValueEnd(data []byte, at int) int {
	for depth := 0; at < len(data); at++ {
		switch data[at] {
		case '"':
			at = ClosingQuote(data, at)
		case '{', '[':
			depth++
		case '}', ']':
			if depth == 0 {
				return at
			}
			depth--
		case ',':
			if depth == 0 {
				return at
			}
		}
	}
	return len(data)
}
