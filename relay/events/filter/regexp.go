package filter

import (
	"math"
	"regexp"
	"regexp/syntax"

	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/interpreter"

	"github.com/omnisales/edgerelay/relay/internal/regexcost"
)

// matchesConstant names the calls of matches() whose regular expression is a constant. It is compiled with the filter.
// Any other is compiled in each call, and the call costs more.
const matchesConstant = "matches_constant"

// matches implements the function matches(). Both the text and the expression can come from the event's data.
func matches(text, pattern ref.Val) ref.Val {
	p, ok := pattern.(types.String)
	if !ok {
		return types.MaybeNoSuchOverloadErr(text)
	}
	return meter{maxCost: maxCost}.matcher(string(p), steps(string(p), maxCost))(text)
}

// matcher compiles a regular expression of n steps, unless it is too large. The function that it returns fails before
// matching if the call would cost more than a whole evaluation may.
func (m meter) matcher(pattern string, n uint64) func(text ...ref.Val) ref.Val {
	if n > maxRegexp {
		return func(...ref.Val) ref.Val { return types.NewErr("the regular expression is too large") }
	}
	compiled, err := regexp.Compile(pattern)
	return func(text ...ref.Val) ref.Val {
		s, ok := text[0].(types.String)
		switch {
		case !ok:
			return types.MaybeNoSuchOverloadErr(text[0])
		case m.weigh(s)*n > m.maxCost:
			return types.NewErr("actual cost limit exceeded: the text is too long for this regular expression")
		case err != nil:
			return types.WrapErr(err)
		}
		return types.Bool(compiled.MatchString(string(s)))
	}
}

// compileConstant replaces a call of matches() that has a constant regular expression.
func (m meter) compileConstant(call interpreter.InterpretableCall, pattern string) (interpreter.InterpretableCall, error) {
	match := m.matcher(pattern, m.constants[pattern])
	return interpreter.NewCall(call.ID(), call.Function(), matchesConstant, call.Args(), match), nil
}

// steps estimates the number of instructions that a regular expression compiles to. In the worst case, all of them run
// for each byte of text, in some 15 ns each. The length of the expression says little: "(a?){50}" is as long as
// "[0-9]{2}". An expression that costs more than limit to parse counts as too large.
func steps(pattern string, limit uint64) uint64 {
	if len(pattern) > MaxBytes || regexcost.Parsing(pattern) > limit {
		return math.MaxUint32
	}
	parsed, err := syntax.Parse(pattern, syntax.Perl)
	if err != nil {
		return 1 // an invalid expression matches nothing
	}
	return regexcost.Steps(parsed, true)
}
