package plugin

import (
	"bytes"
	"encoding/json"
	"iter"
	"slices"
	"unicode/utf8"
)

// The host accepts and passes only valid JSON. So values that a plugin passes on unchanged need no encoding/json, which
// is the most expensive part of most plugins. Allocations come next, so this file avoids them, and fmt too.

// members iterates over the fields of an object without white space. Names include their quotes. Anything may follow
// the object.
func members(object []byte) iter.Seq2[[]byte, json.RawMessage] {
	return func(yield func([]byte, json.RawMessage) bool) {
		for at, more := 0, len(object) > 0 && object[0] == '{'; more; {
			colon := end(object, at+1)
			if colon == len(object) || object[colon] != ':' {
				return
			}
			name := object[at+1 : colon]
			at = end(object, colon+1)
			more = yield(name, object[colon+1:at:at]) && at < len(object) && object[at] == ','
		}
	}
}

// fromData returns the rest of a body from the value of its field data on, or nil. It does not read that value.
func fromData(body []byte) []byte {
	for at, before := 0, byte('{'); at < len(body) && body[at] == before; before = ',' {
		if rest, ok := bytes.CutPrefix(body[at+1:], []byte(`"data":`)); ok {
			return rest
		}
		at = end(body, end(body, at+1)+1)
	}
	return nil
}

// end returns the index after the value that starts at i.
func end(b []byte, i int) int {
	for depth := 0; i < len(b); i++ {
		switch c := b[i]; {
		case c == '"':
			for i++; i < len(b) && b[i] != '"'; i++ {
				if b[i] == '\\' {
					i++
				}
			}
		case c == '{' || c == '[':
			depth++
		case depth == 0 && (c == ',' || c == ':' || c == '}' || c == ']'):
			return i
		case c == '}' || c == ']':
			depth--
		}
	}
	return min(i, len(b))
}

// decode decodes the value at the start of text.
func decode(text []byte, v any) error {
	m, ok := v.(*map[string]json.RawMessage)
	if !ok || len(text) == 0 || text[0] != '{' {
		return json.Unmarshal(text[:end(text, 0)], v)
	}
	if *m == nil {
		*m = map[string]json.RawMessage{}
	}
	for quoted, value := range members(text) {
		name := string(quoted[1 : len(quoted)-1])
		if !plain(name) {
			var unquoted string
			if err := json.Unmarshal(quoted, &unquoted); err != nil {
				return err
			}
			name = unquoted
		}
		(*m)[name] = value
	}
	return nil
}

// plain reports whether encoding/json reads and writes s between quotes without a change.
func plain(s string) bool {
	for _, c := range s {
		if c < ' ' || c == '"' || c == '\\' || c == '<' || c == '>' || c == '&' || c == '\u2028' || c == '\u2029' || c == utf8.RuneError {
			return false
		}
	}
	return true
}

// encode appends v to b.
func encode(b []byte, v any) ([]byte, error) {
	switch v := v.(type) {
	case changed:
		b = append(slices.Grow(b, len(v.Body)+256), `{"id":"`+v.ID()+`","event":"`+v.Type()+`","created_at":"`+v.CreatedAt()+`","data":`...)
		b, err := encode(b, v.data)
		return append(b, '}'), err
	case map[string]json.RawMessage:
		names := make([]string, 0, len(v))
		for name := range v {
			names = append(names, name)
		}
		slices.Sort(names)
		b = append(b, '{')
		for i, name := range names {
			if i > 0 {
				b = append(b, ',')
			}
			if plain(name) {
				b = append(append(append(b, '"'), name...), '"')
			} else {
				b, _ = encode(b, name) // cannot fail for a string
			}
			value := v[name]
			if len(value) == 0 {
				value = []byte("null")
			}
			b = append(append(b, ':'), value...)
		}
		return append(b, '}'), nil
	}
	text, err := json.Marshal(v)
	return append(b, text...), err
}
