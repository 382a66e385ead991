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
	sum := sha256.Sum256((&parser{src: text}).appendUnordered(make([]byte, 0, len(text))))
	return sum[:]
}

// maxPlainObject is the size up to which copying an object costs less than hashing it.
const maxPlainObject = 128

// appendUnordered appends valid JSON up to the end of the current field, or of the input, with the fields of each
// object sorted. Large objects are replaced with their hash, so nested text is not copied again at every level.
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
			fields, object := make([][]byte, 0, 8), len(dst)
			for p.src[p.at] != '}' {
				p.at++
				field := len(dst)
				dst = p.appendUnordered(dst)
				fields = append(fields, dst[field:])
			}
			slices.SortFunc(fields, bytes.Compare)
			text := bytes.Join(fields, []byte{','})
			if len(text) > maxPlainObject {
				sum := sha256.Sum256(text)
				text = append(append(text[:0], 0), sum[:]...) // NUL is not in JSON
			}
			dst = append(append(append(dst[:object], '{'), text...), '}')
			continue
		}
		dst = append(dst, p.src[start:p.at+1]...)
	}
	return dst
}
