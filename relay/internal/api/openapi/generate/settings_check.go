package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

var (
	generateOptions = []string{"flag", "reader", "own-code", "fixed", "only-given", "hint", "zero", "response", "go"}
	ownCodeKinds    = []any{nil, "read", "all"}
	secretKinds     = []any{nil, "write-only", "text", "url", "config"}

	// plainKeywords are those that generated code enforces, or that restrict nothing.
	plainKeywords = []string{
		"type", "enum", "default", "minimum", "maximum", "maxLength", "items", "maxItems", "description", "examples",
		"x-customers",
	}
	objectKeywords = []string{
		"type", "properties", "required", "additionalProperties", "default", "description", "examples", "x-customers",
	}
)

// check returns an error if the generated code would not do what the description of the setting says. The error
// follows the setting's name.
func (s setting) check() error {
	if !slices.Contains(ownCodeKinds, s.Generate.Get("own-code")) {
		return errors.New("has an unknown own-code: use read or all")
	}

	for _, f := range s.Fields() {
		for _, option := range f.Generate.Keys() {
			if !slices.Contains(generateOptions, option) {
				return fmt.Errorf("has the unknown option %s: use %s", option, strings.Join(generateOptions, ", "))
			}
		}

		if !slices.Contains(secretKinds, f.Schema.Get("x-secret")) {
			return fmt.Errorf("has an unknown x-secret at %s: use one of %s", f.Path, secretKinds[1:])
		}
	}

	switch {
	case s.Plain() && s.isObject():
		return s.checkPlainObject()
	case s.Plain():
		return s.checkPlain()
	case s.ServerType() == "" || s.ClientType() == "":
		return errors.New("needs its Go types: set x-generate.go")
	}
	return nil
}

const needsCode = "needs code of its own because of %s: set x-generate.reader or own-code"

// checkLimits returns an error unless the readers of package webhooks enforce all that the field's schema says.
func (f field) checkLimits() error {
	if f.Reader() == "" {
		return fmt.Errorf(needsCode, "its type")
	}

	for _, f := range f.Fields() {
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
	return nil
}

func (s setting) checkPlain() error {
	if err := s.checkLimits(); err != nil {
		return err
	}

	// Stored webhooks lack a new field, so its zero value stands for the default. Only a boolean is stored as it is.
	nullIsNotZero := s.NullInResponse() && s.baseType() != "string"
	switch {
	case !s.Schema.Has("default"):
		return errors.New("has no default: set it to the value that existing webhooks have")
	case nullIsNotZero, s.GoDefault() != "" && s.allowsZero() && s.baseType() != "bool":
		return errors.New(`must have the default 0, "" or [], because that value stands for the default ` +
			"in a stored webhook: exclude the value with minimum or enum, or set x-generate.own-code")
	}
	return nil
}

func (s setting) checkPlainObject() error {
	for _, keyword := range s.Schema.Keys() {
		if !slices.Contains(objectKeywords, keyword) {
			return fmt.Errorf(needsCode, keyword)
		}
	}

	for _, part := range s.Members() {
		if err := part.checkLimits(); err != nil {
			return err
		}

		zeroIsValue := part.baseType() == "bool" || part.IsNumber() && part.allowsZero()
		if part.Required && zeroIsValue {
			return fmt.Errorf("can't tell whether %s is missing: give it a default instead", part.Path)
		}
		if !part.Required && !part.Schema.Has("default") {
			return fmt.Errorf("has no default at %s: set one, or require the field", part.Path)
		}
	}

	switch {
	case !s.Nullable || !s.Schema.Has("default") || s.Schema.Get("default") != nil:
		return errors.New("must have the default null, because existing webhooks lack it")
	case !s.Schema.Has("required") && !s.hasFlag():
		return errors.New("can't be turned on without a part: set x-generate.flag, or require a part")
	}
	return nil
}

// allowsZero reports whether the zero value of the field's Go type is a value of its own.
func (f field) allowsZero() bool {
	switch minimum := f.Schema.Get("minimum").(type) {
	case int:
		return minimum <= 0
	case float64:
		return minimum <= 0
	}
	return !f.Schema.Has("enum")
}
