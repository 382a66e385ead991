package signature

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
)

// Placeholders of templates.
const (
	text       = "" // not a placeholder
	id         = "id"
	event      = "event"
	timestamp  = "timestamp"
	date       = "time"
	body       = "body"
	signature  = "signature"
	signatures = "signatures"
)

var (
	inContent = []string{id, event, timestamp, date, body}
	inHeaders = []string{id, event, timestamp, date, signature, signatures}
)

// template is a parsed template.
type template []part

// part is a placeholder or the text between two of them.
type part struct {
	name string
	text string // of signatures: the separator
}

// parse parses a template with the allowed placeholders. Its errors continue a sentence that begins with a field.
func parse(source string, allowed []string) (t template, err error) {
	for rest := source; rest != ""; {
		at := strings.IndexAny(rest, "{}")
		if at < 0 {
			return append(t, part{text, rest}), nil
		}
		if at > 0 {
			t = append(t, part{text, rest[:at]})
		}
		place := utf8.RuneCountInString(source[:len(source)-len(rest)+at]) + 1
		end := strings.IndexByte(rest, '}')
		if rest[at] == '}' || end < 0 {
			return nil, fmt.Errorf("has a brace without its counterpart at character %d; placeholders are written as {%s}", place, allowed[0])
		}
		name, separator, separated := strings.Cut(rest[at+1:end], ":")
		if !slices.Contains(allowed, name) || separated != (name == signatures) {
			return nil, fmt.Errorf("has an unknown placeholder at character %d; use %s", place, listed(allowed))
		}
		t, rest = append(t, part{name, separator}), rest[end+1:]
	}
	return t, nil
}

func listed(names []string) string {
	shown := make([]string, len(names))
	for i, name := range names {
		shown[i] = "{" + name + "}"
		if name == signatures {
			shown[i] = "{signatures:SEPARATOR}"
		}
	}
	return strings.Join(shown[:len(shown)-1], ", ") + " or " + shown[len(shown)-1]
}

func (t template) has(names ...string) bool {
	return slices.ContainsFunc(t, func(p part) bool { return slices.Contains(names, p.name) })
}

// append appends a part other than the body and signatures.
func (p *part) append(dst []byte, m *Message) []byte {
	switch p.name {
	case id:
		return append(dst, m.ID...)
	case event:
		return append(dst, m.Event...)
	case timestamp:
		return strconv.AppendInt(dst, m.Timestamp, 10)
	case date:
		return time.Unix(m.Timestamp, 0).UTC().AppendFormat(dst, time.RFC3339)
	}
	return append(dst, p.text...)
}
