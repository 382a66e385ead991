package main

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
)

const typeScriptHeader = "// Generated from the OpenAPI document by `make reference`.\n"

// typeScriptTypes returns the types of the client in TypeScript.
func typeScriptTypes(m *clientModel) string {
	var b strings.Builder
	b.WriteString(typeScriptHeader)
	for _, s := range m.shapes {
		b.WriteString("\n" + typeScriptComment(s.text, ""))
		if s.kind == literalKind {
			b.WriteString(wrapped("export type "+s.name+" = "+typeScriptValues(s)+";", "") + "\n")
			continue
		}

		b.WriteString("export interface " + s.name + " {\n")
		for _, f := range s.fields {
			optional := "?"
			if f.required {
				optional = ""
			}
			b.WriteString(typeScriptComment(f.text, "  "))
			b.WriteString(wrapped(f.name+optional+": "+typeScript(f.shape)+";", "  ") + "\n")
		}
		b.WriteString("}\n")
	}
	return b.String()
}

// typeScriptRoutes returns the methods of the client in TypeScript.
func typeScriptRoutes(m *clientModel) string {
	var b strings.Builder
	b.WriteString(typeScriptHeader + "\nimport {Caller, path, type CallOptions} from './call.js';\n")
	b.WriteString("import type {\n" + wrapped(strings.Join(m.typesOfRoutes(), ", "), "  ") + "\n} from './types.js';\n")

	b.WriteString("\n" + typeScriptComment(aboutRoutes, ""))
	b.WriteString("export class Routes extends Caller {\n")
	for i, o := range m.operations {
		if i > 0 {
			b.WriteString("\n")
		}
		b.WriteString(typeScriptMethod(&o))
	}
	return b.String() + "}\n"
}

func typeScriptMethod(o *operation) string {
	optional := ""
	parameters := []string{}
	parts := []string{}
	if o.optional {
		optional = "?"
	}

	for _, v := range o.variables {
		parameters = append(parameters, v+": string")
	}
	if o.upload {
		parameters = append(parameters, "file: Uint8Array | string")
		parts = append(parts, "file")
	} else if o.body != nil {
		parameters = append(parameters, "body"+optional+": "+o.body.name)
		parts = append(parts, "body")
	}
	if o.query != nil {
		parameters = append(parameters, "query"+optional+": "+o.query.name)
		parts = append(parts, "query")
	}

	if o.id == "testWebhook" {
		parts = append(parts, "timeoutMs: Math.max(this.timeoutMs, 150_000)")
	}

	route := "'" + o.path + "'"
	if len(o.variables) > 0 {
		route = "path`" + strings.ReplaceAll(o.path, "{", "${") + "`"
	}

	method := "one"
	result := "Promise<" + typeScript(o.result) + ">"
	arguments := "'" + o.method + "', " + route + ", {" + strings.Join(parts, ", ") + "}, options"
	switch {
	case o.list:
		method = "list"
		result = "AsyncGenerator<" + typeScript(o.result) + ">"
		arguments = route + ", query, options"
	case o.result.kind == nothingKind:
		method = "delete"
		arguments = route + ", {" + strings.Join(parts, ", ") + "}, options"
	case o.result.kind == "bytes":
		method = "bytes"
		arguments = route + ", options"
	case o.result.kind == "array":
		arguments += ", Array.isArray"
	}

	parameters = append(parameters, "options?: CallOptions")
	signature := wrapped(o.id+"("+strings.Join(parameters, ", ")+"): "+result+" {", "  ")
	comment := typeScriptComment(o.summary+".\n\n"+o.text, "  ")
	return comment + signature + "\n    return this." + method + "(" + arguments + ");\n  }\n"
}

func typeScriptComment(text, indent string) string {
	text = strings.ReplaceAll(strings.TrimSpace(text), "*/", "*\u200b/")
	switch {
	case text == "":
		return ""
	case !strings.Contains(text, "\n") && len(indent+text) <= 120-len("/**  */"):
		return indent + "/** " + text + " */\n"
	}
	return indent + "/**\n" + wrapped(text, indent+" * ") + "\n" + indent + " */\n"
}

func typeScript(s *shape) string {
	switch s.kind {
	case recordKind:
		return s.name
	case literalKind:
		if s.name != "" {
			return s.name
		}
		return typeScriptValues(s)
	case unionKind:
		var all []string
		for _, a := range s.of {
			all = append(all, typeScript(a))
		}
		return strings.Join(all, " | ")
	case "array":
		if element := typeScript(s.of[0]); strings.Contains(element, " ") {
			return "(" + element + ")[]"
		}
		return typeScript(s.of[0]) + "[]"
	case mappingKind:
		return "Record<string, " + typeScript(s.of[0]) + ">"
	case "object":
		return "Record<string, any>"
	case "integer":
		return "number"
	case anyKind:
		return "unknown"
	case nothingKind:
		return "void"
	case timeKind:
		return "string | Date"
	case "bytes":
		return "Uint8Array"
	}
	return s.kind
}

var doubleQuoted = regexp.MustCompile(`^"(.*)"$`)

func typeScriptValues(s *shape) string {
	var all []string
	for _, v := range s.values {
		text, err := json.Marshal(v)
		if err != nil {
			panic(fmt.Sprint(s.name, ": ", err))
		}
		all = append(all, doubleQuoted.ReplaceAllString(string(text), "'$1'"))
	}
	return strings.Join(all, " | ")
}
