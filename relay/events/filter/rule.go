package filter

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
)

// Rule is a compiled expression that judges a response. It is immutable and safe for concurrent use.
type Rule struct {
	compiled    *Filter
	statusOnly  bool
	readsText   bool
	expectsNull bool // it tests whether there is a JSON body, as body == null does
	readsFields bool // it takes body for an object or a list
	readsItem   bool
	item        *Filter // returns the part of a response that is about one item; nil: unknown
	mayShare    bool    // item returns a list of results, each of which may name several items
}

// maxRuleCost lets a rule search a response of 1 MiB with a short regular expression. It is about 0.3 s.
const maxRuleCost = 64 * maxCost

var ruleScope = scope{
	environment: ruleEnvironment(),
	hint:        "use status, headers, text or body, such as body.",
	maxCost:     maxRuleCost,
}

var itemScope = scope{
	environment:   ruleEnvironment(cel.Variable("index", cel.IntType), cel.Variable("item", cel.DynType)),
	hint:          "use index, item, status, headers, text or body, such as body[index].",
	maxCost:       maxRuleCost,
	quotedNumbers: true,
}

func ruleEnvironment(more ...cel.EnvOption) func() (*cel.Env, error) {
	return sync.OnceValues(func() (*cel.Env, error) {
		return newEnvironment(append(more,
			cel.Variable("status", cel.IntType),
			cel.Variable("headers", cel.MapType(cel.StringType, cel.StringType)),
			cel.Variable("body", cel.DynType),
			cel.Variable("text", cel.StringType))...)
	})
}

// CompileRule is Compile for a rule.
func CompileRule(source string) (*Rule, error) { return compileRule(ruleScope, source) }

// CompileItemRule is Compile for a rule that judges one item of a batch. It can also read index and item.
func CompileItemRule(source string) (*Rule, error) { return compileRule(itemScope, source) }

func compileRule(s scope, source string) (_ *Rule, err error) {
	r := &Rule{}
	r.compiled, err = s.compile(source, func(parsed *cel.Ast) error {
		root := parsed.NativeRep().Expr()
		r.statusOnly = !mentions(root, "headers", "body", "text")
		r.readsText = mentions(root, "text")
		r.expectsNull = find(root, testsForBody) != nil
		r.readsFields = find(root, looksIntoBody) != nil

		if names := itemVariables(root); names != nil {
			r.readsItem = true
			r.item, r.mayShare = compileItem(parsed.NativeRep(), names)
		}
		return checkCost(parsed)
	})
	if err != nil {
		return nil, err
	}
	return r, nil
}

// find returns the first part of an expression that matches, or nil. Inner parts come first.
func find(root ast.Expr, matches func(ast.Expr) bool) (found ast.Expr) {
	ast.PostOrderVisit(root, ast.NewExprVisitor(func(e ast.Expr) {
		if found == nil && matches(e) {
			found = e
		}
	}))
	return found
}

// mentions reports whether an expression reads one of the variables.
func mentions(root ast.Expr, names ...string) bool {
	return find(root, func(e ast.Expr) bool { return slices.Contains(names, strings.TrimPrefix(e.AsIdent(), ".")) }) != nil
}

// testsForBody reports whether an expression compares body with null, or is type(body).
func testsForBody(e ast.Expr) bool {
	call := e.AsCall()
	hasBody := slices.ContainsFunc(call.Args(), func(a ast.Expr) bool { return a.AsIdent() == "body" })
	hasNull := slices.ContainsFunc(call.Args(), func(a ast.Expr) bool { return a.AsLiteral() == types.NullValue })
	return hasBody && (hasNull || call.FunctionName() == "type")
}

// looksIntoBody reports whether an expression reads or tests a field or an element of body.
func looksIntoBody(e ast.Expr) bool {
	var container ast.Expr
	switch call := e.AsCall(); {
	case e.Kind() == ast.SelectKind:
		container = e.AsSelect().Operand()
	case e.Kind() == ast.ComprehensionKind:
		container = e.AsComprehension().IterRange()
	case call.FunctionName() == operators.Index:
		container = call.Args()[0]
	case call.FunctionName() == operators.In:
		container = call.Args()[1]
	default:
		return false
	}
	return container.AsIdent() == "body"
}

// StatusOnly reports whether the rule needs nothing of a response but its status. A nil rule needs nothing.
func (r *Rule) StatusOnly() bool { return r == nil || r.statusOnly }

// ReadsItem reports whether the rule can tell the items of a batch apart.
func (r *Rule) ReadsItem() bool { return r.readsItem }

// Holds reports whether the rule is true for a response. It is not if the evaluation fails. The error never quotes the
// response, so it has no secrets to mask and no event data to erase.
func (r *Rule) Holds(response *Response) (bool, error) {
	v, err := r.evaluate(r.compiled, response)
	if unreadable, ok := errors.AsType[Unreadable](err); ok {
		return false, unreadable
	}
	if err != nil {
		return false, errors.New(r.explain(err, response))
	}

	holds, ok := v.(types.Bool)
	if !ok {
		return false, fmt.Errorf("it returned a value of type %s, not true or false", v.Type().TypeName())
	}
	return bool(holds), nil
}

// evaluate runs the rule or its item. The cost of a response has a limit too, because it can have 1,000 items.
func (r *Rule) evaluate(expression *Filter, response *Response) (ref.Val, error) {
	if response.Cost > 4*maxRuleCost {
		return nil, errors.New("cost limit exceeded")
	}

	v, cost, err := expression.evaluate(variables{response, r})
	response.Cost += cost
	return v, err
}

// explain replaces the message of the library, which may quote values.
func (r *Rule) explain(err error, response *Response) string {
	message := err.Error()
	key, missing := strings.CutPrefix(message, "no such key: ")
	path, source := "", r.compiled.source
	if missing && len(key) <= len(source) {
		key = regexp.QuoteMeta(key)
		path = regexp.MustCompile(`\b(body|headers|item)[\w.\[\]]*(\.` + key + `\b|\[["']` + key + `["']\])`).FindString(source)
	}

	tooCostly := strings.Contains(message, "cost limit exceeded")
	switch {
	case tooCostly && r.readsItem:
		return "it exceeded the cost limit; lower batch.max_events"
	case tooCostly:
		return "it exceeded the cost limit"
	case strings.HasPrefix(path, "headers") && key != strings.ToLower(key):
		return "write " + path + " in lower case"
	case strings.HasPrefix(path, "item"):
		return "there is no " + path
	case response.notJSON && !strings.HasPrefix(path, "headers"):
		return "body is null, because the response is not JSON"
	case path != "":
		return "the response has no " + path
	case missing || strings.HasPrefix(message, "index out of bounds"):
		return "the response lacks a field or an element that the rule reads"
	}
	return "an operator or function got a value of the wrong type or form; use double(x) for a number in quotes"
}
