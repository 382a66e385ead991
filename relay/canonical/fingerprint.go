package canonical

import (
	"bytes"
	"crypto/sha256"
	"slices"
)

// Fingerprint returns a hash of the canonical form of src, one JSON value, that ignores the order of keys at any depth.
// It returns nil if Append would reject src. Fingerprints are stored, so they must not change.
func Fingerprint(src []byte) []byte {
	text, _, err := Append(make([]byte, 0, len(src)), src)
	if err != nil {
		return nil
	}
	sum := sha256.Sum256((&parser{src: text}).appendUnordered(nil))
	return sum[:]
}

// appendUnordered appends valid JSON up to the end of the current field, or of the input. It replaces the fields of
// each object with a hash of their sorted list, so nested text is not copied again at every level.
func (p *parser) appendUnordered(dst []byte) []byte {
	for arrays := 0; p.at < len(p.src); p.at++ {
		start := p.at
		switch p.src[p.at] {
		case '"':
			_ = p.skipString() // the text is valid
		case '[':
			arrays++
		case ']':
			arrays--
		case ',', '}':
			if arrays == 0 {
				return dst
			}
		case '{':
			var fields [][]byte
			for p.src[p.at] != '}' {
				p.at++
				fields = append(fields, p.appendUnordered(nil))
			}
			slices.SortFunc(fields, bytes.Compare)
			sum := sha256.Sum256(bytes.Join(fields, []byte{','}))
			dst = append(append(dst, '{'), sum[:]...)
			continue
		}
		dst = append(dst, p.src[start:p.at+1]...)
	}
	return dst
}
