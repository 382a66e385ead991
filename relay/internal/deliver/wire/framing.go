package wire

import (
	"bytes"
	"errors"
	"strconv"
)

// framing describes where the body of a response ends.
type framing struct {
	chunked   bool
	length    int  // length of a body that is not chunked; -1 if it ends with the connection
	malformed bool // the fields are malformed, repeated or contradict each other
	close     bool // the receiver will close the connection
}

// readFraming reads the header fields that determine the end of the body (RFC 9112, section 6.3).
func readFraming(r *Response) framing {
	f := framing{length: -1}
	coded, lengths, codings := false, 0, 0
	for name, value := range r.headers {
		switch string(name) {
		case "Connection":
			for item, rest := nextItem(value); item != nil; item, rest = nextItem(rest) {
				f.close = f.close || bytes.EqualFold(item, []byte("close"))
			}
		case "Content-Length":
			for item, rest := nextItem(value); item != nil; item, rest = nextItem(rest) {
				lengths++
				n, ok := parseLength(item)
				f.length, f.malformed = max(f.length, n), f.malformed || !ok
			}
		case "Transfer-Encoding":
			for item, rest := nextItem(value); item != nil; item, rest = nextItem(rest) {
				codings++
				if bytes.EqualFold(item, []byte("identity")) { // no coding (RFC 2616, 3.6)
					f.malformed = true
					continue
				}
				coded, f.chunked = true, bytes.EqualFold(item, []byte("chunked"))
				f.malformed = f.malformed || !f.chunked
			}
		}
	}
	f.malformed = f.malformed || lengths+codings > 1
	if coded {
		f.length = -1 // Transfer-Encoding overrides Content-Length
	}
	return f
}

// nextItem returns the first item of a comma-separated list and the rest of the list. The item is nil at the end.
func nextItem(list []byte) (item, rest []byte) {
	for len(list) > 0 {
		item, list, _ = bytes.Cut(list, []byte(","))
		if item = trimSpace(item); len(item) > 0 {
			return item, list
		}
	}
	return nil, nil
}

// parseLength parses a Content-Length. It returns the largest number of 24 bits for every larger one.
func parseLength(digits []byte) (int, bool) {
	n, err := strconv.ParseUint(string(digits), 10, 24)
	if err != nil && !errors.Is(err, strconv.ErrRange) {
		return -1, false
	}
	return int(n), true
}
