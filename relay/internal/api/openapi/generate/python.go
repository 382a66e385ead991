package main

import (
	"fmt"
	"regexp"
	"strings"
)

const pythonHeader = "# Generated from the OpenAPI document by `make reference`.\n"

const pythonTypesStart = `"""The API's types."""

from __future__ import annotations

from datetime import datetime
from typing import Any, Literal, NotRequired, TypedDict
`

const pythonRoutesStart = `"""The API's routes."""

from collections.abc import AsyncGenerator, Iterator
from typing import Unpack, cast

from ._call import path
from ._run import AsyncRunner, Runner
`

// pythonTypes returns the types of the client in Python.
func pythonTypes(m *clientModel) string {
	var b strings.Builder
	b.WriteString(pythonHeader + pythonTypesStart)

	names := &shape{}
	for _, s := range m.shapes {
		names.values = append(names.values, s.name)
	}
	b.WriteString("\n" + wrapped("__all__ = "+strings.TrimPrefix(pythonValues(names), "Literal"), "") + "\n")

	for _, s := range m.shapes {
		if s.kind == literalKind {
			b.WriteString("\n" + wrapped(s.name+" = "+pythonValues(s), "") + "\n" + pythonComment(s.text, ""))
		}
	}

	for _, s := range m.shapes {
		if s.kind != recordKind {
			continue
		}

		b.WriteString("\n\nclass " + s.name + "(TypedDict):\n" + pythonComment(s.text, "    "))
		if s.text != "" {
			b.WriteString("\n")
		}
		for _, f := range s.fields {
			kind := python(f.shape)
			if !f.required {
				kind = "NotRequired[" + kind + "]"
			}
			b.WriteString(wrapped(f.name+": "+kind, "    ") + "\n" + pythonComment(f.text, "    "))
		}
	}
	return b.String()
}

// pythonRoutes returns the methods of the client in Python.
func pythonRoutes(m *clientModel) string {
	var b strings.Builder
	b.WriteString(pythonHeader + pythonRoutesStart)
	b.WriteString("from ._types import (\n" + wrapped(strings.Join(m.typesOfRoutes(), ", "), "    ") + "\n)\n")

	b.WriteString("\n\nclass Routes(Runner):\n")
	b.WriteString(pythonComment(aboutRoutes, "    "))
	for _, o := range m.operations {
		b.WriteString("\n" + pythonMethod(&o, false))
	}

	b.WriteString("\n\nclass AsyncRoutes(AsyncRunner):\n")
	b.WriteString("    \"\"\"The methods of `Routes`, which describes them, for asyncio.\"\"\"\n")
	for _, o := range m.operations {
		b.WriteString("\n" + pythonMethod(&o, true))
	}
	return b.String()
}

var capital = regexp.MustCompile(`[A-Z]`)

func pythonMethod(o *operation, async bool) string {
	parameters := []string{"self"}
	arguments := []string{}
	route := `"` + o.path + `"`
	if len(o.variables) > 0 {
		route = "path(" + route + ", " + strings.Join(o.variables, ", ") + ")"
	}

	for _, v := range o.variables {
		parameters = append(parameters, v+": str")
	}
	if o.upload {
		parameters = append(parameters, "file: bytes | str")
		arguments = append(arguments, "file=file")
	}
	if len(parameters) > 1 {
		parameters = append(parameters, "/") // a field may have the same name
	}
	if o.body != nil && !o.upload {
		parameters = append(parameters, "**body: Unpack["+o.body.name+"]")
		arguments = append(arguments, "body=body")
	}
	if o.query != nil {
		parameters = append(parameters, "**query: Unpack["+o.query.name+"]")
		arguments = append(arguments, "query=query")
	}

	if o.id == "testWebhook" {
		arguments = append(arguments, "timeout=150")
	}
	if o.result.kind == "array" {
		arguments = append(arguments, "shape=list")
	}

	def := "def"
	run := "self._run"
	iterator := "Iterator[%s]"
	comment := pythonComment(o.summary+".\n\n"+o.text, "        ")
	if async {
		def = "async def"
		run = "await self._run"
		iterator = "AsyncGenerator[%s, None]"
		comment = ""
	}

	result := python(o.result)
	var call string
	all := strings.Join(append([]string{route}, arguments...), ", ")
	switch {
	case o.list:
		def = "def"
		result = fmt.Sprintf(iterator, result)
		call = "return self._each(self._pages(" + all + "))"
	case o.result.kind == nothingKind:
		call = run + "(self._delete(" + all + "))"
	case o.result.kind == "bytes":
		call = "return " + run + "(self._plugin(" + route + "))"
	default:
		call = fmt.Sprintf("return cast(%q, %s(self._one(%q, %s)))", result, run, o.method, all)
	}

	name := strings.ToLower(capital.ReplaceAllString(o.id, "_$0"))
	return fmt.Sprintf("    %s %s(%s) -> %s:\n%s        %s\n",
		def, name, strings.Join(parameters, ", "), result, comment, call)
}

func pythonComment(text, indent string) string {
	text = strings.ReplaceAll(strings.TrimSpace(text), `\`, `\\`)
	if text == "" {
		return ""
	}
	if strings.HasSuffix(text, `"`) {
		text += " "
	}

	lines := strings.TrimPrefix(wrapped(`"""`+text, indent), indent)
	if strings.Contains(lines, "\n") || len(indent+lines) > 117 {
		return indent + lines + "\n" + indent + `"""` + "\n"
	}
	return indent + lines + `"""` + "\n"
}

func python(s *shape) string {
	switch s.kind {
	case recordKind:
		return s.name
	case literalKind:
		if s.name != "" {
			return s.name
		}
		return pythonValues(s)
	case unionKind:
		var all []string
		for _, a := range s.of {
			all = append(all, python(a))
		}
		return strings.Join(all, " | ")
	case "array":
		return "list[" + python(s.of[0]) + "]"
	case mappingKind:
		return "dict[str, " + python(s.of[0]) + "]"
	case "object":
		return "dict[str, Any]"
	case "string":
		return "str"
	case "integer":
		return "int"
	case "number":
		return "float"
	case "boolean":
		return "bool"
	case "null", nothingKind:
		return "None"
	case anyKind:
		return "Any"
	case timeKind:
		return "str | datetime"
	}
	return s.kind
}

func pythonValues(s *shape) string {
	var all []string
	for _, v := range s.values {
		switch v := v.(type) {
		case nil:
			all = append(all, "None")
		case bool:
			all = append(all, strings.ToUpper(fmt.Sprint(v)[:1])+fmt.Sprint(v)[1:])
		case string:
			all = append(all, `"`+v+`"`)
		default:
			all = append(all, fmt.Sprint(v))
		}
	}
	return "Literal[" + strings.Join(all, ", ") + "]"
}
