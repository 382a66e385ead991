package filter

import (
	"errors"
	"math"
	"strconv"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/overloads"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
	"cel.dev/cel-go/interpreter"

	"github.com/omnisales/edgerelay/relay/events/canonical"
	"github.com/omnisales/edgerelay/relay/events/jsontree"
)

// long is a number that may have more digits than a double keeps, such as a 64-bit id. It is a double in calculations,
// and exact in comparisons and conversions.
type long struct {
	types.Double
	text  string
	exact canonical.Number
}

func newLong(f float64, text []byte) long {
	return long{types.Double(f), string(text), canonical.ParseNumber(text)}
}

// maxExactDigits is the number of digits that every double keeps.
const maxExactDigits = 15

// decode converts canonical JSON into the types that CEL expects.
func decode(data []byte) (any, error) { return jsontree.Decode(data, decodeNumber) }

// decodeNumber returns a double or a long. A number that is out of range becomes an infinity.
func decodeNumber(text []byte) (any, error) {
	f, err := strconv.ParseFloat(string(text), 64)
	if errors.Is(err, strconv.ErrSyntax) {
		return nil, jsontree.ErrMalformed
	}
	if len(text) > maxExactDigits {
		return newLong(f, text), nil
	}
	return f, nil
}

// ConvertToType implements ref.Val.
func (l long) ConvertToType(to ref.Type) ref.Val {
	switch to {
	case types.StringType:
		return types.String(l.text)
	case types.IntType, types.UintType:
		if whole := types.String(l.text).ConvertToType(to); !types.IsError(whole) {
			return whole
		}
	case types.DoubleType:
		return l
	}
	return l.Double.ConvertToType(to)
}

// Equal implements ref.Val.
func (l long) Equal(other ref.Val) ref.Val { return types.Bool(compare(l, other) == types.IntZero) }

// Compare implements traits.Comparer.
func (l long) Compare(other ref.Val) ref.Val { return compare(l, other) }

// rounded returns a value as the library knows it.
func rounded(v ref.Val) ref.Val {
	if l, ok := v.(long); ok {
		return l.Double
	}
	return v
}

// text is CEL's string(). The library's writes 1234567.0 as 1.234567e+06.
func text(v ref.Val) ref.Val {
	switch v := v.(type) {
	case types.Double:
		if size := math.Abs(float64(v)); size >= 1e-6 && size < 1e21 {
			return types.String(strconv.FormatFloat(float64(v), 'f', -1, 64))
		}
	case types.Null, *types.Type: // they have a conversion that string() does not offer
		return types.NoSuchOverloadErr()
	}
	return v.ConvertToType(types.StringType)
}

// exact returns the value of a finite number.
func exact(v ref.Val) canonical.Number {
	if l, ok := v.(long); ok {
		return l.exact
	}
	return canonical.ParseNumber([]byte(text(v).(types.String)))
}

// is reports whether v is a double that passes a test.
func is(v ref.Val, test func(float64) bool) bool {
	d, ok := v.(types.Double)
	return ok && test(float64(d))
}

func infinite(f float64) bool { return math.IsInf(f, 0) }

// compare returns -1, 0, 1 or an error. The digits of a long decide only between numbers that round to the same double.
func compare(a, b ref.Val) ref.Val {
	left, ok := rounded(a).(traits.Comparer)
	if !ok {
		return types.NoSuchOverloadErr()
	}
	order := left.Compare(rounded(b))
	_, longA := a.(long)
	_, longB := b.(long)
	if order != types.IntZero || !longA && !longB || is(a, infinite) || is(b, infinite) {
		return order
	}
	return types.Int(exact(a).Compare(exact(b)))
}

// equal asks both values, because the library's numbers don't know long, not even in lists.
func equal(a, b ref.Val) bool {
	return types.Equal(a, b) == types.True || types.Equal(b, a) == types.True
}

func contains(args ...ref.Val) ref.Val {
	switch in := args[1].(type) {
	case traits.Lister:
		return listContains(in, args[0], equal)
	case traits.Container:
		return in.Contains(rounded(args[0]))
	}
	return types.NoSuchOverloadErr()
}

func listContains(list traits.Lister, v ref.Val, same func(a, b ref.Val) bool) types.Bool {
	for it := list.Iterator(); it.HasNext() == types.True; {
		if same(v, it.Next()) {
			return true
		}
	}
	return false
}

type operation = func(args ...ref.Val) ref.Val

// ordering returns an operator that is true if compare returns a number from low to high.
func ordering(low, high types.Int) operation {
	return func(args ...ref.Val) ref.Val {
		if is(args[0], math.IsNaN) || is(args[1], math.IsNaN) {
			return types.False
		}
		result := compare(args[0], args[1])
		if order, ok := result.(types.Int); ok {
			return types.Bool(low <= order && order <= high)
		}
		return result
	}
}

func calculation[T any](do func(T, ref.Val) ref.Val) operation {
	return func(args ...ref.Val) ref.Val {
		if left, ok := args[0].(T); ok {
			return do(left, rounded(args[1]))
		}
		return types.NoSuchOverloadErr()
	}
}

// operations replaces the library's functions that a long can reach.
var operations = map[string]operation{
	operators.Equals:            func(args ...ref.Val) ref.Val { return types.Bool(equal(args[0], args[1])) },
	operators.NotEquals:         func(args ...ref.Val) ref.Val { return types.Bool(!equal(args[0], args[1])) },
	operators.In:                contains,
	operators.Less:              ordering(-1, -1),
	operators.LessEquals:        ordering(-1, 0),
	operators.Greater:           ordering(1, 1),
	operators.GreaterEquals:     ordering(0, 1),
	operators.Add:               calculation(traits.Adder.Add),
	operators.Subtract:          calculation(traits.Subtractor.Subtract),
	operators.Multiply:          calculation(traits.Multiplier.Multiply),
	operators.Divide:            calculation(traits.Divider.Divide),
	overloads.TypeConvertString: func(args ...ref.Val) ref.Val { return text(args[0]) },
}

// exactNumbers makes a program use operations, and keeps the digits of constants such as 820982911946154508.0.
func exactNumbers(e *cel.Ast) cel.ProgramOption {
	source := []rune(e.Source().Content())
	return cel.CustomDecoratorV2(func(node interpreter.InterpretableV2) (interpreter.InterpretableV2, error) {
		switch n := node.(type) {
		case interpreter.InterpretableCall:
			if do := operations[n.Function()]; do != nil && !endsWithPlainConstant(n.Args()) {
				return interpreter.NewCall(n.ID(), n.Function(), n.OverloadID(), n.Args(), do), nil
			}
		case interpreter.InterpretableConst:
			d, isDouble := n.Value().(types.Double)
			at, _ := e.NativeRep().SourceInfo().GetOffsetRange(n.ID())
			if isDouble && at.Stop-at.Start > maxExactDigits && int(at.Stop) <= len(source) {
				written := string(source[at.Start:at.Stop])
				if f, err := strconv.ParseFloat(written, 64); err == nil && f == float64(d) {
					return interpreter.NewConstValue(n.ID(), newLong(f, []byte(written))), nil
				}
			}
		}
		return node, nil
	})
}

// endsWithPlainConstant reports whether the library's operator, which is faster, is exact: it calls a method of the
// left operand, so only a long on the right needs operations.
func endsWithPlainConstant(args []interpreter.InterpretableV2) bool {
	right, constant := args[len(args)-1].(interpreter.InterpretableConst)
	if !constant || len(args) != 2 {
		return false
	}
	_, isLong := right.Value().(long)
	return !isLong
}
