package reference

import (
	"bytes"
	"slices"
)

// ShownBy reports whether a part of a label, such as an ordering key, is the value or another reference of the same
// event, regardless of case.
func (v Value) ShownBy(label string, fields []string, data []byte) bool {
	if label == "" {
		return false
	}

	values := map[string]bool{string(bytes.ToLower(v.text)): true}
	Each(fields, data, func(_ int, value []byte) { values[string(bytes.ToLower(trim(value)))] = true })
	return anyPart(bytes.ToLower(escape(label)), func(part []byte) bool { return values[string(part)] })
}

// HashShownBy reports whether a part of a label has one of an event's Hashes.
func HashShownBy(label string, tenant uint32, hashes []uint32) bool {
	return anyPart(escape(label), func(part []byte) bool { return slices.Contains(hashes, hash(tenant, part)) })
}

// anyPart reports whether a part of a label matches. A part doesn't start or end between two ASCII letters or digits,
// so 7 is a part of store-7, but not of store-70.
func anyPart(label []byte, matches func(part []byte) bool) bool {
	starts := []int{0}
	for end := 1; end <= len(label); end++ {
		if end < len(label) && isAlphanumeric(label[end-1]) && isAlphanumeric(label[end]) {
			continue
		}
		if slices.ContainsFunc(starts, func(start int) bool { return matches(label[start:end]) }) {
			return true
		}
		starts = append(starts, end)
	}
	return false
}

func isAlphanumeric(c byte) bool {
	return '0' <= c && c <= '9' || 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z'
}
