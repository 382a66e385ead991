package web

import (
	"fmt"
	"regexp"
	"strconv"

	"github.com/omnisales/edgerelay/relay"
)

// IdempotencyKey returns the header Idempotency-Key as it was sent, and the key in it. They differ if the key is
// quoted.
func (r *Request) IdempotencyKey() (header, key string, err error) {
	header = string(r.Header().Peek("Idempotency-Key"))
	key, limit := header, maxBareKey
	if quoted := QuotedKey.FindStringSubmatch(header); quoted != nil {
		key, _ = strconv.Unquote(quoted[1]) // Go has the same two escapes
		limit = maxQuotedKey
	}
	if len(key) > limit {
		return "", "", errLongKey
	}
	return header, key, nil
}

var errLongKey = relay.Invalid("Idempotency-Key",
	fmt.Sprintf("must be at most %d bytes, or %d ASCII characters in double quotes", maxBareKey, maxQuotedKey))

// QuotedKey matches the form of the IETF draft: a String of RFC 9651, which may be followed by parameters.
var QuotedKey = regexp.MustCompile(`^("(?:[ !#-\[\]-~]|\\["\\])+")(?:;.*)?$`)

const (
	maxBareKey   = 255
	maxQuotedKey = 1024 // the length of strings that RFC 9651 requires parsers to support
)
