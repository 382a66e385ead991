package filter

import (
	"encoding/json"
	"errors"
	"strconv"
)

var errMalformed = errors.New("the data is not canonical JSON")

// decode converts canonical JSON into the types that CEL expects. Numbers become doubles or longs, those out of range
// infinities. Lone surrogates become U+FFFD. encoding/json takes four times as long and rejects 1e400.
func decode(data []byte) (any, error) {
	d := decoder{data}
	v, err := d.value()
	if err == nil && len(d.rest) > 0 {
		err = errMalformed
	}
	return v, err
}

type decoder struct{ rest []byte }

func (d *decoder) value() (any, error) {
	if len(d.rest) == 0 {
		return nil, errMalformed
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
		return errMalformed
	}
	d.rest = d.rest[len(w):]
	return nil
}

func (d *decoder) object() (any, error) {
	d.next('{')
	m := map[string]any{}
	for first := true; !d.next('}'); first = false {
		if !first && !d.next(',') {
			return nil, errMalformed
		}
		key, err := d.text()
		if err != nil || !d.next(':') {
			return nil, errMalformed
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
			return nil, errMalformed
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
		return "", errMalformed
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
	return "", errMalformed
}

func (d *decoder) number() (any, error) {
	end := 0
	for end < len(d.rest) && d.rest[end] != ',' && d.rest[end] != '}' && d.rest[end] != ']' {
		end++
	}
	f, err := strconv.ParseFloat(string(d.rest[:end]), 64)
	if errors.Is(err, strconv.ErrSyntax) {
		return nil, errMalformed
	}
	text := d.rest[:end]
	if d.rest = d.rest[end:]; end > maxExactDigits {
		return newLong(f, text), nil
	}
	return f, nil
}
