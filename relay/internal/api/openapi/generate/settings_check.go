package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

var (
	generateOptions = []string{"flag", "own-code", "fixed", "response", "go"}
	secretKinds     = []any{nil, "write-only", "text", "url", "config"}

	// plainKeywords are those that generated code enforces, or that restrict nothing.
	plainKeywords = []string{
		"type", "enum", "default", "minimum", "maximum", "maxLength", "items", "maxItems", "description", "examples",
		"x-customers",
	}
)

// check returns an error if the generated code would not do what the description of the setting says. The error
// follows the setting's name.
func (s setting) check() error {
	for _, option := range s.Generate.Keys() {
		if !slices.Contains(generateOptions, option) {
			return fmt.Errorf("has the unknown option %s: use %s", option, strings.Join(generateOptions, ", "))
		}
	}

	for _, f := range s.Fields() {
		if !slices.Contains(secretKinds, f.Schema.Get("x-secret")) {
			return fmt.Errorf("has an unknown x-secret at %s: use one of %s", f.Path, secretKinds[1:])
		}
	}

	if s.Plain() {
		return s.checkPlain()
	}
	if s.ServerType() == "" || s.ClientType() == "" {
		return errors.New("needs its Go types: set x-generate.go")
	}
	return nil
}

func (s setting) checkPlain() error {
	const needsCode = "needs code of its own because of %s: set x-generate.own-code"
	if s.Reader() == "" {
		return fmt.Errorf(needsCode, "its type")
	}

	for _, f := range s.Fields() {
		for _, keyword := range f.Schema.Keys() {
			enforced := slices.Contains(plainKeywords, keyword) && (keyword != "enum" || !f.IsNumber())
			if !enforced {
				return fmt.Errorf(needsCode, keyword)
			}
		}

		limited := f.Max() != nil || f.Schema.Has("enum") || f.Schema.Text("type") == "boolean"
		if !limited || f.IsNumber() && !f.Schema.Has("minimum") {
			return fmt.Errorf("has no limits at %s: set minimum and maximum, maxLength, maxItems or enum", f.Path)
		}
	}

	// Stored webhooks lack a new field, so its zero value stands for the default. Only a boolean is stored as it is.
	nullIsNotZero := s.NullInResponse && s.baseType() != "string"
	switch {
	case !s.Schema.Has("default"):
		return errors.New("has no default: set it to the value that existing webhooks have")
	case nullIsNotZero, s.GoDefault() != "" && s.allowsZero() && s.baseType() != "bool":
		return errors.New(`must have the default 0, "" or [], because that value stands for the default ` +
			"in a stored webhook: exclude the value with minimum or enum, or set x-generate.own-code")
	}
	return nil
}

// allowsZero reports whether the zero value of the setting's Go type is a value of its own.
func (s setting) allowsZero() bool {
	switch minimum := s.Schema.Get("minimum").(type) {
	case int:
		return minimum <= 0
	case float64:
		return minimum <= 0
	}
	return !s.Schema.Has("enum")
}
