package reference

import "github.com/omnisales/edgerelay/relay/events/canonical"

// Each calls fn for each number and non-empty string that a field selects in canonical data, with the field's index.
// A string has no quotes, and keeps its escapes. Each reads the data once and allocates nothing.
func Each(fields []string, data []byte, fn func(field int, value []byte)) {
	each(fields, canonical.Text{Bytes: data}, fn)
}

func each(fields []string, text canonical.Text, fn visitor) {
	if len(fields) == 0 {
		return
	}

	w := walker{fields: fields[:min(len(fields), maxWalked)], Text: text}
	w.value(0, progress{}, fn)
}

// Preferred returns a value of the first of the fields that has one, like Each, or nil. It reads no further than to a
// value of fields[0].
func Preferred(fields []string, data []byte) (found []byte) {
	if len(fields) == 0 {
		return nil
	}

	best := len(fields)
	w := walker{fields: fields[:min(len(fields), maxWalked)], Text: canonical.Text{Bytes: data}, untilFirstField: true}
	w.value(0, progress{}, func(field int, value []byte) {
		if field < best {
			best = field
			found = value
		}
	})
	return found
}

// progress says for each field how many of its bytes the path to a value has matched, with the separator after them.
type progress [maxWalked]int16

// offPath is the progress of a field that the path has left.
const offPath = -1

// walker reads canonical JSON, which has no spaces. Its methods take the offset of a value and return its end.
type walker struct {
	canonical.Text
	fields          []string
	untilFirstField bool
}

// visitor is not a field of walker, because it would then escape to the heap with all that it captures.
type visitor = func(field int, value []byte)

func (w *walker) value(at int, p progress, fn visitor) int {
	switch {
	case at >= len(w.Bytes):
		return at
	case w.Bytes[at] == '{':
		return w.object(at, p, fn)
	case w.Bytes[at] == '[':
		return w.array(at, p, fn)
	}

	value, end := scalar(w.Bytes, at)
	for i, field := range w.fields {
		if len(value) > 0 && int(p[i]) > len(field) {
			fn(i, value)
			if i == 0 && w.untilFirstField {
				return len(w.Bytes)
			}
		}
	}
	return end
}

func (w *walker) object(at int, p progress, fn visitor) int {
	for at++; at < len(w.Bytes) && w.Bytes[at] == '"'; {
		quote := canonical.ClosingQuote(w.Bytes, at)
		start := quote + len(`":`)
		if inside, ok := w.enter(p, w.Bytes[at+1:quote]); ok {
			at = w.value(start, inside, fn)
		} else {
			at = w.ValueEnd(start)
		}
		at = w.afterComma(at)
	}
	return at + 1
}

func (w *walker) array(at int, p progress, fn visitor) int {
	for at++; at < len(w.Bytes) && w.Bytes[at] != ']'; {
		at = w.afterComma(w.value(at, p, fn))
	}
	return at + 1
}

func (w *walker) afterComma(at int) int {
	if at < len(w.Bytes) && w.Bytes[at] == ',' {
		return at + 1
	}
	return at
}

// enter returns the progress at the value of a key. ok is false if no field leads there.
func (w *walker) enter(p progress, key []byte) (inside progress, ok bool) {
	for i, field := range w.fields {
		inside[i] = offPath
		end := int(p[i]) + len(key)
		if p[i] == offPath || end > len(field) {
			continue
		}

		endsName := end == len(field) || field[end] == '.' || field[end] == '_'
		if endsName && field[p[i]:end] == string(key) {
			inside[i] = int16(end + 1)
			ok = true
		}
	}
	return inside, ok
}

// scalar returns the text of a string or number, or nil for true, false and null.
func scalar(data []byte, at int) (value []byte, end int) {
	if data[at] == '"' {
		quote := canonical.ClosingQuote(data, at)
		return data[at+1 : quote], quote + 1
	}

	end = at + 1
	for end < len(data) && data[end] != ',' && data[end] != '}' && data[end] != ']' {
		end++
	}
	if data[at] > '9' {
		return nil, end
	}
	return data[at:end], end
}
