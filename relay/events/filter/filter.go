// Package filter evaluates CEL expressions: filters, which decide whether a webhook gets an event, and rules, which
// judge a receiver's response. Only this package uses the CEL library. It does no I/O: a filter sees the event's type
// as `event` and its data as `data`, but no clock, no other event and nothing of the node.
//
// An expression gives the same result for an event on every node. An evaluation never costs more than its limit,
// whatever the expression and the data are.
//
// The language is https://github.com/google/cel-spec with the string methods lowerAscii(), upperAscii() and trim(). All
// numbers in the data are doubles, but see long. Comparisons work across number types, so `data.total > 100` does not
// need `100.0`.
package filter

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/env"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/interpreter"

	"github.com/omnisales/edgerelay/relay/events/canonical"
	"github.com/omnisales/edgerelay/relay/events/jsontree"
	"github.com/omnisales/edgerelay/relay/webhooks/setting"
)

// Limits of an expression and of one evaluation.
const (
	MaxBytes  = setting.LimitFilter
	maxNodes  = 1000
	maxDepth  = 64
	maxCost   = 50_000 // of one evaluation, in units of meter: 5 ms
	maxRegexp = 1000   // instructions of a compiled regular expression

	maxListVariables = 8
	maxTypeCalls     = 8
	maxRegexpParsing = 5 * maxCost // of all constant regular expressions

	// MaxEventCost is the maximum cost of all filters that are applied to one event: 0.2 s. A simple filter costs less
	// than 10. Large events get more: see large.go.
	MaxEventCost = 2_000_000
)

// Filter is a compiled expression. It is safe for concurrent use.
type Filter struct {
	source  string
	program cel.Program
	maxCost uint64
	scope   *scope
	members memberUse
	result  *cel.Type
	doubled [maxDoublings]atomic.Pointer[Filter] // with higher limits, compiled for the first event that needs them
}

// scope has the variables of one kind of expression.
type scope struct {
	environment func() (*cel.Env, error)
	hint        string // for an unknown name, which is appended
	maxCost     uint64 // of one evaluation
	anyResult   bool   // the result need not be true or false
	// quotedNumbers makes a number equal to a text with its digits.
	quotedNumbers bool
}

var filterScope = scope{
	environment: sync.OnceValues(func() (*cel.Env, error) {
		return newEnvironment(
			cel.Variable("event", cel.StringType),
			cel.Variable("data", cel.MapType(cel.StringType, cel.DynType)))
	}),
	hint:    "fields of the event start with data., such as data.",
	maxCost: maxCost,
}

// newEnvironment returns the functions that all expressions can use, with the given variables.
func newEnvironment(variables ...cel.EnvOption) (*cel.Env, error) {
	return cel.NewCustomEnv(append([]cel.EnvOption{
		cel.StdLib(cel.StdLibSubset(env.NewLibrarySubset().AddExcludedFunctions(env.NewFunction("matches")))),
		cel.ClearMacros(),
		cel.Macros(macros...),
		cel.CrossTypeNumericComparisons(true),
		cel.DefaultUTCTimeZone(true),
		cel.ParserExpressionSizeLimit(MaxBytes),
		cel.ExpressionNodeLimit(maxNodes),
		cel.ExpressionNestingDepthLimit(maxDepth),
		cel.Function("matches", cel.Overload("matches", []*cel.Type{cel.StringType, cel.StringType}, cel.BoolType),
			cel.MemberOverload("matches_string", []*cel.Type{cel.StringType, cel.StringType}, cel.BoolType), cel.SingletonBinaryBinding(matches)),
		stringMethod("lowerAscii", lowerASCII),
		stringMethod("upperAscii", upperASCII),
		stringMethod("trim", strings.TrimSpace),
	}, append(variables, timeZoneMethods()...)...)...)
}

// stringMethod declares a string method whose result is never longer than its input. The library's string extension is
// not used because its replace() and join() can build large strings before their cost is counted.
func stringMethod(name string, do func(string) string) cel.EnvOption {
	return cel.Function(name, cel.MemberOverload("string_"+name, []*cel.Type{cel.StringType}, cel.StringType,
		cel.UnaryBinding(func(v ref.Val) ref.Val { return types.String(do(string(v.(types.String)))) })))
}

func lowerASCII(s string) string {
	return strings.Map(func(r rune) rune { return mapCase(r, 'A', 'a') }, s)
}
func upperASCII(s string) string {
	return strings.Map(func(r rune) rune { return mapCase(r, 'a', 'A') }, s)
}

// mapCase converts a letter from the alphabet that starts at from to the one that starts at to. Other characters are
// unchanged.
func mapCase(r, from, to rune) rune {
	if r >= from && r < from+26 {
		return r - from + to
	}
	return r
}

// Compile compiles an expression. The error message is for the expression's author. It is one line, with the column if
// it is known.
func Compile(source string) (*Filter, error) { return filterScope.compile(source, checkCost) }

// Both returns an expression that an event passes if it passes two others. Either may be "".
func Both(a, b string) string {
	if a == "" || b == "" {
		return a + b
	}
	return enclose(a) + " && " + enclose(b)
}

func enclose(expression string) string {
	if strings.Contains(expression, "//") { // a comment would swallow the parenthesis
		return "(" + expression + "\n)"
	}
	return "(" + expression + ")"
}

// Load is Compile for a stored expression, or for Both of two. It lacks the limit of length, and those of checkCost,
// which earlier releases did not have.
func Load(source string) (*Filter, error) {
	return filterScope.compileAnyLength(source, func(*cel.Ast) error { return nil })
}

func (s scope) compile(source string, check func(*cel.Ast) error) (*Filter, error) {
	if len(source) > MaxBytes {
		return nil, fmt.Errorf("is %d bytes long, more than the limit of %d", len(source), MaxBytes)
	}
	return s.compileAnyLength(source, check)
}

func (s scope) compileAnyLength(source string, check func(*cel.Ast) error) (*Filter, error) {
	e, err := s.environment()
	if err != nil {
		return nil, err
	}
	ast, issues := e.Parse(source)
	if issues.Err() != nil {
		return nil, firstIssue(source, s.hint, issues)
	}
	// The form comes first, because checking the types of nested lists takes cubic time.
	if err := cmp.Or(requireConstants(ast), check(ast)); err != nil {
		return nil, err
	}
	if ast, issues = e.Check(ast); issues.Err() != nil {
		return nil, firstIssue(source, s.hint, issues)
	}
	if t := ast.OutputType(); !s.anyResult && !t.IsExactType(cel.BoolType) && !t.IsExactType(cel.DynType) {
		return nil, fmt.Errorf("returns a value of type %s, but must return true or false; add a comparison", t)
	}
	m, err := newMeter(ast, s.maxCost)
	if err != nil {
		return nil, err
	}

	options := []cel.ProgramOption{
		cel.CostLimit(s.maxCost),
		cel.CostTracking(m),
		exactNumbers(ast),
		cel.OptimizeRegex(&interpreter.RegexOptimization{Function: "matches", RegexIndex: 1, Factory: m.compileConstant}),
	}
	if s.quotedNumbers {
		options = append(options, cel.CustomDecoratorV2(allowQuotedNumbers))
	}

	program, err := e.Program(ast, options...)
	if err != nil {
		return nil, fmt.Errorf("can't be evaluated: %s", oneLine(err.Error()))
	}

	return &Filter{
		source:  source,
		program: program,
		maxCost: s.maxCost,
		scope:   &s,
		members: membersOf(ast.NativeRep().Expr()),
		result:  ast.OutputType(),
	}, nil
}

func oneLine(s string) string { return strings.Join(strings.Fields(s), " ") }

// String returns the source of the expression.
func (f *Filter) String() string { return f.source }

// Event is an event to which filters are applied, one at a time. It counts their cost.
type Event struct {
	eventType string
	data      members
	size      int // of the data, in bytes
	cost      uint64
}

// Cost returns the cost of all filters applied so far, in units of 0.1 µs.
func (e *Event) Cost() uint64 { return e.cost }

// NewEvent returns an event with the given data, which must be a canonical JSON object.
func NewEvent(eventType string, data []byte) (*Event, error) {
	return NewOutlinedEvent(eventType, canonical.Text{Bytes: data})
}

// NewOutlinedEvent is NewEvent for data that may have an outline.
func NewOutlinedEvent(eventType string, data canonical.Text) (*Event, error) {
	if !bytes.HasPrefix(data.Bytes, []byte("{")) || !bytes.HasSuffix(data.Bytes, []byte("}")) {
		return nil, jsontree.ErrMalformed
	}
	return &Event{eventType: eventType, data: members{text: data}, size: len(data.Bytes)}, nil
}

// ResolveName returns the value of a variable. It implements cel.Activation.
func (e *Event) ResolveName(name string) (any, bool) {
	switch name {
	case "event":
		return e.eventType, true
	case "data":
		return e.data.decoded, true
	}
	return nil, false
}

// Parent returns nil because there are no other variables.
func (e *Event) Parent() cel.Activation { return nil }

// Match reports whether the event passes the filter. An event does not pass if the evaluation fails, for example
// because the event has no field "total".
func (f *Filter) Match(e *Event) (bool, error) {
	if e.cost > MaxEventCost+e.extraBudget() {
		return false, errors.New("the filters of all webhooks took too long for this event, so this one was not evaluated")
	}
	if err := e.data.decode(f.members); err != nil {
		return false, err
	}

	v, cost, err := f.sizedFor(e).evaluate(e)
	e.cost += cost
	if err != nil {
		return false, &fault{f.source, err}
	}
	passes, ok := v.(types.Bool)
	if !ok {
		return false, fmt.Errorf("the filter returned a value of type %s, not true or false", v.Type().TypeName())
	}
	return bool(passes), nil
}

func (f *Filter) evaluate(variables cel.Activation) (v ref.Val, cost uint64, err error) {
	v, details, err := f.program.Eval(variables)
	cost = f.maxCost
	if details != nil && details.ActualCost() != nil {
		cost = min(cost, *details.ActualCost()) // a call that would exceed the limit is not made
	}
	return v, cost, err
}
