package filter

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
	"cel.dev/cel-go/common/types/traits"
	"cel.dev/cel-go/parser"
)

// itemVariables returns those of index and item that a rule reads. The variable of a loop may hide one.
func itemVariables(root ast.Expr) (names []string) {
	for _, name := range []string{"index", "item"} {
		hides := func(e ast.Expr) bool {
			return e.Kind() == ast.ComprehensionKind && e.AsComprehension().IterVar() == name
		}
		if mentions(root, name) && find(root, hides) == nil {
			names = append(names, name)
		}
	}
	return names
}

// compileItem returns an expression for the part of a response in which a rule looks up its item, or nil. names are the
// rule's itemVariables. The part is as small as possible, because erasing another event doesn't remove it from the log.
//
//	!body.errors.exists(e, e.row == index)  → body.errors.filter(e, e.row == index)
//	!(item.id in body.errors)               → body.errors[string(item.id)]
//	body.items[index].ok                    → body.items[index]
func compileItem(rule *ast.AST, names []string) (item *Filter, mayShare bool) {
	l := lookups{rule, names}

	var source string
	ast.PreOrderVisit(rule.Expr(), ast.NewExprVisitor(func(e ast.Expr) {
		if source == "" {
			source, mayShare = l.search(e)
			source = cmp.Or(source, l.element(e))
		}
	}))

	s := itemScope
	s.anyResult = true
	item, _ = s.compile(source, checkCost) // the rule works without it
	return item, mayShare
}

// lookups finds the places where a rule looks up its item.
type lookups struct {
	rule  *ast.AST
	names []string
}

// element returns the source of the element that an expression reads or tests by the item, or "".
func (l lookups) element(e ast.Expr) string {
	args := e.AsCall().Args()
	byItem := func(container, key ast.Expr) bool {
		return mentions(container, "body") && mentions(key, l.names...) && !mentions(key, "body")
	}

	switch function := e.AsCall().FunctionName(); {
	case function == operators.Index && byItem(args[0], args[1]):
		return l.sourceOf(e)
	case function == operators.In && byItem(args[1], args[0]):
		return fmt.Sprintf("%s[string(%s)]", l.sourceOf(args[1]), l.sourceOf(args[0]))
	}
	return ""
}

// search returns the source of the elements that pass all of a loop's comparisons with the item, or "". Unless one of
// them tests for equality, several items may share an element.
func (l lookups) search(e ast.Expr) (source string, mayShare bool) {
	if e.Kind() != ast.ComprehensionKind || !mentions(e.AsComprehension().IterRange(), "body") {
		return "", false
	}
	loop := e.AsComprehension()

	var conditions []string
	mayShare = true
	ast.PostOrderVisit(loop.LoopStep(), ast.NewExprVisitor(func(e ast.Expr) {
		call := e.AsCall()
		isComparison := slices.Contains(comparisons, call.FunctionName())
		if !isComparison || !mentions(e, l.names...) || !mentions(e, loop.IterVar()) || mentions(e, "body") {
			return
		}

		if call.FunctionName() == operators.Equals || call.FunctionName() == operators.NotEquals {
			mayShare = false
		}
		if call.FunctionName() == operators.NotEquals {
			conditions = append(conditions, "!("+l.sourceOf(e)+")")
		} else {
			conditions = append(conditions, l.sourceOf(e))
		}
	}))
	if conditions == nil {
		return "", false
	}

	all := strings.Join(conditions, " && ")
	return fmt.Sprintf("%s.filter(%s, %s)", l.sourceOf(loop.IterRange()), loop.IterVar(), all), mayShare
}

var comparisons = []string{operators.Equals, operators.NotEquals, operators.In, "contains", "startsWith", "endsWith"}

func (l lookups) sourceOf(e ast.Expr) string {
	source, _ := parser.Unparse(e, l.rule.SourceInfo()) // after an error, the result doesn't compile
	return source
}

// maxItemText limits the result of ItemText, in bytes.
const maxItemText = 600

// ItemText returns the part of a response that is about its current item, or "" if that is not known. A long text
// is cut and ends with "…". It may contain secrets and event data. r may be nil.
func (r *Rule) ItemText(response *Response) string {
	if r == nil || r.item == nil {
		return ""
	}
	v, err := r.evaluate(r.item, response)
	if err != nil {
		return ""
	}

	if results, ok := v.(traits.Lister); ok && r.mayShare {
		response.noteResults(results)
	}

	text := appendValue(nil, v)
	response.Cost += meter{maxCost: maxRuleCost}.weigh(v)
	if len(text) > maxItemText {
		return strings.ToValidUTF8(string(text[:maxItemText]), "") + "…"
	}
	return string(text)
}

// noteResults records which results are about the current item.
func (r *Response) noteResults(results traits.Lister) {
	if r.itemsByResult == nil {
		r.itemsByResult = map[string][]int{}
	}

	for i := range results.Size().(types.Int) {
		text := string(appendValue(nil, results.Get(i)))
		if items := r.itemsByResult[text]; !slices.Contains(items, r.item.index) {
			r.itemsByResult[text] = append(items, r.item.index)
		}
	}
}

// ItemsWithSharedResult returns the indexes of the items whose ItemText had a result that names another item too. An
// index may be repeated.
func (r *Response) ItemsWithSharedResult() (indexes []int) {
	for _, items := range r.itemsByResult {
		if len(items) > 1 {
			indexes = append(indexes, items...)
		}
	}
	return indexes
}

// appendValue appends a value of a JSON body, for people to read.
func appendValue(b []byte, v ref.Val) []byte {
	if len(b) > maxItemText {
		return b
	}

	switch v := v.(type) {
	case types.String:
		return strconv.AppendQuote(b, string(v))
	case types.Double:
		return strconv.AppendFloat(b, float64(v), 'f', -1, 64)
	case traits.Lister:
		return appendList(b, v)
	case traits.Mapper:
		return appendObject(b, v)
	}
	return fmt.Append(b, v.ConvertToType(types.StringType).Value())
}

func appendList(b []byte, list traits.Lister) []byte {
	b = append(b, '[')
	for i := range list.Size().(types.Int) {
		if i > 0 {
			b = append(b, ", "...)
		}
		b = appendValue(b, list.Get(i))
	}
	return append(b, ']')
}

func appendObject(b []byte, object traits.Mapper) []byte {
	var keys []types.String
	for it := object.Iterator(); it.HasNext() == types.True; {
		key, _ := it.Next().(types.String)
		keys = append(keys, key)
	}
	slices.Sort(keys)

	b = append(b, '{')
	for i, key := range keys {
		if i > 0 {
			b = append(b, ", "...)
		}
		b = append(appendValue(b, key), ": "...)
		b = appendValue(b, object.Get(key))
	}
	return append(b, '}')
}
