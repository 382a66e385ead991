package main

import (
	"cmp"
	"fmt"
	"strings"
)

// clientStruct is the type of an object in package client.
type clientStruct struct {
	Name, About string
	Fields      []clientField
	HasOff      bool   // it has the field Off
	NullIf      string // the condition under which it is sent as null, if there is one
}

type clientField struct{ Comment, Name, Type, Tag string }

// ClientType returns the type in client.Webhook.
func (f field) ClientType() string {
	derived := f.baseType()
	switch {
	case f.isObject():
		derived = "*" + goName(f.Key())
	case derived == "" && f.Schema.Text("type") == "object":
		derived = rawJSON
	}
	return cmp.Or(f.Generate.At("go").Text("client"), derived)
}

// FieldsType returns the type in client.WebhookFields, whose zero value is not sent.
func (s setting) FieldsType() string {
	derived := s.ClientType()
	positive := derived == "int" && !s.allowsZero()
	if !positive && !isCollection(derived) {
		derived = "*" + strings.TrimPrefix(derived, "*")
	}
	return cmp.Or(s.Generate.At("go").Text("fields"), derived)
}

// sentType returns the type of a part in requests. Its zero value is not sent, so it is a pointer if a zero differs
// from the default.
func (f field) sentType() string {
	derived := f.ClientType()
	mayBeZero := derived == "bool" || f.IsNumber() && f.allowsZero()
	if mayBeZero && f.GoDefault() != "" {
		derived = "*" + derived
	}
	return cmp.Or(f.Generate.At("go").Text("fields"), derived)
}

// ClientStructs returns the types of a setting that is an object. Responses have their own if it has another name.
func (s setting) ClientStructs() []clientStruct {
	if !s.isObject() {
		return nil
	}

	all := s.structsOf(s.FieldsType(), field.sentType)
	sent := &all[0]
	sent.About = "is the setting " + s.Path + "."
	switch {
	case s.hasFlag():
		sent.HasOff = true
		sent.NullIf = "s.Off"
	case s.Nullable:
		sent.About += " The zero value removes it."
		sent.NullIf = "reflect.ValueOf(s).IsZero()"
	}

	if s.ClientType() != s.FieldsType() {
		received := s.response.structsOf(s.ClientType(), field.ClientType)[0]
		received.About = "is the setting " + s.Path + " in responses."
		all = append(all, received)
	}
	return all
}

// structsOf returns the type of an object, followed by those of the objects inside it.
func (f field) structsOf(goType string, typeOf func(field) string) []clientStruct {
	all := []clientStruct{{Name: strings.TrimPrefix(goType, "*"), About: "is the field " + f.Path + "."}}
	for _, part := range f.Members() {
		member := clientField{Comment: part.summary(), Name: goName(part.Key()), Type: typeOf(part), Tag: part.Key()}
		if !part.Required {
			member.Tag += ",omitzero"
		}
		all[0].Fields = append(all[0].Fields, member)

		if part.isObject() {
			all = append(all, part.structsOf(member.Type, typeOf)...)
		}
	}
	return all
}

// summary returns the first sentence of the description, or else the field's values.
func (f field) summary() string {
	sentence, _, _ := strings.Cut(f.Schema.Text("description")+" ", ". ")
	if sentence == " " {
		return strings.Trim(fmt.Sprint(f.Schema.List("enum")), "[]")
	}
	return strings.NewReplacer("`", "", "**", "").Replace(sentence) + "."
}

// Comment returns the summary as a comment that is indented with a tab.
func (f field) Comment() string { return wrapped(f.summary(), "    // ") }
