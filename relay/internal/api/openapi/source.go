// Package openapi assembles the OpenAPI document from the YAML files in this folder, one per subject.
//
// Source is what the files say. Exact adds what follows from the route table. Served is derived from Exact, for
// generated clients that must also work with later releases. DESIGN.md explains the difference.
package openapi

import (
	"embed"
	"fmt"

	"go.yaml.in/yaml/v4"
)

//go:generate go run ./generate ../../../..

//go:embed *.yaml
var files embed.FS

// Source returns the YAML files as one document. The caller may change it.
func Source() (*Object, error) {
	doc, err := readFiles()
	if err != nil {
		return nil, err
	}

	settings, err := readSettings(doc)
	if err != nil {
		return nil, err
	}

	addToWebhook(doc, settings)
	return doc, nil
}

func readFiles() (*Object, error) {
	entries, err := files.ReadDir(".")
	if err != nil {
		return nil, err
	}

	doc := new(Object)
	for _, entry := range entries {
		part, err := readFile(entry.Name())
		if err != nil {
			return nil, fmt.Errorf("read %s: %w", entry.Name(), err)
		}
		doc.Merge(part)
	}
	return doc, nil
}

func readFile(name string) (*Object, error) {
	text, err := files.ReadFile(name)
	if err != nil {
		return nil, err
	}

	part := new(Object)
	err = yaml.Unmarshal(text, part)
	return part, err
}

// UnmarshalYAML implements yaml.Unmarshaler.
func (o *Object) UnmarshalYAML(node *yaml.Node) error {
	if node.Kind != yaml.MappingNode {
		return fmt.Errorf("line %d: the value must be a mapping", node.Line)
	}

	for i := 0; i < len(node.Content); i += 2 {
		key := node.Content[i]
		if o.Has(key.Value) {
			return fmt.Errorf("line %d: the key %s appears twice", key.Line, key.Value)
		}

		value, err := decode(node.Content[i+1])
		if err != nil {
			return err
		}
		o.Set(key.Value, value)
	}
	return nil
}

func decode(node *yaml.Node) (any, error) {
	switch node.Kind {
	case yaml.AliasNode:
		return decode(node.Alias)

	case yaml.MappingNode:
		object := new(Object)
		err := object.UnmarshalYAML(node)
		return object, err

	case yaml.SequenceNode:
		list := []any{}
		for _, element := range node.Content {
			value, err := decode(element)
			if err != nil {
				return nil, err
			}
			list = append(list, value)
		}
		return list, nil
	}

	if node.Tag == "!!timestamp" { // a string in JSON
		return node.Value, nil
	}

	var value any
	err := node.Decode(&value)
	return value, err
}
