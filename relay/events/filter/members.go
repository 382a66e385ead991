package filter

import (
	"maps"
	"slices"
	"strings"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"

	"github.com/omnisales/edgerelay/relay/events/canonical"
	"github.com/omnisales/edgerelay/relay/events/jsontree"
)

// memberUse says which members of an event's data an expression can read.
type memberUse struct {
	all   bool // it uses the data as a whole, or computes a key
	names []string
}

func membersOf(root ast.Expr) memberUse {
	isData := func(e ast.Expr) bool { return strings.TrimPrefix(e.AsIdent(), ".") == "data" }

	var uses int
	var names []string
	ast.PreOrderVisit(root, ast.NewExprVisitor(func(e ast.Expr) {
		args := e.AsCall().Args()
		switch {
		case isData(e):
			uses++
		case e.Kind() == ast.SelectKind && isData(e.AsSelect().Operand()):
			names = append(names, e.AsSelect().FieldName())
		case e.AsCall().FunctionName() == operators.Index && isData(args[0]):
			if name, ok := args[1].AsLiteral().(types.String); ok {
				names = append(names, string(name))
			}
		}
	}))

	all := uses > len(names)
	slices.Sort(names)
	return memberUse{all: all, names: slices.Compact(names)}
}

// members is an object whose members are decoded when the first filter needs them.
type members struct {
	text    canonical.Text
	encoded map[string][]byte // those that are not decoded yet; nil: the text was not read yet
	decoded map[string]any
}

// decode adds members to m.decoded.
func (m *members) decode(use memberUse) error {
	if !use.all && len(use.names) == 0 {
		return nil
	}
	if m.encoded == nil {
		encoded, err := jsontree.Split(m.text)
		if err != nil {
			return err
		}
		m.encoded = encoded
		m.decoded = map[string]any{}
	}

	names := slices.Values(use.names)
	if use.all {
		names = maps.Keys(m.encoded)
	}
	for name := range names {
		raw, ok := m.encoded[name]
		if !ok {
			continue
		}

		value, err := decode(raw)
		if err != nil {
			return err
		}
		m.decoded[name] = value
		delete(m.encoded, name)
	}
	return nil
}
