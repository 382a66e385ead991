package filter

import (
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
	"cel.dev/cel-go/interpreter"
)

// Many APIs put the row or the id of a refused item in quotes. In CEL, "3" never equals 3, so a rule would not find the
// item among the errors, and would count it as delivered.

var quotedOperations = map[string]operation{
	operators.Equals:    func(args ...ref.Val) ref.Val { return types.Bool(equalIfQuoted(args[0], args[1])) },
	operators.NotEquals: func(args ...ref.Val) ref.Val { return types.Bool(!equalIfQuoted(args[0], args[1])) },
	operators.In:        containsIfQuoted,
}

// allowQuotedNumbers makes a program use quotedOperations.
func allowQuotedNumbers(node interpreter.InterpretableV2) (interpreter.InterpretableV2, error) {
	call, ok := node.(interpreter.InterpretableCall)
	if !ok || quotedOperations[call.Function()] == nil {
		return node, nil
	}

	do := quotedOperations[call.Function()]
	return interpreter.NewCall(call.ID(), call.Function(), call.OverloadID(), call.Args(), do), nil
}

// quoted returns a number as a text, and any other value unchanged.
func quoted(v ref.Val) ref.Val {
	switch v.(type) {
	case types.Int, types.Uint, types.Double, long:
		return text(v)
	}
	return v
}

func equalIfQuoted(a, b ref.Val) bool {
	if a.Type() == types.StringType || b.Type() == types.StringType {
		return equal(quoted(a), quoted(b))
	}
	return equal(a, b)
}

func containsIfQuoted(args ...ref.Val) ref.Val {
	if list, ok := args[1].(traits.Lister); ok {
		return listContains(list, args[0], equalIfQuoted)
	}
	if found := contains(args...); found != types.False {
		return found
	}
	return contains(quoted(args[0]), args[1])
}
