package filter

import (
	"fmt"
	"regexp"
	"strings"

	"cel.dev/cel-go/cel"
)

// firstIssue returns the first error of a compilation, in words for the author of the expression.
func firstIssue(source, hint string, issues *cel.Issues) error {
	e := issues.Errors()[0]
	why := explainSyntax(source, hint, oneLine(e.Message))
	switch {
	case e.Location == nil || e.Location.Column() < 0:
		return fmt.Errorf("is not valid: %s", why)
	case strings.Contains(source, "\n"):
		return fmt.Errorf("is not valid at line %d, column %d: %s", e.Location.Line(), e.Location.Column()+1, why)
	}
	return fmt.Errorf("is not valid at column %d: %s", e.Location.Column()+1, why)
}

var (
	unexpected = regexp.MustCompile(`(?:mismatched|extraneous|no viable alternative at) input '(.*?)'(?: expecting|$)`)
	unreadable = regexp.MustCompile(`token recognition error at: '(.*)'$`)
	missing    = regexp.MustCompile(`missing '(.*?)' at `)
	undeclared = regexp.MustCompile(`undeclared reference to '(.*?)'`)
	mismatch   = regexp.MustCompile(`no matching overload for '(.*?)' applied to '(.*)'`)
)

// foreignOperators maps operators of other languages to those of CEL.
var foreignOperators = map[string]string{"and": "&&", "or": "||", "not": "!", "=": "==", "&": "&&", "|": "||", "<>": "!="}

func explainSyntax(source, hint, message string) string {
	group := func(re *regexp.Regexp) string {
		if found := re.FindStringSubmatch(message); found != nil {
			return strings.TrimSpace(found[1])
		}
		return ""
	}
	if sign := group(missing); sign != "" {
		return sign + " is missing"
	}
	if word := group(unexpected) + group(unreadable); word != "" {
		switch {
		case word == "<EOF>":
			return "the expression is incomplete"
		case foreignOperators[word] != "":
			return "use " + foreignOperators[word] + ", not " + word
		case strings.ContainsRune(`"'`, rune(word[0])):
			return "the closing quote is missing"
		}
		return "unexpected " + word
	}
	if name := group(undeclared); name != "" {
		if strings.Contains(source, name+"(") {
			return "unknown function " + name
		}
		if (name == "index" || name == "item") && hint == ruleScope.hint {
			return fmt.Sprintf("unknown name %q; only batch.item_success and batch.item_give_up have it", name)
		}
		return fmt.Sprintf("unknown name %q; %s%s", name, hint, name)
	}
	if found := mismatch.FindStringSubmatch(message); found != nil {
		return strings.Trim(found[1], "_") + " can't be applied to " + found[2]
	}
	return message
}

// typeHint names both common causes, because CEL doesn't say which types it got.
const typeHint = "use double(x) for a number in quotes, and 1.0 instead of 1 in calculations"

// fault is the error of an evaluation. Its text is built only when it is read, because a filter may fail for every
// event. The text quotes no value of the event, because it appears in warnings and logs.
type fault struct {
	source string
	err    error
}

func (f *fault) Unwrap() error { return f.err }

func (f *fault) Error() string {
	message := oneLine(f.err.Error())
	if key, ok := strings.CutPrefix(message, "no such key: "); ok {
		if path := regexp.MustCompile(`\bdata(\.\w+)*\.` + regexp.QuoteMeta(key) + `\b`).FindString(f.source); path != "" {
			return fmt.Sprintf("the event has no %s; test for it with has(%s)", path, path)
		}
		if !strings.Contains(f.source, key) {
			return "a map or object has no key that equals the event's value; test for it with the operator in"
		}
		return fmt.Sprintf("the event has no field %q where the filter looks for it", key)
	}
	if message == "no such overload" || strings.Contains(message, "filter.long") {
		return "an operator or function got a value of the wrong type; " + typeHint
	}
	return f.withoutValues(message)
}

// quotedValue matches a value in an error of CEL. Its group is the text before a value that has no quotes.
var quotedValue = regexp.MustCompile("\"(?:[^\"\\\\]|\\\\.)*(?:\"|$)|`.*|(unknown time zone |out of bounds: ).*")

// withoutValues masks the values in a message, except those that the filter itself has.
func (f *fault) withoutValues(message string) string {
	return quotedValue.ReplaceAllStringFunc(message, func(text string) string {
		before := quotedValue.FindStringSubmatch(text)[1]
		if strings.Contains(f.source, strings.Trim(text[len(before):], "\"`")) {
			return text
		}
		return before + "***"
	})
}
