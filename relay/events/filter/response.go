package filter

import (
	"bytes"
	"encoding/json"
	"strings"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/types"
)

// Response is a response to which rules are applied, one at a time. Its parts are converted when a rule first reads
// them.
type Response struct {
	Status int
	// VisitHeader calls a function for each field of the header.
	VisitHeader func(func(name, value []byte))
	// Text is the whole body in UTF-8, unless Unreadable is set.
	Text       string
	Unreadable Unreadable
	// Cost is the cost of the rules applied so far, in units of 0.1 µs.
	Cost uint64

	itemsByResult map[string][]int // see noteResults

	headers map[string]string
	json    any
	inner   any // the object or list in a body that was encoded twice; nil: there is none
	parsed  bool
	notJSON bool
	// These describe a body that is not JSON.
	blank, plainText bool

	item sentItem
}

// sentItem is the item of the request that rules for items judge.
type sentItem struct {
	index int
	body  []byte
	value any // nil: no rule has read it yet
}

// BytesPerCost is how much of a body is decoded and parsed in one unit of Response.Cost.
const BytesPerCost = 8

// SetItem chooses the item that rules for items judge, by its place in the request and its part of the body.
func (r *Response) SetItem(index int, body []byte) { r.item = sentItem{index: index, body: body} }

// itemValue returns the item as a JSON value, or as a text if it is not JSON.
func (r *Response) itemValue() any {
	if r.item.value != nil {
		return r.item.value
	}

	value, err := parseJSON(r.item.body)
	if err != nil {
		value = strings.ToValidUTF8(string(r.item.body), "\ufffd")
	}
	r.item.value = value
	r.Cost += uint64(len(r.item.body)) / BytesPerCost
	return value
}

// Unreadable is the error of a rule that needs a body that can't be read. Null in its place would let !has(body.error)
// accept a response whose error nobody has seen.
type Unreadable string

func (u Unreadable) Error() string { return string(u) }

const errNotJSON = Unreadable("the response is not JSON")

// variables are those of one rule for a response. They implement cel.Activation.
type variables struct {
	*Response
	rule *Rule
}

// ResolveName returns the value of a variable.
func (v variables) ResolveName(name string) (any, bool) {
	switch {
	case name == "status":
		return types.Int(v.Status), true
	case name == "index":
		return types.Int(v.item.index), true
	case name == "item":
		return v.itemValue(), true
	case name == "headers":
		return v.headerMap(), true
	case name != "body" && name != "text":
		return nil, false
	case v.Unreadable != "":
		return types.WrapErr(v.Unreadable), true
	case name == "text":
		return v.Text, true
	}

	v.parse()
	if v.notJSON && !v.bodyIsNull() {
		return types.WrapErr(errNotJSON), true
	}
	if v.inner != nil && v.rule.readsFields {
		return v.inner, true
	}
	return v.json, true
}

// Parent returns nil because there are no other variables.
func (v variables) Parent() cel.Activation { return nil }

// bodyIsNull reports whether the rule gets null for a body that is not JSON.
func (v variables) bodyIsNull() bool {
	return v.blank || v.rule.expectsNull && (v.plainText || v.rule.readsText)
}

func (r *Response) headerMap() map[string]string {
	if r.headers == nil {
		values := map[string][]string{}
		r.VisitHeader(func(name, value []byte) {
			lower := strings.ToLower(string(name))
			values[lower] = append(values[lower], string(value))
		})
		r.headers = make(map[string]string, len(values))
		for name, all := range values {
			r.headers[name] = strings.ToValidUTF8(strings.Join(all, ", "), "\ufffd")
		}
	}
	return r.headers
}

// parse reads the body as JSON, unless that is done already.
func (r *Response) parse() {
	if r.parsed {
		return
	}
	r.parsed = true

	var err error
	r.json, err = parseJSON([]byte(r.Text))
	if err != nil {
		r.notJSON = true
		r.blank = strings.TrimSpace(r.Text) == ""
		r.plainText = !strings.ContainsAny(r.Text, "<{") // as in an error page, or in JSON after a notice of PHP
	}

	if text, ok := r.json.(string); ok && strings.ContainsAny(text, "{[") {
		r.inner, _ = parseJSON([]byte(text)) // after an error, it is an ordinary text
	}
}

func parseJSON(text []byte) (any, error) {
	var compact bytes.Buffer
	if err := json.Compact(&compact, text); err != nil {
		return nil, err
	}
	return decode(compact.Bytes())
}
