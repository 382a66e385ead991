package applycmd

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/omnisales/edgerelay/cmd/edgerelay/internal/yamlfile"
	"github.com/omnisales/edgerelay/relay/events/canonical"
	"github.com/omnisales/edgerelay/sdk/client"
)

// These limits end aliases that contain themselves or multiply each other.
const (
	maxSize   = 64 << 20
	maxMerges = 20
)

var (
	anyType = reflect.TypeFor[any]()
	// dotted turns the field plugins[0].name into the path plugins.0.name.
	dotted = strings.NewReplacer("[", ".", "]", "")
)

// reader turns the YAML of a file into JSON. It keeps the order of keys and all digits of numbers.
type reader struct {
	*configuration
	file  string
	vars  *variables
	lines map[int][]rune // see linesWithTraps
	use   use            // has the inbound endpoint or webhook, and the plugin, that are being read
}

func (r *reader) at(n *yaml.Node) place { return place{r.file, n.Line} }

// grow counts bytes of the configuration.
func (r *reader) grow(n *yaml.Node, bytes int) error {
	if r.size += bytes; r.size > maxSize {
		return r.at(n).errorf("the files have more than %d MiB with their aliases; check these, or split the files",
			maxSize>>20)
	}
	return nil
}

// appendJSON appends the value n of a field, which starts at key. t is the field's type in the API.
func (r *reader) appendJSON(b []byte, key, n *yaml.Node, t reflect.Type, field string) (_ []byte, err error) {
	n, r.places[field] = yamlfile.Resolve(n), r.at(key)
	if err := r.grow(key, len(field)+len(n.Value)); err != nil {
		return nil, err
	}
	if isCut(n, r.lines[n.Line]) {
		return nil, r.at(n).errorf("put the value in single quotes, because it starts with ! or #")
	}
	if err := r.checkTraps(n, t, field); err != nil {
		return nil, err
	}

	switch n.Kind {
	case yaml.SequenceNode:
		b = append(b, '[')
		for i, item := range n.Content {
			if i > 0 {
				b = append(b, ',')
			}
			if b, err = r.appendJSON(b, item, item, memberType(t, ""), fmt.Sprintf("%s[%d]", field, i)); err != nil {
				return nil, err
			}
		}
		return append(b, ']'), nil
	case yaml.MappingNode:
		defer func(outer use) { r.use = outer }(r.use)
		switch t {
		case sections["webhooks"]:
			r.use.webhook = textOf(n, "name")
		case sections["inbound"]:
			r.use.inbound = textOf(n, "name")
		case reflect.TypeFor[client.PluginUse](), reflect.TypeFor[client.InboundPlugin]():
			r.use.plugin, _, _ = strings.Cut(textOf(n, "name"), "@")
		}
		members, err := r.members(n, 0)
		b = append(b, '{')
		for i, m := range members {
			if err := r.checkTraps(m.key, t, field); err != nil {
				return nil, err
			}
			if i > 0 {
				b = append(b, ',')
			}
			b = append(canonical.AppendString(b, m.key.Value), ':')
			if b, err = r.appendJSON(b, m.key, m.value, memberType(t, m.key.Value), field+"."+m.key.Value); err != nil {
				return nil, err
			}
		}
		return append(b, '}'), err
	}
	return r.appendScalar(b, n, t, field)
}

var booleans = map[string]string{
	"true": "true", "yes": "true", "on": "true", "false": "false", "no": "false", "off": "false",
}

// appendScalar reads a value as the type of its field. So the password 0123 is text, and a variable can be a number.
// In a field without a type, only the numbers of JSON are numbers.
func (r *reader) appendScalar(b []byte, n *yaml.Node, t reflect.Type, field string) ([]byte, error) {
	if yamlfile.IsNull(n) {
		return append(b, "null"...), nil
	}
	_, path, _ := strings.Cut(field, ".")
	u := r.use
	u.path = dotted.Replace(path)
	u.text = n.Value

	text, err := r.vars.expand(u, r.at(n))
	if err != nil {
		return nil, err
	}
	boolean := booleans[strings.ToLower(text)]
	number := text != "" && strings.Contains("-0123456789", text[:1]) && json.Valid([]byte(text))
	kind := t.Kind()
	untyped := t == anyType
	wantsNumber := kind == reflect.Int || kind == reflect.Int64 || kind == reflect.Float64

	switch {
	case boolean != "" && (kind == reflect.Bool || untyped && n.ShortTag() == "!!bool"):
		return append(b, boolean...), nil
	case number && (wantsNumber || untyped && n.Style == 0 && text == n.Value):
		return append(b, text...), nil
	}
	return canonical.AppendString(b, text), r.grow(n, len(text)-len(n.Value))
}

// memberType returns the type of a struct's field, or of the elements of a list or map. It is anyType if there is none.
func memberType(t reflect.Type, key string) reflect.Type {
	if t.Kind() == reflect.Slice || t.Kind() == reflect.Map {
		return t.Elem()
	}
	switch found := fieldType(t, key); {
	case found == nil, found == reflect.TypeFor[json.RawMessage]():
		return anyType
	case found.Kind() == reflect.Pointer:
		return found.Elem()
	default:
		return found
	}
}

// fieldType returns the type of a struct's field by its name in JSON, or nil.
func fieldType(t reflect.Type, key string) reflect.Type {
	for i := 0; t.Kind() == reflect.Struct && i < t.NumField(); i++ {
		f := t.Field(i)
		if f.Anonymous { // the last field of eventTypeFields
			return fieldType(f.Type, key)
		}
		if name, _, _ := strings.Cut(f.Tag.Get("json"), ","); name == key {
			return f.Type
		}
	}
	return nil
}

type member struct{ key, value *yaml.Node }

// members returns the members of a mapping, followed by those that it merges with <<.
func (r *reader) members(n *yaml.Node, merges int) (all []member, err error) {
	if n.Kind != yaml.MappingNode || merges > maxMerges {
		return nil, r.at(n).errorf("<< must name another mapping, as in <<: *defaults")
	}
	lines, merged := map[string]int{}, []*yaml.Node{}
	for i := 1; i < len(n.Content); i += 2 {
		switch key, value := yamlfile.Resolve(n.Content[i-1]), n.Content[i]; {
		case key.Kind != yaml.ScalarNode:
			return nil, r.at(key).errorf("a key must be text; put values that start with { in single quotes")
		case key.ShortTag() == "!!merge" && value.Kind == yaml.SequenceNode:
			merged = append(merged, value.Content...)
		case key.ShortTag() == "!!merge":
			merged = append(merged, value)
		case lines[key.Value] != 0:
			return nil, r.at(key).errorf(`%s is also in line %d; remove one, or start a new entry with "- "`,
				key.Value, lines[key.Value])
		default:
			all, lines[key.Value] = append(all, member{key, value}), key.Line
		}
	}
	for _, other := range merged {
		more, err := r.members(yamlfile.Resolve(other), merges+1)
		if err == nil {
			err = r.grow(other, 32*(1+len(more)))
		}
		if err != nil {
			return nil, err
		}
		for _, m := range more {
			if lines[m.key.Value] == 0 {
				all, lines[m.key.Value] = append(all, m), m.key.Line
			}
		}
	}
	return all, nil
}
