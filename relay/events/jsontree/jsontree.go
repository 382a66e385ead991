// Package jsontree converts canonical JSON into maps and slices, for filters and schemas. encoding/json takes several
// times as long, and rejects 1e400.
package jsontree

import (
	"encoding/json"
	"errors"

	"github.com/omnisales/edgerelay/relay/events/canonical"
)

// ErrMalformed is the error for a text that can't be decoded.
var ErrMalformed = errors.New("the data is not canonical JSON")

// Decode returns the value of a JSON text without white space. number converts each number, whose syntax Decode
// doesn't check. Lone surrogates become U+FFFD.
func Decode(data []byte, number func(text []byte) (any, error)) (any, error) {
	d := decoder{rest: data, convert: number}
	v, err := d.value()
	if err == nil && len(d.rest) > 0 {
		err = ErrMalformed
	}
	return v, err
}

// Split returns the members of a canonical object.
func Split(object canonical.Text) (map[string][]byte, error) {
	all := map[string][]byte{}
	d := decoder{rest: object.Bytes}

	d.next('{')
	for first := true; !d.next('}'); first = false {
		if !first && !d.next(',') {
			return nil, ErrMalformed
		}
		key, err := d.text()
		if err != nil || !d.next(':') {
			return nil, ErrMalformed
		}

		start := len(object.Bytes) - len(d.rest)
		end := object.ValueEnd(start)
		all[key] = object.Bytes[start:end]
		d.rest = object.Bytes[end:]
	}
	return all, nil
}

type decoder struct {
	rest    []byte
	convert func(number []byte) (any, error)
}

func (d *decoder) value() (any, error) {
	if len(d.rest) == 0 {
		return nil, ErrMalformed
	}
	switch d.rest[0] {
	case '{':
		return d.object()
	case '[':
		return d.array()
	case '"':
		return d.text()
	case 't':
		return true, d.word("true")
	case 'f':
		return false, d.word("false")
	case 'n':
		return nil, d.word("null")
	}
	return d.number()
}

func (d *decoder) next(c byte) bool {
	if len(d.rest) == 0 || d.rest[0] != c {
		return false
	}
	d.rest = d.rest[1:]
	return true
}

func (d *decoder) word(w string) error {
	if len(d.rest) < len(w) || string(d.rest[:len(w)]) != w {
		return ErrMalformed
	}
	d.rest = d.rest[len(w):]
	return nil
}

func (d *decoder) object() (any, error) {
	d.next('{')
	m := map[string]any{}
	for first := true; !d.next('}'); first = false {
		if !first && !d.next(',') {
			return nil, ErrMalformed
		}
		key, err := d.text()
		if err != nil || !d.next(':') {
			return nil, ErrMalformed
		}
		if m[key], err = d.value(); err != nil {
			return nil, err
		}
	}
	return m, nil
}

func (d *decoder) array() (any, error) {
	d.next('[')
	list := []any{}
	for first := true; !d.next(']'); first = false {
		if !first && !d.next(',') {
			return nil, ErrMalformed
		}
		v, err := d.value()
		if err != nil {
			return nil, err
		}
		list = append(list, v)
	}
	return list, nil
}

func (d *decoder) text() (string, error) {
	if len(d.rest) == 0 || d.rest[0] != '"' {
		return "", ErrMalformed
	}
	escaped := false
	for i := 1; i < len(d.rest); i++ {
		switch d.rest[i] {
		case '\\':
			escaped = true
			i++
		case '"':
			raw := d.rest[:i+1]
			d.rest = d.rest[i+1:]
			if !escaped {
				return string(raw[1:i]), nil
			}
			var s string
			err := json.Unmarshal(raw, &s)
			return s, err
		}
	}
	return "", ErrMalformed
}

func (d *decoder) number() (any, error) {
	end := 0
	for end < len(d.rest) && d.rest[end] != ',' && d.rest[end] != '}' && d.rest[end] != ']' {
		end++
	}

	text := d.rest[:end]
	d.rest = d.rest[end:]
	return d.convert(text)
}
