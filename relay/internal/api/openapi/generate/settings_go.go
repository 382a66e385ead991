package main

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/omnisales/edgerelay/relay/internal/api/openapi"
)

// scalars has the Go types of plain settings, with the server's reader, the placeholder of a flag, and the UI's input.
var scalars = map[string]struct{ reader, placeholder, input string }{
	"bool":     {"decode.Bool", "", "checkbox"},
	"int":      {"readInt", "N", "number"},
	"float64":  {"readFloat", "X", "number"},
	"string":   {"readString", "TEXT", "text"},
	"[]string": {"readStrings", "TEXT", "lines"},
}

var initialisms = []string{"api", "arn", "ca", "dns", "http", "id", "ip", "json", "jwt", "ms", "tls", "ttl", "url"}

// goName returns the Go name for a name or path of the API: ip_whitelist becomes IPWhitelist.
func goName(path string) string {
	path = strings.ReplaceAll(path, "*", "element")

	name := ""
	for word := range strings.FieldsFuncSeq(path, func(c rune) bool { return c == '_' || c == '.' || c == '-' }) {
		if slices.Contains(initialisms, word) {
			word = strings.ToUpper(word)
		}
		name += openapi.TypeName(word)
	}
	return name
}

// baseType returns the Go type that follows from the schema, or "".
func (f field) baseType() string {
	kind := f.Schema.Text("type")
	if f.Element != nil {
		kind += " of " + f.Element.Schema.Text("type")
	}

	return map[string]string{
		"boolean":          "bool",
		"integer":          "int",
		"number":           "float64",
		"string":           "string",
		"array of string":  "[]string",
		"object of string": "map[string]string",
	}[kind]
}

func isCollection(goType string) bool { return strings.Contains(goType, "[") }

// rawJSON is the Go type of an object without a struct.
const rawJSON = "json.RawMessage"

// ServerType returns the type in the server's response.
func (s setting) ServerType() string {
	derived := s.baseType()
	switch {
	case s.isObject():
		derived = rawJSON
	case s.NullInResponse() && derived != "":
		derived = "*" + derived
	}
	return cmp.Or(s.Generate.At("go").Text("server"), derived)
}

// Reader returns the server's function that reads a plain setting that is not an object.
func (f field) Reader() string { return scalars[f.baseType()].reader }

// GoDefault returns the default as a Go expression, or "" if it is a zero value.
func (f field) GoDefault() string {
	value := f.Schema.Get("default")
	list, isList := value.([]any)
	if value == nil || reflect.ValueOf(value).IsZero() || isList && len(list) == 0 {
		return ""
	}
	return strings.Replace(fmt.Sprintf("%#v", value), "[]interface {}", f.baseType(), 1)
}

// Shown returns the expression that converts a setting of the stored webhook w for a response.
func (s setting) Shown() string {
	stored := "w." + goName(s.Path)
	switch {
	case s.ServerType() == rawJSON:
		return fmt.Sprintf("showObject(%q, %s)", s.Path, stored)
	case s.isObject():
		return stored
	case s.NullInResponse():
		return "web.OrNull(" + stored + ")"
	case isCollection(s.baseType()):
		return "web.OrEmpty(" + stored + ")"
	case s.GoDefault() != "" && s.baseType() != "bool":
		return "cmp.Or(" + stored + ", " + s.GoDefault() + ")"
	}
	return stored
}

// Hidden returns what a response has in place of a setting that the key may not see.
func (s setting) Hidden() string {
	goType := s.ServerType()
	if strings.HasPrefix(goType, "*") || goType == rawJSON {
		return "nil"
	}

	zero := map[string]string{"bool": "false", "int": "0", "int64": "0", "float64": "0", "string": `""`}[goType]
	return cmp.Or(s.GoDefault(), zero, goType+"{}")
}

// MaskCode returns the statement that masks a secret field of the response s, or "". A write-only secret needs none,
// because the server never decrypts it for a response.
func (f field) MaskCode() string {
	kind := f.Schema.Text("x-secret")
	if kind == "" || kind == "write-only" {
		return ""
	}

	steps := strings.Split(f.Path, ".")
	value := "s." + goName(steps[0])
	code := ""
	for i, step := range steps[1:] {
		switch {
		case step == "*":
			code += fmt.Sprintf("for k%d := range %s {\n", i, value)
			value += fmt.Sprintf("[k%d]", i)
		case steps[i] == "*":
			value += "." + goName(step)
		default:
			code += "if " + value + " != nil {\n"
			value += "." + goName(step)
		}
	}

	end := strings.Repeat("\n}", strings.Count(code, "{"))
	return fmt.Sprintf("%s%s = mask%s(%[2]s)%[4]s", code, value, goName(kind), end)
}
