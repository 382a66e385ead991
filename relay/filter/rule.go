package filter

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/types"
)

// Rule is a compiled expression that judges a response. It is immutable and safe for concurrent use.
type Rule struct {
	compiled   *Filter
	statusOnly bool
}

var ruleScope = scope{
	environment: sync.OnceValues(func() (*cel.Env, error) {
		return newEnvironment(
			cel.Variable("status", cel.IntType),
			cel.Variable("headers", cel.MapType(cel.StringType, cel.StringType)),
			cel.Variable("body", cel.DynType),
			cel.Variable("text", cel.StringType))
	}),
	hint: "use status, headers, text or body, such as body.",
}

// CompileRule is Compile for a rule.
func CompileRule(source string) (*Rule, error) {
	statusOnly := true
	compiled, err := ruleScope.compile(source, func(e *cel.Ast) error {
		ast.PreOrderVisit(e.NativeRep().Expr(), ast.NewExprVisitor(func(e ast.Expr) {
			if name := strings.TrimPrefix(e.AsIdent(), "."); name == "headers" || name == "body" || name == "text" {
				statusOnly = false
			}
		}))
		return checkCost(e)
	})
	if err != nil {
		return nil, err
	}
	return &Rule{compiled, statusOnly}, nil
}

// StatusOnly reports whether the rule needs nothing of a response but its status. A nil rule needs nothing.
func (r *Rule) StatusOnly() bool { return r == nil || r.statusOnly }

// Response is a response to which rules are applied, one at a time. Its parts are converted when a rule reads them.
type Response struct {
	Status int
	// VisitHeader calls a function for each field of the header.
	VisitHeader func(func(name, value []byte))
	Body        []byte
	// TooLong means that Body is only the start of the body. Incomplete means that the response ended early.
	TooLong, Incomplete bool
	// Cost is the cost of the rules applied so far, in units of 0.1 µs.
	Cost uint64

	headers map[string]string
	json    any
	parsed  bool
	notJSON bool
}

// unreadableBody is the error of a rule that reads a part of the response that is not available. Null in its place
// would let !has(body.error) accept a response whose error nobody has seen.
type unreadableBody string

func (u unreadableBody) Error() string { return string(u) }

// ResolveName returns the value of a variable. It implements cel.Activation.
func (r *Response) ResolveName(name string) (any, bool) {
	switch {
	case name == "status":
		return types.Int(r.Status), true
	case name == "headers":
		return r.headerMap(), true
	case name != "body" && name != "text":
		return nil, false
	}
	switch coding := r.headerMap()["content-encoding"]; {
	case r.Incomplete:
		return types.WrapErr(unreadableBody("the response is incomplete")), true
	case coding != "" && !strings.EqualFold(coding, "identity") && len(r.Body) > 0:
		return types.WrapErr(unreadableBody("the response is compressed; send the header Accept-Encoding: identity")), true
	case name == "text":
		return strings.ToValidUTF8(string(r.Body), "\ufffd"), true
	case r.TooLong && startsAsJSON(r.Body):
		return types.WrapErr(unreadableBody("the response is too long for body; use text, which has its start")), true
	}
	return r.parse(), true
}

// Parent returns nil because there are no other variables.
func (r *Response) Parent() cel.Activation { return nil }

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

var byteOrderMark = []byte("\ufeff")

// startsAsJSON reports whether a body with this start can be JSON.
func startsAsJSON(start []byte) bool {
	err := json.NewDecoder(bytes.NewReader(bytes.TrimPrefix(start, byteOrderMark))).Decode(new(json.RawMessage))
	_, invalid := errors.AsType[*json.SyntaxError](err)
	return !invalid
}

// parse returns the body as JSON, or nil if it is something else.
func (r *Response) parse() any {
	if !r.parsed {
		var compact bytes.Buffer
		err := json.Compact(&compact, bytes.ToValidUTF8(bytes.TrimPrefix(r.Body, byteOrderMark), []byte("\ufffd")))
		if err == nil {
			r.json, err = decode(compact.Bytes())
		}
		r.parsed, r.notJSON = true, err != nil
	}
	return r.json
}

// Holds reports whether the rule is true for a response. It is not if the evaluation fails. The error never quotes the
// response, so it has no secrets to mask and no event data to erase.
func (r *Rule) Holds(response *Response) (bool, error) {
	v, cost, err := r.compiled.evaluate(response)
	response.Cost += cost
	if err != nil {
		return false, errors.New(r.explain(err, response))
	}
	holds, ok := v.(types.Bool)
	if !ok {
		return false, fmt.Errorf("it returned a value of type %s, not true or false", v.Type().TypeName())
	}
	return bool(holds), nil
}

// explain replaces the message of the library, which may quote values.
func (r *Rule) explain(err error, response *Response) string {
	if u, ok := errors.AsType[unreadableBody](err); ok {
		return string(u)
	}
	message := err.Error()
	key, missing := strings.CutPrefix(message, "no such key: ")
	path, source := "", r.compiled.source
	if missing && len(key) <= len(source) {
		key = regexp.QuoteMeta(key)
		path = regexp.MustCompile(`\b(body|headers)[\w.\[\]]*(\.` + key + `\b|\[["']` + key + `["']\])`).FindString(source)
	}
	switch {
	case strings.Contains(message, "cost limit exceeded"):
		return "it exceeded the cost limit"
	case strings.HasPrefix(path, "headers") && key != strings.ToLower(key):
		return "write " + path + " in lower case"
	case response.notJSON && !strings.HasPrefix(path, "headers"):
		return "body is null, because the response is not JSON"
	case path != "":
		return "the response has no " + path
	case missing || strings.HasPrefix(message, "index out of bounds"):
		return "the response lacks a field or an element that the rule reads"
	}
	return "an operator or function got a value of the wrong type or form"
}
