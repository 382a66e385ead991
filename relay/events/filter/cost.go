package filter

import (
	"errors"
	"fmt"
	"math"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"

	"github.com/omnisales/edgerelay/relay/internal/regexcost"
)

// The library's own cost model only looks at the top level of a value: comparing [[[…]]] costs as much as comparing
// [1]. And values that an expression builds from others share their parts, so 60 nested map() calls can make a value of
// 2^60 elements. Therefore expressions cannot build lists and maps, except with filter() (see macros and
// requireConstants), and the cost of each call depends on the size of its arguments (see meter).

// macros omits map(), and any macros that later versions of the language add.
var macros = []cel.Macro{cel.HasMacro, cel.AllMacro, cel.ExistsMacro, cel.ExistsOneMacro, cel.FilterMacro}

// requireConstants rejects lists with elements that are not constants, and all maps.
func requireConstants(e *cel.Ast) (err error) {
	ast.PreOrderVisit(e.NativeRep().Expr(), ast.NewExprVisitor(func(e ast.Expr) {
		switch e.Kind() {
		case ast.ListKind:
			for _, element := range e.AsList().Elements() {
				// The expansion of filter() appends its variable to a list.
				if k := element.Kind(); k != ast.LiteralKind && k != ast.IdentKind {
					err = errors.New("has a list whose elements are not all constants; compare them one by one with ||")
				}
			}
		case ast.MapKind, ast.StructKind:
			err = errors.New("creates a map; compare its fields one by one")
		}
	}))
	return err
}

// checkCost rejects a new expression whose few characters cost much: the time to check types is cubic in the nesting of
// type(), and each variable in a list can be as large as the event.
func checkCost(e *cel.Ast) (err error) {
	typeCalls, parsing := 0, uint64(0)
	ast.PreOrderVisit(e.NativeRep().Expr(), ast.NewExprVisitor(func(e ast.Expr) {
		variables := 0
		for _, element := range e.AsList().Elements() {
			if element.Kind() == ast.IdentKind {
				variables++
			}
		}
		if variables > maxListVariables {
			err = fmt.Errorf("has a list with more than %d variables; compare them one by one with ||", maxListVariables)
		}
		if e.AsCall().FunctionName() == "type" {
			inner := 0
			ast.PreOrderVisit(e, ast.NewExprVisitor(func(e ast.Expr) {
				if e.AsCall().FunctionName() == "type" {
					inner++
				}
			}))
			typeCalls = max(typeCalls, inner)
		}
	}))
	for _, pattern := range constantRegexps(e) {
		parsing += regexcost.Parsing(pattern)
	}
	switch {
	case typeCalls > maxTypeCalls:
		return fmt.Errorf("has more than %d calls of type() within each other; remove some", maxTypeCalls)
	case parsing > maxRegexpParsing:
		return errors.New("has regular expressions that take too long to compile; use smaller ranges of characters with (?i)")
	}
	return err
}

// constantRegexps returns the regular expressions of the calls of matches() that have a constant one.
func constantRegexps(e *cel.Ast) (all []string) {
	ast.PreOrderVisit(e.NativeRep().Expr(), ast.NewExprVisitor(func(e ast.Expr) {
		if args := e.AsCall().Args(); e.AsCall().FunctionName() == "matches" && len(args) > 0 {
			if pattern, ok := args[len(args)-1].AsLiteral().(types.String); ok {
				all = append(all, string(pattern))
			}
		}
	}))
	return all
}

// meter computes the cost of a filter's calls. One unit is about 0.1 µs.
type meter struct {
	constants map[string]uint64 // the steps of the filter's constant regular expressions
	maxCost   uint64
}

// newMeter returns an error if a constant regular expression is too large for matches.
func newMeter(e *cel.Ast, limit uint64) (meter, error) {
	m := meter{map[string]uint64{}, limit}
	for _, pattern := range constantRegexps(e) {
		if m.constants[pattern] = steps(pattern, math.MaxUint64); m.constants[pattern] > maxRegexp {
			return m, fmt.Errorf("has a regular expression that is too large (more than %d steps); shorten it, or lower the counts in {}", maxRegexp)
		}
	}
	return m, nil
}

// CallCost returns the cost of a call. The library calls it after the call.
func (m meter) CallCost(function, overload string, args []ref.Val, _ ref.Val) *uint64 {
	cost := uint64(1)
	switch function {
	case "type":
	case "_==_", "_!=_":
		if args[0].Type() != types.NullType && args[1].Type() != types.NullType {
			cost += m.weigh(args...)
		}
	case "@in", "in":
		if _, isMap := args[1].(traits.Mapper); isMap { // only the key is compared
			args = args[:1]
		}
		cost += m.weigh(args...)
	case "matches":
		pattern, _ := args[1].(types.String)
		n := m.constants[string(pattern)]
		if overload != matchesConstant {
			n = steps(string(pattern), maxCost)
			cost += regexcost.Parsing(string(pattern)) + n
		}
		cost += m.weigh(args...) + m.weigh(args[0])*n
	case "_+_":
		// Joining lists copies nothing, but a comparison of the result would be paid only when it is too late.
		if _, ofMacro := args[0].(traits.MutableLister); ofMacro {
			break
		}
		if left, ok := args[0].(traits.Lister); ok {
			cost += uint64(left.Size().(types.Int))/16 + m.weigh(args[1])
			break
		}
		fallthrough
	default:
		for _, a := range args {
			if _, large := a.(traits.Lister); !large {
				cost += m.weigh(a)
			}
		}
	}
	return &cost
}

// weigh returns the size of values: one per eight bytes of text and one per element. It stops above maxCost.
func (m meter) weigh(values ...ref.Val) (n uint64) {
	for _, v := range values {
		switch v := v.(type) {
		case types.String:
			n += uint64(len(v)) / 8
		case long:
			n += uint64(len(v.text)) / 32 // an id costs as much as any number
		case types.Bytes:
			n += uint64(len(v)) / 8
		case traits.Lister:
			for it := v.Iterator(); n <= m.maxCost && it.HasNext() == types.True; {
				n += 1 + m.weigh(it.Next())
			}
		case traits.Mapper:
			for it := v.Iterator(); n <= m.maxCost && it.HasNext() == types.True; {
				key := it.Next()
				n += 1 + m.weigh(key, v.Get(key))
			}
		}
	}
	return n
}
