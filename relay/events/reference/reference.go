// Package reference reads the references of an event: the values of the fields by which it is found, such as an order
// number or an e-mail address.
//
// A field is a path with dots, which passes through arrays. An underscore also stands for a level, so customer_id
// selects {"customer_id":7} and {"customer":{"id":7}}. Strings and numbers are compared as text, without the white
// space around them. Values with an @ are compared regardless of case. Brackets are part of a name, as in the field
// data[email] of a form.
//
// Hashes and fingerprints are stored, so they and the meaning of a field must never change.
package reference

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/omnisales/edgerelay/relay"
	"github.com/omnisales/edgerelay/relay/events/canonical"
)

const (
	// MaxFields is how many fields an event type may name.
	MaxFields = 8
	// maxWalked has room for the field that WithOwnID adds.
	maxWalked = MaxFields + 1
	// MaxHashes is how many values of an event are indexed. See Overflow.
	MaxHashes = 64

	maxFieldBytes = 128
	maxValueBytes = 256
)

// CheckFields returns a *relay.Error if fields can't be the references of an event type.
func CheckFields(fields []string) error {
	if len(fields) > MaxFields {
		return relay.Invalid("references", fmt.Sprintf("must have at most %d fields, not %d", MaxFields, len(fields)))
	}

	for i, field := range fields {
		switch {
		case len(field) > maxFieldBytes:
			return relay.Invalid("references", fmt.Sprintf("must have fields of at most %d bytes", maxFieldBytes))
		case !isPath(field):
			return relay.Invalid("references", fmt.Sprintf("has %q, which is not a path in the event's data; "+
				"join names with dots and leave out array indexes, as in customer.id or items.sku", field))
		case slices.Contains(fields[:i], field):
			return relay.Invalid("references", fmt.Sprintf("has %q twice; remove one", field))
		}
	}
	return nil
}

func isPath(field string) bool {
	for name := range strings.SplitSeq(field, ".") {
		emptyOrIndex := strings.Trim(name, "0123456789") == ""
		hasIndex := strings.ContainsAny(name, "[]") && !formField.MatchString(name)
		if emptyOrIndex || hasIndex || name == "$" || name != strings.TrimSpace(name) {
			return false
		}
	}
	return utf8.ValidString(field) && !strings.ContainsAny(field, `"\*,`) &&
		!strings.ContainsFunc(field, unicode.IsControl)
}

// formField matches the name of a form's field, such as data[email] or items[0][sku], but not items[0].
var formField = regexp.MustCompile(`^[^\[\]]+(\[\d*\])*\[\d*[^\[\]\d'][^\[\]]*\](\[[^\[\]]*\])*$`)

// CheckValue returns a *relay.Error if events can't be looked up by a value. The error doesn't quote the value.
func CheckValue(value string) error {
	if strings.TrimSpace(value) == "" {
		return relay.Invalid("ref", "must not be blank; give a value such as an order number or an e-mail address")
	}
	if len(value) > maxValueBytes || !utf8.ValidString(value) {
		return relay.Invalid("ref", fmt.Sprintf(
			"must be 1 to %d bytes of UTF-8 text, such as an order number or an e-mail address", maxValueBytes))
	}
	return nil
}

// WithOwnID returns the fields that are read in the events of a type. In an order, the order's id is often just called
// id. So in order.*, order_id implies id.
func WithOwnID(eventType string, fields []string) []string {
	if !slices.Contains(fields, ownID(eventType)) || slices.Contains(fields, "id") {
		return fields
	}
	return slices.Concat(fields, []string{"id"})
}

func ownID(eventType string) string {
	subject, _, _ := strings.Cut(eventType, ".")
	return subject + "_id"
}

// Fingerprint identifies a set of fields. It is 0 only if there are none.
func Fingerprint(fields []string) uint32 {
	if len(fields) == 0 {
		return 0
	}

	sum := uint32(0)
	for _, field := range fields {
		sum += hashExactly(0, []byte(field))
	}
	return max(sum, 1)
}

// Hashes returns the distinct hashes of the references in an event's canonical data.
func Hashes(tenant uint32, fields []string, data canonical.Text) []uint32 {
	hashes := make([]uint32, 0, MaxHashes+1)
	each(fields, data, func(_ int, value []byte) {
		if len(hashes) > MaxHashes {
			return
		}
		if h := hash(tenant, value); !slices.Contains(hashes, h) {
			hashes = append(hashes, h)
		}
	})

	if len(hashes) > MaxHashes {
		hashes[MaxHashes] = Overflow(tenant)
	}
	return append([]uint32(nil), hashes...)
}

// Overflow returns the hash that stands for all values of an event after the first MaxHashes. Every lookup must also
// read the events with this hash.
func Overflow(tenant uint32) uint32 { return hashExactly(tenant, nil) }

func hash(tenant uint32, value []byte) uint32 {
	var buffer [128]byte
	return hashExactly(tenant, normalize(buffer[:0], value))
}

// hashExactly is FNV-1a with 64 bits, whose halves are combined. The tenant counts as the first byte.
func hashExactly(tenant uint32, value []byte) uint32 {
	const offset, prime = 14695981039346656037, 1099511628211

	h := (offset ^ uint64(tenant)) * prime
	for _, c := range value {
		h = (h ^ uint64(c)) * prime
	}
	return uint32(h ^ h>>32)
}

// normalize returns a value without the white space around it. An e-mail address is appended to buffer, in lower case.
func normalize(buffer, value []byte) []byte {
	value = trim(value)
	if bytes.IndexByte(value, '@') < 0 {
		return value
	}

	for _, r := range string(value) {
		buffer = utf8.AppendRune(buffer, unicode.ToLower(r))
	}
	return buffer
}

// trim removes the white space around an escaped value. A value of only white space stays, because an empty one has
// the hash of Overflow.
func trim(value []byte) []byte {
	rest := value
	for {
		rest = bytes.TrimSpace(rest)
		switch {
		case len(rest) == 0:
			return value
		case isEscapedSpace(rest, 0):
			rest = rest[2:]
		case isEscapedSpace(rest, len(rest)-2):
			rest = rest[:len(rest)-2]
		default:
			return rest
		}
	}
}

// isEscapedSpace reports whether the escape of a tab or a line break starts at an offset.
func isEscapedSpace(value []byte, at int) bool {
	if len(value) < 2 || value[at] != '\\' || strings.IndexByte("tnr", value[at+1]) < 0 {
		return false
	}

	backslashesBefore := at - len(bytes.TrimRight(value[:at], `\`))
	return backslashesBefore%2 == 0
}

// Value is a reference to look for.
type Value struct {
	text []byte // normalized, and escaped as in canonical data
}

// NewValue returns the Value of a text that passes CheckValue.
func NewValue(text string) Value { return Value{normalize(nil, escape(text))} }

// OtherSpellings returns the values that a person may also mean by a text. Shops show an order as #727, but some send
// its number with the # and some without. A prefix such as WC- is often typed in lower case.
func OtherSpellings(text string) (others []Value) {
	text = strings.TrimSpace(text)
	number := strings.TrimSpace(strings.TrimPrefix(text, "#"))
	if number == "" || strings.Contains(number, "@") {
		return nil
	}

	upper := strings.ToUpper(number)
	for _, spelling := range slices.Compact([]string{number, upper, "#" + number, "#" + upper}) {
		if spelling != text {
			others = append(others, NewValue(spelling))
		}
	}
	return others
}

func escape(text string) []byte {
	quoted := canonical.AppendString(nil, text)
	return quoted[1 : len(quoted)-1]
}

// Hash returns the hash that Hashes returns for the value.
func (v Value) Hash(tenant uint32) uint32 { return hashExactly(tenant, v.text) }

func (v Value) equals(value []byte) bool {
	var buffer [128]byte
	return bytes.Equal(v.text, normalize(buffer[:0], value))
}

// FieldIn returns a field that has the value in canonical data, or "" if none has it.
func (v Value) FieldIn(fields []string, data []byte) (found string) {
	Each(fields, data, func(field int, value []byte) {
		if found == "" && v.equals(value) {
			found = fields[field]
		}
	})
	return found
}

// AnywhereIn reports whether any string or number in canonical data is the value.
func (v Value) AnywhereIn(data []byte) bool {
	for at := 0; at < len(data); {
		if strings.IndexByte("{}[],:", data[at]) >= 0 {
			at++
			continue
		}

		value, end := scalar(data, at)
		isKey := end < len(data) && data[end] == ':'
		if !isKey && v.equals(value) {
			return true
		}
		at = end
	}
	return false
}
