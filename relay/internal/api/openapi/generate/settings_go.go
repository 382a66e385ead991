package main

import (
	"cmp"
	"fmt"
	"reflect"
	"regexp"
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

var initialisms = []string{"api", "ca", "dns", "http", "id", "ip", "json", "ms", "tls", "ttl", "url"}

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
func (s setting) baseType() string {
	kind := s.Schema.Text("type")
	if len(s.Parts) == 1 && s.Parts[0].Path == s.Path+".*" {
		kind += " of " + s.Parts[0].Schema.Text("type")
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

// ServerType returns the type in the server's response.
func (s setting) ServerType() string {
	derived := s.baseType()
	if s.NullInResponse && derived != "" {
		derived = "*" + derived
	}
	return cmp.Or(s.Generate.At("go").Text("server"), derived)
}

// ClientType returns the type in client.Webhook.
func (s setting) ClientType() string { return cmp.Or(s.Generate.At("go").Text("client"), s.baseType()) }

// FieldsType returns the type in client.WebhookFields, whose zero value is not sent.
func (s setting) FieldsType() string {
	derived := s.ClientType()
	positive := derived == "int" && !s.allowsZero()
	if !positive && !isCollection(derived) {
		derived = "*" + strings.TrimPrefix(derived, "*")
	}
	return cmp.Or(s.Generate.At("go").Text("fields"), derived)
}

// Reader returns the server's function that reads a plain setting.
func (s setting) Reader() string { return scalars[s.baseType()].reader }

// Comment returns the first sentence of the description as a comment.
func (s setting) Comment() string {
	sentence, _, _ := strings.Cut(s.Schema.Text("description")+" ", ". ")
	const tab = "    "
	return wrapped(strings.NewReplacer("`", "", "**", "").Replace(sentence)+".", tab+"// ")
}

// GoDefault returns the default as a Go expression, or "" if it is a zero value.
func (s setting) GoDefault() string {
	value := s.Schema.Get("default")
	list, isList := value.([]any)
	if value == nil || reflect.ValueOf(value).IsZero() || isList && len(list) == 0 {
		return ""
	}
	return strings.Replace(fmt.Sprintf("%#v", value), "[]interface {}", s.baseType(), 1)
}

// Shown returns the expression that converts a plain setting of the stored webhook w for a response.
func (s setting) Shown() string {
	stored := "w." + goName(s.Path)
	switch {
	case s.NullInResponse:
		return "web.OrNull(" + stored + ")"
	case isCollection(s.baseType()):
		return "web.OrEmpty(" + stored + ")"
	case s.GoDefault() != "" && s.baseType() != "bool":
		return "cmp.Or(" + stored + ", " + s.GoDefault() + ")"
	}
	return stored
}

// Hidden returns what a response has in place of a setting that the key may not see.
func (s setting) Hidden() string { return s.defaultOf(s.ServerType()) }

func (s setting) defaultOf(goType string) string {
	if strings.HasPrefix(goType, "*") {
		return "nil"
	}

	zero := map[string]string{"bool": "false", "int": "0", "float64": "0", "string": `""`}[goType]
	return cmp.Or(s.GoDefault(), zero, goType+"{}")
}

var exportedName = regexp.MustCompile(`\b[A-Z]`)

// Cleared returns the value of client.WebhookFields that removes the setting, for use outside package client.
func (s setting) Cleared() string {
	goType := exportedName.ReplaceAllString(s.FieldsType(), "client.$0")
	target, isPointer := strings.CutPrefix(goType, "*")

	switch {
	case !isPointer:
		return s.defaultOf(goType)
	case target == s.baseType():
		return "new(" + target + "(" + s.defaultOf(target) + "))"
	}
	return "&" + target + "{" + s.Generate.At("go").Text("cleared") + "}"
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

// cliFlag is a field of the CLI's struct settingFlags.
type cliFlag struct{ Type, Tag string }

// ClearName returns the name of the setting for --clear.
func (s setting) ClearName() string { return strings.ReplaceAll(s.Path, "_", "-") }

// Flag returns the setting's flag, or nil if that is written by hand. The flag of a time has no unit in its name,
// because it takes a duration.
func (s setting) Flag() *cliFlag {
	described := s.Generate.At("flag")
	if described == nil {
		return nil
	}

	name := s.ClearName()
	placeholder := scalars[s.baseType()].placeholder
	flag := &cliFlag{Type: s.FieldsType()}
	if flag.Type == "int" {
		flag.Type = "cli.Positive"
	}

	for unit, duration := range map[string]string{"-seconds": "cli.Seconds", "-ms": "cli.Milliseconds"} {
		if s.baseType() == "int" && strings.HasSuffix(s.ClearName(), unit) {
			name = strings.TrimSuffix(name, unit)
			placeholder = "DURATION"
			flag.Type = strings.Replace(s.FieldsType(), "int", duration, 1)
		}
	}

	value := fmt.Sprintf("placeholder:%q", cmp.Or(described.Text("placeholder"), placeholder))
	if s.baseType() == "bool" {
		value = `negatable:""`
	}
	flag.Tag = fmt.Sprintf("name:%q %s help:%q", name, value, strings.ReplaceAll(described.Text("help"), "`", ""))
	return flag
}
